"""Four sites that differ from the guides': in their hosts, Java, properties or database."""

import json
import re
import subprocess
from fnmatch import fnmatch
from pathlib import Path
from shutil import copy
from zipfile import ZipFile

import pytest

from lab import commands
from lab.commands import BIN
from lab.topology import PROJECT, Topology
from roles.app.spring import canonical
from session_cluster.shared.cluster.paths import Paths
from tests.apps import old_boot
from tests.apps.library_releases import ERROR_PAGE, WEAK_JOURNEY, library
from tests.lab import releases, strange
from tests.lab.databases import columns_of_loans, install_mariadb, with_mariadb_and_liquibase
from tests.lab.example_inventory import HTTP_PORT, copy_of_example, packages_and_sites
from tests.lab.installed import InstalledKit, add_lab_settings, folder_of_lab
from tests.lab.polling import polling
from tests.lab.rig import APP, JAR_BOOT4, STICKY, Rig, wait_until
from tests.lab.spring_properties import (
    documented_differences,
    effective_properties,
    properties_without_the_kit,
)

pytestmark = pytest.mark.sweep


@pytest.mark.archives
class TestHardenedHostsInUse:
    """The example inventory deploys through a bastion, with a sudo password, next to a blog."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-hardened", "trixie").running() as rig:
            yield rig

    @pytest.fixture
    def folder(self, rig, tmp_path_factory):
        return folder_of_lab(rig, tmp_path_factory)

    @pytest.fixture
    def inventory(self, folder, monkeypatch):
        monkeypatch.setenv(strange.VARIABLE, strange.PASSWORD)
        return folder / "production.py"

    def test_deploy_without_the_sudo_password_is_refused(self, rig, folder, monkeypatch):
        strange.set_up(rig)
        inventory = copy_of_example(rig, folder)
        assert strange.umask_over_ssh(rig, folder / "ssh_config", "app1") == "0077\n0077\n"
        monkeypatch.delenv(strange.VARIABLE, raising=False)
        refused = rig.deploy(inventory=inventory)
        assert refused.exit_code == 1 and strange.VARIABLE in refused.output

    def test_deploy_is_refused_while_the_blog_is_the_default_server(self, rig, inventory):
        strange.place_blog(rig, HTTP_PORT, " default_server")
        before = packages_and_sites(rig)
        refused = rig.deploy(inventory=inventory)
        assert refused.exit_code == 1 and strange.BLOG in refused.output
        assert packages_and_sites(rig) == before

    def test_site_is_deployed_and_the_blog_notices_nothing(self, rig, inventory):
        strange.place_blog(rig, HTTP_PORT)
        with polling(f"{rig.url}:{HTTP_PORT}", strange.BLOG_NAME) as responses:
            deployed = rig.deploy_well(inventory=inventory)
        assert set(responses) == {strange.PAGE}, responses
        assert strange.PASSWORD not in deployed.output
        assert rig.run("lb1", "cat /etc/nginx/sites-enabled/default").count("at home") == 1

    def test_debian_13_makes_a_class_archive_in_the_sandbox(self, rig):
        rig.wait_for_archive("app1")
        unpacked = rig.run("app1", "cd /opt/shop/current && ls . lib && cat java.options")
        # java.options has the reason for a missing archive.
        assert "app.jsa" in unpacked.split(), unpacked

    def test_no_command_reveals_the_sudo_password(self, rig, inventory):
        verified = rig.verify_well(inventory=inventory)
        assert "shop:sessions:sessions:" in verified.output
        again = rig.deploy_well(inventory=inventory, flags=["-y", "--diff", "-vvv", "--debug"])
        assert again.changed == {}
        status = rig.status(inventory=inventory)
        unlocked = rig.deploy_well(inventory=inventory, script="unlock.py")
        for outcome in (verified, again, status, unlocked):
            assert strange.PASSWORD not in outcome.output
        assert strange.kept_passwords(rig, "app1") == "0\n"


JDK = "/opt/vendors-jdk"
OTHER_JAVA = f"java_command={JDK}/bin/java"
CURRENT = f"/opt/{APP}/current"
STATE, LOGS, CACHE = (f"/var/{kind}/{APP}" for kind in ("lib", "log", "cache"))
RUN_FROM_TMP = "printf '#!/bin/sh\\necho ran\\n' >/tmp/it && chmod 0700 /tmp/it && /tmp/it || true"


@pytest.mark.archives
class TestWarWithAnotherJava:
    """A WAR that writes a log file runs on another vendor's Java, with a small noexec /tmp."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-war", "bookworm", servers=1).running() as rig:
            yield rig

    def run_as_app(self, rig, command):
        """Run a command as the app's user, in the app's mount namespace."""
        user = f"setpriv --reuid={APP} --regid={APP} --clear-groups"
        return rig.run("app1", f'nsenter -t {rig.started()["app1"]} -m {user} sh -c "{command}"')

    def occupy_the_archives_service(self, rig):
        """Stand in for an earlier release's service, whose name stays taken after its stop."""
        unit = f"{Paths(APP).archive_unit}.service"
        outlast = f"while systemctl is-active -q {unit}; do sleep 0.2; done; sleep 2"
        rig.run("app1", f"systemd-run -q --collect --unit={unit} sleep 900")
        rig.run("app1", f"systemd-run -q --collect -p Wants={unit} sh -c '{outlast}'")

    def write_acting_jar(self, folder, address):
        """Write a JAR that tries to use network, D-Bus and secrets at its start."""
        source = Path(__file__).parents[1] / "Acting.java"
        subprocess.run(["javac", "--release", "17", "-d", folder, source], check=True, timeout=60)
        with ZipFile(folder / "acting.jar", "w") as jar:
            jar.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\r\nMain-Class: Acting\r\n")
            jar.writestr("about.txt", f"{address} 80 /etc/{APP}/application.yml")
            for compiled in folder.glob("*.class"):
                jar.write(compiled, compiled.name)
        return f"app_jar={folder}/acting.jar"

    def test_war_is_deployed(self, rig, tmp_path):
        rig.run("app1", "mount -o remount,size=8m,noexec /tmp")
        rig.run("app1", f"ln -sfn $(dirname $(dirname $(readlink -f /usr/bin/java))) {JDK}")
        self.occupy_the_archives_service(rig)
        logging = "\nlogging.file.name: logs/app.log\n"
        war = releases.as_war(tmp_path / "site.war", page="beside the classes", properties=logging)
        rig.deploy_well(war, OTHER_JAVA)
        rig.verify_well(war, OTHER_JAVA)
        assert rig.deploy_well(war, OTHER_JAVA).changed == {}
        started = rig.run("app1", f"ps -o args= -p {rig.started()['app1']}").split()
        assert started[0] == f"{JDK}/bin/java" and started[-1].endswith("/app.war")
        with rig.client() as client:
            assert client.get("/page.txt").text == "beside the classes"

    def test_class_archive_is_made_and_belongs_to_root(self, rig):
        rig.wait_for_archive("app1")
        assert rig.run("app1", f"stat -Lc '%U:%G %a' {CURRENT}/app.jsa") == "root:root 644\n"
        assert ".unpacking" not in rig.run("app1", f"ls -A /opt/{APP}/releases")

    def test_release_is_confined_while_it_is_unpacked(self, rig, tmp_path):
        before, now = rig.releases(), rig.run("app1", "date +%s").strip()
        outcome = rig.deploy(self.write_acting_jar(tmp_path, rig.address("lb1")), OTHER_JAVA)
        assert outcome.exit_code == 1 and rig.releases() == before
        # As a service, it has access to all of these, and so it exits with an error.
        for act in ("connected", "asked a service of the host", "read the settings"):
            assert f"acted: {act}" in outcome.output
        # While it was unpacked, it had access to none: status 2 says that it made no layers.
        ended = rig.run("app1", f"journalctl -q -S @{now} -o cat -g 'run-.*: Main process exited'")
        assert "status=2" in ended and "status=1" not in ended
        written = rig.run("app1", f"ls {STATE}").split()
        assert "served" in written and "tried" not in written

    def test_app_has_its_own_folders_and_a_tmp_that_can_run_programs(self, rig):
        scratch = f"/var/cache/session-cluster/{APP}@*"
        owners = rig.run("app1", f"stat -c '%U:%G %a' {STATE} {LOGS} {CACHE} {scratch}")
        assert set(owners.splitlines()) == {f"{APP}:{APP} 750"}
        assert "Permission denied" in rig.run("app1", RUN_FROM_TMP)
        assert self.run_as_app(rig, RUN_FROM_TMP).strip() == "ran"

    def test_restart_uses_the_archive_and_keeps_the_folders_and_tmp(self, rig):
        kept = f"{LOGS}/kept {STATE}/kept {CACHE}/kept"
        count_starts = f"grep -c 'Started ImageStudio' {STATE}/logs/app.log"
        starts = int(rig.run("app1", count_starts))
        self.run_as_app(rig, f"touch /var/tmp/left {kept}")
        rig.run("app1", f"systemctl restart {APP}")
        wait_until(lambda: int(rig.run("app1", count_starts)) == starts + 1)
        assert "/app.jsa" in rig.run("app1", f"cat /proc/{rig.started()['app1']}/maps")
        self.run_as_app(rig, f"ls {kept}")
        assert {"it", "left"} <= set(self.run_as_app(rig, "ls /tmp /var/tmp").split())


OWN_PROPERTIES = {
    "server.servlet.session.timeout": "8h",
    "spring.session.timeout": "8h",
    "spring.servlet.multipart.max-file-size": "50MB",
    "spring.servlet.multipart.max-request-size": "200MB",
    "server.forward-headers-strategy": "framework",
    "server.servlet.session.cookie.same-site": "strict",
    "management.endpoints.web.exposure.include": "health,env",
    "management.endpoint.env.show-values": "always",
}


class TestAppWithItsOwnConfiguration:
    """An app keeps the properties that it has with `java -jar`, except for the documented ones."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig(
            Topology("sweep-properties", "bookworm", {"app": 1}, memory_gb=4)
        ).running() as rig:
            yield rig

    @pytest.fixture
    def kit(self, rig, tmp_path_factory):
        return InstalledKit(BIN / "session-cluster", folder_of_lab(rig, tmp_path_factory))

    def test_each_difference_is_documented_and_each_override_is_named_once(self, rig, kit):
        jar = copy(PROJECT / JAR_BOOT4, kit.folder / "image-studio.jar")
        with ZipFile(jar, "a") as archive:
            properties = {**OWN_PROPERTIES, "server.shutdown": "immediate"}
            text = "\n".join(f"{name}={value}" for name, value in properties.items())
            archive.writestr("BOOT-INF/classes/config/application-prod.properties", text)
        plain = properties_without_the_kit(rig, jar)
        host, key = f"admin@{rig.address('app1')}", rig.topology.state / "id_ed25519"
        https = ("--domain=shop.localhost", "--tls=self_signed")
        kit.run("init", f"--host={host}", f"--ssh-key={key}", "--add-host-keys", *https)
        add_lab_settings(kit)

        named, overridden = [], set()
        for profile in ("clustered", "sticky"):
            plan = kit.run("deploy", "-y", "production.py", f"--data=session_profile={profile}")
            named += map(canonical, re.findall(r"The app gets .* for (\S+) \(", plan))
            deployed = effective_properties(rig, rig.app_url("app1"))
            differing = {
                name
                for name in plain | deployed
                if plain.get(name, ())[:1] != deployed.get(name, ())[:1]
            }
            for name in differing:
                assert any(fnmatch(name, each) for each in documented_differences()), name
            assert {name: deployed[canonical(name)][0] for name in OWN_PROPERTIES} == OWN_PROPERTIES
            overridden |= {n for n in differing & plain.keys() if "class path" in plain[n][1]}
        # The JAR itself takes the host from the kit's variable.
        assert sorted(named) == sorted(overridden - {canonical("spring.data.redis.host")})
        assert canonical("server.shutdown") in named

    def test_sessions_in_a_database_stay_there(self, rig, kit, tmp_path):
        jar = old_boot.notes(tmp_path, "3.1", "jdbc")
        data = (f"app_jar={jar}", f"journey={json.dumps(old_boot.JOURNEY)}", STICKY)
        kit.run("deploy", "-y", "production.py", *(f"--data={each}" for each in data))
        # Tomcat's own sessions have JSESSIONID.
        answer = rig.run("app1", f"curl -si -d text=kept {rig.app_url('app1')}/")
        assert "Set-Cookie: SESSION=" in answer


class TestSiteWithMariadb:
    """A release renames a column with Liquibase, and then fails. Its error page has status 200."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-mariadb", "bookworm", servers=1).running() as rig:
            yield rig

    @pytest.fixture
    def release(self, rig, tmp_path):
        """Return a function that builds a release, and returns the settings that deploy it."""

        def settings(name, *migrations, **faults):
            return (
                f"app_jar={library(tmp_path / name, *migrations, **faults)}",
                with_mariadb_and_liquibase(rig),
                ERROR_PAGE,
                f"journey={json.dumps(WEAK_JOURNEY)}",
                # Next to other labs, two restarts take longer than the default.
                "readiness_timeout=240",
            )

        return settings

    def test_first_release_creates_the_tables(self, rig, release):
        install_mariadb(rig)
        rig.deploy_well(*release("1.jar"))
        assert "title" in columns_of_loans(rig)

    def test_failed_release_names_the_migration_that_the_database_keeps(self, rig, release):
        before = rig.releases()
        outcome = rig.deploy(*release("2.jar", "rename", broken_page="/loans"))
        assert outcome.exit_code == 1 and "::rename::library: completed" in outcome.output
        assert "Visitors get errors." in outcome.output
        assert rig.releases() == before and "book" in columns_of_loans(rig)

    def test_verification_is_not_fooled_by_the_error_page(self, rig, release):
        verified = commands.verify(rig.topology, *release("1.jar"), flags=["-k", "sessions"])
        assert verified.exit_code == 1 and "error page" in verified.output, verified.output

    def test_hotfix_repairs_the_site(self, rig, release):
        hotfix = release("3.jar", "rename")
        rig.deploy_well(*hotfix)
        rig.verify_well(*hotfix, only="sessions")

    def test_migration_may_outlast_the_readiness_timeout(self, rig, release):
        slow = (*release("4.jar", "rename", "slow"), "migrations=compatible")
        assert "::slow::library: completed" in rig.deploy_well(*slow, "readiness_timeout=45").output
