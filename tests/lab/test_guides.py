"""A new user follows the guides, types their commands, and gets the output that they show.

The first site is on a bare VM of 1 GB behind NAT, which differs from Debian as Ubuntu does. Its
owner installs the kit, deploys without editing a file, releases, undoes the release, gets through
an outage and adds HTTPS. The second site is the manual's complete example, which swaps and
releases. The third site has PostgreSQL, and releases with migrations.
sweep/test_further_guides.py follows the guides to more VMs, the recipes and the pipeline.
"""

import os
import re
import shutil
from dataclasses import replace
from shlex import quote
from zipfile import ZipFile

import httpx
import pytest

from lab.certificates import issue
from lab.commands import BIN
from lab.topology import PROJECT, Topology
from roles.engine.version import VERSION
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.visits.walk import new_picture
from tests.apps.library_releases import JOURNEY, library
from tests.lab import guestbook
from tests.lab.authority import DIRECTORY
from tests.lab.cloud_image import assert_cloud_network_works, give_cloud_listeners
from tests.lab.guides import Reader, missing_lines
from tests.lab.installed import InstalledKit, add_lab_settings, folder_of_lab, install
from tests.lab.readers_project import (
    DOMAIN,
    SETTINGS,
    SITE,
    build,
    failed_checks,
    releases_stay_unreadable_for_others,
    replace_lets_encrypt,
    running_build,
    visit,
    visitors_of,
)
from tests.lab.rig import CLOUD, Rig, wait_until
from tests.lab.updates import TOOLS, without_debians_updates

pytestmark = pytest.mark.thorough

DRAW = """class Draw {
    public static void main(String[] arguments) {
        new java.awt.image.BufferedImage(50, 20, 1).createGraphics().drawString("captcha", 0, 15);
    }
}"""


class TestFirstSite:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        cloud = replace(CLOUD, open_ports=(22, 80, 443))
        vm = {"cloud": cloud, "memory_gb": 1, "like_ubuntu": True, "bare": 1}
        with Rig(Topology("story-guides", "trixie", {"app": 1}, **vm)).running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def reader(cls, rig, tmp_path_factory):
        return Reader.on(rig, InstalledKit.installed_in(folder_of_lab(rig, tmp_path_factory)))

    def test_installed_kit_describes_the_site(self, reader):
        install(reader.kit.folder.parent)
        build(reader, "1.0")
        reader.follow("getting-started#2. Describe the site")

    def test_site_is_deployed_with_a_firewall_without_editing_a_file(self, rig, reader):
        reader.follow("getting-started#3. Deploy and verify")
        assert running_build(rig) == "shop-1.0.jar"
        assert "policy drop" in rig.run("app1", "nft list table inet session_cluster")
        assert f'"kit_version": "{VERSION}"' in reader.kit.run("status", "--json", SITE)

    def test_java_has_what_its_package_recommends_also_on_an_older_host(self, rig, reader):
        query = "dpkg-query -W -f '${Recommends}' 'openjdk-*-jre-headless'"
        recommended = " ".join(each.split()[0] for each in rig.run("app1", query).split(","))
        started = rig.started()
        # dpkg fails for a package that is not installed.
        rig.run("app1", f"dpkg -s {recommended} && dpkg --purge --force-depends {recommended}")
        output = reader.kit.run("deploy", "-y", SITE)
        assert all(name in output for name in recommended.split()) and "release_label" in output
        assert rig.started() == started
        rig.run("app1", f"dpkg -s {recommended} && echo {quote(DRAW)} >/tmp/Draw.java")
        rig.run("app1", "java /tmp/Draw.java && rm /tmp/Draw.java")

    def test_owners_own_checks_pass_and_fail(self, reader):
        assert "2 passed" in reader.follow("journey#Your own checks")
        check = "def test_motd(host):\n    assert host.file('/etc/motd').contains('shop')"
        reader.add("checks/test_my_site.py", check)
        (failed,) = failed_checks(reader, "checks", "-k", "my_site")
        assert failed.startswith("test_motd")

    def test_port_that_the_provider_has_closed_is_named(self, rig, reader):
        with rig.in_cloud(replace(CLOUD, open_ports=(22,))):
            assert "Allow TCP port 80 from your visitors" in reader.kit.run("deploy", "-y", SITE)
            assert len(failed_checks(reader)) == 1
            status = reader.kit.run("status", "--check", SITE, exit_code=1)
        assert re.search(r"port 80\b", status)

    def test_release_is_watched_and_visitors_notice_nothing(self, rig, reader):
        build(reader, "1.1")
        reader.add(SETTINGS, "watch_seconds = 15")
        with visitors_of(rig, reader), releases_stay_unreadable_for_others(rig):
            reader.follow("releases#")
        assert running_build(rig) == "shop-1.1.jar"

    def test_maintenance_lasts_until_the_next_deploy(self, rig, reader):
        reader.add(SETTINGS, "watch_seconds = 0")
        reader.follow("releases#Maintenance mode")
        assert httpx.get(rig.url, trust_env=False).status_code == 503
        reader.kit.run("deploy", "-y", SITE)
        rig.serves()

    def test_release_is_undone(self, rig, reader):
        with visitors_of(rig, reader):
            reader.follow("releases#Undo a release")
        assert running_build(rig) == "shop-1.0.jar"
        build(reader, "1.0")

    def test_outage_is_found_and_the_sessions_are_restored(self, rig, reader):
        with rig.client() as visitor:
            visitor.post(rig.page, files={"image": ("picture.png", new_picture(1000))})
            reader.follow("operating#Backups")

            rig.run("app1", "systemctl stop redis-server && rm -r /var/lib/redis/*")
            reader.follow("operating#Monitoring", exit_codes={"status": 2})
            reader.follow("operating#")

            rig.run("app1", "systemctl start redis-server")
            (backup,) = reader.kit.folder.glob("backups/*.tar")
            reader.names["shop-20261217T020000Z.tar"] = backup.name
            reader.follow("operating#Restore")
            wait_until(lambda: len(visitor.get("/image/raw").content) == 1000)

    def test_failures_are_practised(self, reader):
        for folder in (reader.kit.folder, reader.kit.folder / "group_data"):
            shutil.copy(folder / SITE, folder / "staging.py")
        reader.follow("operating#Practising failures")

    def test_security_update_is_installed(self, rig, reader):
        with without_debians_updates(rig):
            fix = "build lab-a 1; dpkg -i lab-a_1.deb; build lab-a 2"
            rig.run("app1", f"{TOOLS}{fix}; offer fixes Debian-Security lab-a_2.deb")
            reader.follow("hosts#Patching")
        assert rig.run("app1", "dpkg-query -W lab-a") == "lab-a\t2\n"

    def test_site_gets_a_certificate_that_can_be_renewed(self, rig, reader):
        replace_lets_encrypt(rig, reader)
        reader.follow("growing#HTTPS")
        assert "issuer: CN=Pebble" in visit(rig, "/", "-v")
        rig.run("app1", f"certbot renew --dry-run --server {DIRECTORY} --no-random-sleep-on-renew")

    def test_site_gets_its_owners_certificate(self, rig, reader):
        issued, private = issue(rig.topology, names=(DOMAIN,)), reader.kit.folder / "private"
        private.mkdir(exist_ok=True)
        shutil.copy(issued.certificate, private / "fullchain.pem")
        shutil.copy(issued.key, private / "privkey.pem")
        reader.follow("growing#Your own certificate")
        assert "issuer: O=trustme" in visit(rig, "/", "-v")

    def test_needrestart_replaces_only_nginx_after_an_update_of_a_library(self, rig):
        processes = f"systemctl show -p MainPID {Paths('shop').active_unit} redis-server"
        before = rig.run("app1", processes)
        output = rig.run("app1", "apt-get install -qy --reinstall libc6")
        assert rig.run("app1", processes) == before
        restarted, _, deferred = output.partition("deferred")
        assert "restart.d/nginx.service" in restarted and "shop@" in deferred
        libraries = rig.run("app1", "for each in $(pgrep nginx); do cat /proc/$each/maps; done")
        assert "libc.so.6" in libraries and "libc.so.6 (deleted)" not in libraries


class TestCompleteExample:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        vms = Topology("story-guides-example", "bookworm", {"app": 2}, cloud=CLOUD, memory_gb=2)
        with Rig(vms).running() as rig:
            yield rig

    @pytest.fixture
    def reader(self, rig, tmp_path_factory, monkeypatch):
        folder = folder_of_lab(rig, tmp_path_factory)
        reader = Reader.on(rig, InstalledKit(BIN / "session-cluster", folder))
        reader.names['"ubuntu"'] = '"admin"'
        # The guide's `export` lasts for the reader's later commands, and for the visitors' target.
        reader.variables["GUESTBOOK_PASSWORD"] = "…"
        monkeypatch.setenv("GUESTBOOK_PASSWORD", "…")
        return reader

    def test_files_of_the_guide_deploy_a_site_whose_upload_is_in_redis(self, rig, reader):
        (reader.kit.folder / "target").mkdir()
        shutil.copy(PROJECT / guestbook.JAR, reader.kit.folder / "target")
        reader.add(SETTINGS, f'ssh_key = "{rig.topology.state}/id_ed25519"')
        add_lab_settings(reader.kit, 'firewall = "auto"')
        reader.follow("getting-started#4. Add a journey")

    def test_visitors_keep_their_pictures_through_both_swaps_and_a_release(self, rig, reader):
        with visitors_of(rig, reader):
            reader.follow("sessions#Swap to `sticky`")
            with ZipFile(reader.kit.folder / "target/guestbook.jar", "a") as jar:
                jar.writestr("BOOT-INF/classes/release.txt", "next")
            reader.follow("sessions#Sessions in memory")
            output = reader.follow("sessions#Swap to `clustered`")
        shown = "Sessions: 4 in Redis, 4 moved, … 2 returning visitors kept their sessions."
        assert missing_lines([shown], output) == []


class TestSiteWithPostgresql:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        vm = Topology("story-guides-postgresql", "bookworm", {"app": 1}, cloud=CLOUD, memory_gb=2)
        with Rig(vm).running() as rig:
            yield rig

    @pytest.fixture
    def reader(self, rig, tmp_path_factory, monkeypatch):
        folder = folder_of_lab(rig, tmp_path_factory)
        reader = Reader.on(rig, InstalledKit(BIN / "session-cluster", folder))
        # The guide's hook runs the command by its name.
        reader.variables["PATH"] = f"{BIN}:{os.environ['PATH']}"
        # The guide's `export` lasts for the reader's later commands, and for the visitors' target.
        reader.variables["SPRING_DATASOURCE_PASSWORD"] = "…"
        monkeypatch.setenv("SPRING_DATASOURCE_PASSWORD", "…")
        return reader

    def schema(self, rig):
        return rig.run("app1", "cd / && runuser -u postgres -- pg_dump --schema-only shop")

    def test_database_and_site_are_deployed_in_one_run(self, rig, reader):
        give_cloud_listeners(rig, "app1")
        build(reader, "1.0", library)
        reader.follow("growing#PostgreSQL on the same VM")
        assert "CREATE TABLE public.loan" in self.schema(rig)

    def test_firewall_lets_the_cloud_images_network_services_work(self, rig):
        assert "policy drop" in rig.run("app1", "nft list table inet session_cluster")
        assert_cloud_network_works(rig, "app1")

    def test_site_goes_live_before_its_test_user_can_log_in(self, reader):
        login = {"post": "/login", "login": ["reader", "{env:TEST_PASSWORD}"]}
        reader.add(SETTINGS, f"journey = {[JOURNEY[0], login, *JOURNEY[2:]]}")
        reader.follow("getting-started#If the database is empty")
        assert failed_checks(reader, "-k", "sessions", **reader.variables, TEST_PASSWORD="unknown")
        reader.kit.run("verify", SITE, "-k", "sessions", **reader.variables, TEST_PASSWORD="reader")

    def test_database_is_dumped_before_a_compatible_migration(self, rig, reader):
        reader.add(SETTINGS, f"journey = {JOURNEY}")
        add_lab_settings(reader.kit, 'firewall = "auto"')
        build(reader, "1.1", lambda jar: library(jar, "add"))
        with visitors_of(rig, reader):
            reader.follow("growing#Dump it before each release")
        dumped = rig.run("app1", "pg_restore -f - /var/lib/postgresql/shop-*.dump")
        assert "CREATE TABLE public.loan" in dumped
        assert "note character" not in dumped and "note character" in self.schema(rig)

    def test_visitors_stay_logged_in_through_a_breaking_migration(self, rig, reader):
        build(reader, "2.0", lambda jar: library(jar, "add", "rename"))
        with visitors_of(rig, reader):
            reader.kit.run("deploy", "-y", SITE, **reader.variables)
        assert "book character" in self.schema(rig)

    def test_journey_is_stored_with_the_release_but_without_its_password(self, rig):
        stored = rig.run("app1", "cat /var/lib/session-cluster/shop/healthy/journey")
        assert '"login": ["reader", "<withheld>"]' in stored

    def test_rollback_across_the_breaking_migration_fails_and_does_no_harm(self, rig, reader):
        with visitors_of(rig, reader):
            output = reader.kit.run("rollback", "-y", SITE, exit_code=1, **reader.variables)
        assert "V3__rename.sql" in output
        assert running_build(rig) == "shop-2.0.jar"
