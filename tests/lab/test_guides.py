"""A new user follows the guides on one VM, with none of the settings that make other tests faster.

test_one_vm.py follows the guide to a second server, and test_adoption.py the one to moving in.
"""

import json
import os
import shutil
from dataclasses import replace

import httpx
import pytest

from lab.certificates import issue
from lab.commands import BIN
from lab.lifecycle import bring_up
from lab.topology import Topology
from session_cluster.shared.visits.walk import new_picture
from tests.apps.library_releases import library
from tests.lab import releases
from tests.lab.authority import DIRECTORY, Authority
from tests.lab.cloud_image import assert_cloud_network_works, give_cloud_listeners
from tests.lab.guides import Reader, blocks, missing_lines, session
from tests.lab.installed import InstalledKit
from tests.lab.regulars import regulars
from tests.lab.rig import CLOUD, WORKER, Rig, wait_until
from tests.lab.updates import TOOLS, without_debians_updates

pytestmark = pytest.mark.archives
SITE, SETTINGS, NAME = "production.py", "group_data/production.py", "shop.example"


@pytest.fixture(scope="module")
def vm():
    small = Topology(f"session-guides{WORKER}", "bookworm", {"app": 1}, cloud=CLOUD, memory_gb=1)
    with Rig(small).running() as rig:
        give_cloud_listeners(rig, "app1")
        yield rig


def project(folder):
    (folder / "pom.xml").write_text("<project><artifactId>shop</artifactId></project>")
    (folder / "target").mkdir()
    return InstalledKit(BIN / "session-cluster", folder)


def build(kit, version, make=releases.release):
    for earlier in kit.folder.glob("target/*"):
        earlier.unlink()
    make(kit.folder / f"target/shop-{version}.jar")


@pytest.fixture(scope="module")
def owner(vm, tmp_path_factory):
    """Provide a reader who has deployed the site, and then released it once with visitors."""
    reader = Reader.on(vm, project(tmp_path_factory.mktemp("shop")))
    build(reader.kit, "1.0")
    reader.follow("getting-started#2. Describe the site")
    assert "New firewall on " in reader.follow("getting-started#3. Deploy and verify")
    assert "Nothing was changed" in reader.kit.run("deploy", "-y", SITE)
    build(reader.kit, "1.1")
    with visitors(vm, reader):
        output = reader.follow("releases#")
    ((_, headline),) = session(blocks("../README#Your own app")[1][1])
    assert missing_lines(headline, output) == []
    return reader


@pytest.fixture
def reader(owner):
    """Provide that reader for one guide, without the watch."""
    settings = owner.kit.folder / SETTINGS
    before = settings.read_text()
    owner.add(SETTINGS, "watch_seconds = 0")
    yield owner
    settings.write_text(before)


def visitors(vm, reader):
    known = f"ssh_known_hosts_file={reader.kit.folder}/known_hosts"
    return regulars(vm, known, inventory=reader.kit.folder / SITE)


def release_on(vm):
    return vm.run(
        "app1", "python3 -m zipfile -e /opt/shop/current/app.jar /run/app; cat /run/app/release.txt"
    )


@pytest.mark.core
def test_one_vm_gets_a_firewall_and_a_watched_release_without_editing_a_file(vm, owner):
    assert_cloud_network_works(vm, "app1")
    assert "policy drop" in vm.run("app1", "nft list table inet session_cluster")
    assert release_on(vm) == "shop-1.1.jar"


def test_maintenance_lasts_until_a_release_is_undone(vm, reader):
    reader.follow("releases#Maintenance mode")
    assert httpx.get(vm.url, trust_env=False).status_code == 503
    reader.kit.run("deploy", "-y", SITE)
    with visitors(vm, reader):
        reader.follow("releases#Undo a release")
    assert release_on(vm) == "shop-1.0.jar"
    build(reader.kit, "1.0")


def test_outage_is_found_and_the_sessions_are_restored(vm, reader):
    with vm.client() as visitor:
        visitor.post(vm.page, files={"image": ("picture.png", new_picture(1000))})
        reader.follow("backups#")
        vm.run("app1", "systemctl stop redis-server && rm -r /var/lib/redis/*")
        reader.follow("monitoring#", exit_codes={"status": 2})
        reader.follow("troubleshooting#")
        vm.run("app1", "systemctl start redis-server")
        (backup,) = reader.kit.folder.glob("backups/*.tar")
        reader.names["shop-20261217T020000Z.tar"] = backup.name
        reader.follow("backups#Restore")
        wait_until(lambda: len(visitor.get("/image/raw").content) == 1000)


def test_failures_are_practised(reader):
    for folder in (reader.kit.folder, reader.kit.folder / "group_data"):
        shutil.copy(folder / SITE, folder / "staging.py")
    reader.follow("troubleshooting#Practising failures")


def test_security_update_is_installed(vm, reader):
    with without_debians_updates(vm):
        fix = "build lab-a 1; dpkg -i lab-a_1.deb; build lab-a 2"
        vm.run("app1", f"{TOOLS}{fix}; offer fixes Debian-Security lab-a_2.deb")
        reader.follow("patching#")
    assert vm.run("app1", "dpkg-query -W lab-a") == "lab-a\t2\n"


@pytest.fixture(scope="module")
def authority(vm):
    authority = Authority(vm)
    authority.begin()
    for name in (NAME, f"www.{NAME}"):
        authority.lead(name, "app1")
    with vm.in_cloud(replace(CLOUD, open_ports=(22, 80, 443))):
        yield authority


@pytest.fixture
def with_https(reader, authority):
    """Provide the reader with the lab's authority in place of Let's Encrypt."""
    ports = {port: ["127.0.0.1"] for port in ("14000", "8053", "8053/udp")}
    reader.add(SETTINGS, f"acme_directory = {DIRECTORY!r}\nfirewall_open = {ports}")
    return reader


def visit(vm, path, options=""):
    return vm.run("app1", f"curl -sk {options} https://{NAME}{path} 2>&1")


def test_site_gets_a_certificate(vm, with_https):
    with_https.follow("https#")
    assert "issuer: CN=Pebble" in visit(vm, "/", "-v")
    vm.run("app1", f"certbot renew --dry-run --server {DIRECTORY} --no-random-sleep-on-renew")


def test_site_gets_its_owners_certificate(vm, with_https):
    issued, private = issue(vm.topology, names=(NAME,)), with_https.kit.folder / "private"
    private.mkdir(exist_ok=True)
    shutil.copy(issued.certificate, private / "fullchain.pem")
    shutil.copy(issued.key, private / "privkey.pem")
    with_https.follow("https#Your own certificate")
    assert "issuer: O=trustme" in visit(vm, "/", "-v")


def test_front_end_is_served_next_to_the_api(vm, with_https):
    with_https.add("frontend/dist/index.html", "the front end")
    with_https.follow("recipes#A front end with an API")
    assert "the front end" in visit(vm, "/cart/7")
    assert "<form" in visit(vm, "/api/image")
    assert "403 Forbidden" in visit(vm, "/api/admin/")


def test_www_is_redirected_to_one_name(vm, with_https):
    with_https.follow("recipes#Redirect `www` to one name")
    for scheme in ("http", "https"):
        answer = vm.run("app1", f"curl -skv {scheme}://www.{NAME}/image?a=1 2>&1").lower()
        assert f"location: https://{NAME}/image?a=1" in answer
    assert "issuer: cn=pebble" in answer and "<form" in visit(vm, "/image")


def address_in_log(vm, source, forwarded):
    options = f"-H 'X-Forwarded-For: {forwarded}' --interface {source} --connect-to ::127.0.0.1:"
    visit(vm, f"/from-{source}", options)
    search = f"grep -F /from-{source} /var/log/nginx/shop.access.json.log || true"
    wait_until(lambda: vm.run("app1", search))
    return json.loads(vm.run("app1", search))["client"]


def test_visitors_behind_a_cdn_keep_their_own_addresses(vm, with_https):
    issued, private = issue(vm.topology, names=(NAME,)), with_https.kit.folder / "private"
    private.mkdir(exist_ok=True)
    shutil.copy(issued.certificate, private / "origin.pem")
    shutil.copy(issued.key, private / "origin.key")
    with_https.names["198.51.100.0/24"] = "127.0.0.2/32"
    with_https.follow("recipes#A CDN in front")
    assert address_in_log(vm, source="127.0.0.2", forwarded="192.0.2.9, 192.0.2.7") == "192.0.2.7"
    assert address_in_log(vm, source="127.0.0.3", forwarded="192.0.2.7") == "127.0.0.3"


def test_postgresql_is_installed_and_dumped_before_a_release(vm, tmp_path):
    grown = Rig(replace(vm.topology, counts={"app": 2}))
    bring_up(grown.topology)
    reader = Reader.on(grown, project(tmp_path), hosts=["app2"])
    build(reader.kit, "1.0", library)
    reader.follow("postgresql#")
    build(reader.kit, "1.1", lambda jar: library(jar, "add"))
    reader.add(SETTINGS, "watch_seconds = 0")
    # The hook runs the command by its name.
    reader.variables["PATH"] = f"{BIN}:{os.environ['PATH']}"
    reader.follow("postgresql#Dump it before each release")
    dumped = grown.run("app2", "pg_restore -f - /var/lib/postgresql/shop-*.dump")
    now = grown.run("app2", "cd / && runuser -u postgres pg_dump shop")
    assert "CREATE TABLE public.loan" in dumped
    assert "note character" not in dumped and "note character" in now
