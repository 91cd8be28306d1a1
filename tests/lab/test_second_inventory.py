"""The plan names what changes, and a deploy that would destroy something stops."""

from dataclasses import replace
from shutil import copy, copytree

import httpx
import pytest

from lab.commands import BIN
from lab.light import JAVA, JOURNEY, write_light_jar
from lab.topology import Topology
from tests.lab.guides import Reader
from tests.lab.installed import InstalledKit
from tests.lab.rig import WORKER, Rig

pytestmark = pytest.mark.light
SITE, SECRET = "production.py", "first-value"
STATE = "cat /etc/shop/shop.env /etc/nginx/sites-enabled/shop; ls -l /var/log/session-cluster"


@pytest.fixture(scope="module")
def rig():
    topology = Topology(f"session-inventories{WORKER}", "bookworm", {"app": 1}, light=True)
    with Rig(topology).running() as rig:
        yield rig


def project(folder):
    (folder / "group_data").mkdir()
    write_light_jar(folder / "shop-1.0.jar", "shop")
    shared = f"java_command = {JAVA!r}\nwatch_seconds = 0\nfirewall = 'off'\njourney = {JOURNEY}\n"
    (folder / "group_data/all.py").write_text(shared)
    return InstalledKit(BIN / "session-cluster", folder)


def init(kit, rig, inventory, domain):
    login = [f"--host=admin@{rig.address('app1')}", f"--ssh-key={rig.topology.state}/id_ed25519"]
    return kit.run(
        "init",
        f"--inventory={inventory}",
        f"--domain={domain}",
        "--redis=",
        "--add-host-keys",
        *login,
    )


def deploy(kit, inventory=SITE, *options, secret=SECRET, exit_code=0):
    output = kit.run("deploy", "-y", inventory, *options, exit_code=exit_code, MAIL=secret)
    assert SECRET not in output
    return output


def status(rig, name):
    url = f"http://{rig.address('app1')}/note"
    return httpx.post(url, data={"text": "a"}, headers={"Host": name}, trust_env=False).status_code


@pytest.fixture(scope="module")
def first(rig, tmp_path_factory):
    kit = project(tmp_path_factory.mktemp("shop"))
    init(kit, rig, SITE, "shop.localhost")
    with (kit.folder / "group_data" / SITE).open("a") as settings:
        settings.write('app_secrets = ["MAIL"]\n')
    deploy(kit)
    return kit


@pytest.fixture
def kit(first, tmp_path):
    """Provide a teammate's clone."""
    yield replace(first, folder=copytree(first.folder, tmp_path / "clone"))
    deploy(first, SITE, "--data=replace_site=true")


def test_empty_secret_stops_the_deploy_before_any_change(kit, rig):
    before = rig.run("app1", STATE)
    assert "--data allow_empty=MAIL" in deploy(kit, secret="", exit_code=1)
    assert rig.run("app1", STATE) == before
    assert "The secret MAIL is empty." in deploy(kit, SITE, "--data=allow_empty=MAIL", secret="")
    assert "Variables: ~ MAIL\n" in kit.run("rollback", "-y", SITE)


def test_copied_inventory_replaces_the_site_only_if_asked_to(kit, rig):
    for folder in (kit.folder, kit.folder / "group_data"):
        copy(folder / SITE, folder / "staging.py")
    before, name = rig.run("app1", STATE), '--data=server_names=["copy.localhost"]'
    assert "deployed from production.py" in deploy(kit, "staging.py", name, exit_code=1)
    assert "replace_site=true" in deploy(kit, "staging.py", secret="another", exit_code=1)
    assert rig.run("app1", STATE) == before
    assert "replace_site=true" in kit.run("drain", "-y", "staging.py", name, exit_code=1)
    assert status(rig, "shop.localhost") == 200
    output = deploy(kit, "staging.py", name, "--data=replace_site=true")
    assert "The site answers for copy.localhost, instead of shop.localhost." in output


def test_renamed_inventory_deploys_and_its_plan_names_the_edits(kit):
    for folder in (kit.folder, kit.folder / "group_data"):
        (folder / SITE).rename(folder / "live.py")
    output = deploy(
        kit, "live.py", "--data=tls=self_signed", "--data=read_timeout=90", secret="next"
    )
    assert "Variables: ~ MAIL   + SERVER_SERVLET_SESSION_COOKIE_SECURE (true)" in output
    assert "HTTPS is switched on." in output
    assert "nginx: ~ read_timeout   + the certificate" in output
    assert "HTTPS is switched off." in deploy(kit, "live.py", "--dry")


def test_init_keeps_further_sites_apart(kit, rig, tmp_path_factory):
    reader = Reader.on(rig, kit)
    reader.names["staging.shop.example"] = "staging.localhost"
    reader.follow("recipes#Staging beside production")
    assert "shop-preview, app_port 8082" in init(kit, rig, "preview.py", "preview.localhost")
    # That one is only in the folder so far.
    assert "shop-demo, app_port 8083" in init(kit, rig, "demo.py", "demo.localhost")
    other = project(tmp_path_factory.mktemp("other"))
    assert "shop-production, app_port 8082" in init(other, rig, SITE, "other.localhost")
    assert status(rig, "shop.localhost") == status(rig, "staging.localhost") == 200
