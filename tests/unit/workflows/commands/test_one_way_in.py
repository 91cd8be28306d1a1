"""All commands find the same site, in any folder, and whatever else is in that folder."""

import sys
from functools import partial
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest

from roles.engine.member import InventoryHost
from roles.engine.ssh.prompts import ssh_folder
from session_cluster.verify.target import write_logins
from tests.unit.doubles.own_folder import UNREACHED, OwnFolder
from tests.unit.doubles.ssh_server import LOOPBACK, Shell
from tests.unit.doubles.ssh_site import KEY, Site

pytestmark = pytest.mark.thorough

AWKWARD_NAME = """it's "100%" $HOME, [a]@\\\\%*#"""
# Libraries try to import these, and work without them.
OPTIONAL = ("brotli", "brotlicffi", "gssapi", "h2", "invoke", "lxml", "winreg", "zstandard")
# One command for each way of reading an inventory, and what it says about the unreachable host.
COMMANDS = {
    ("deploy", "--dry"): UNREACHED,
    ("status", "--check"): "one: it can't be read",
    ("logs",): UNREACHED,
    ("verify",): "one can't be reached over SSH",
    ("host-keys",): "unreachable",
}


def reach_the_host(site, inventory="production.py"):
    for command, message in COMMANDS.items():
        code, output = site.run(*command, inventory)
        assert code != 0 and message in output, (command, output)
    assert UNREACHED in site.run("schedule", inventory, "02:17")[1]
    assert UNREACHED in site.run_job(site.jobs()[-1])
    assert site.run("schedule", inventory, "off")[0] == 0 and site.jobs() == []


def test_any_name_of_a_folder_works(tmp_path):
    name = f"-장바구니 caf\udce9 {AWKWARD_NAME}"
    reach_the_host(OwnFolder(tmp_path, name), f"~/{name}/production.py")


def test_own_python_files_shadow_no_module_but_can_be_imported(tmp_path):
    site = OwnFolder(tmp_path, starts_python=True)
    kits = ("roles", "session_cluster", "tests", "config", "conftest")
    for name in {*sys.stdlib_module_names, *packages_distributions(), *OPTIONAL, *kits}:
        if name.isidentifier():
            site.write(f"{name}.py", f"raise SystemExit('{name} is shadowed')")
    site.write("names.py", 'LABEL = "v1"')
    site.configure('from names import LABEL\nprint("reading")\nrelease_label = LABEL')
    reach_the_host(site)


@pytest.mark.parametrize(
    "command",
    [("status",), ("verify",), ("logs",), ("check", "--inventory"), ("schedule",)],
)
def test_link_to_an_inventory_has_its_own_settings(tmp_path, command):
    site = OwnFolder(tmp_path)
    (site.path / "staging.py").symlink_to("production.py")
    site.write("group_data/staging.py", "import decimal\nkeep_releases = decimal.Decimal(1)")
    time = ["02:17"] if command == ("schedule",) else []
    assert "keep_releases is " in site.run(*command, "staging.py", *time)[1]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["exec", "--limit=on", "--", "true"], "--limit on matches no host and no group"),
        (["exec", "--limit=one", "--limit=two", "--", "true"], "--limit two matches no host"),
        (["exec", "--data=without=one", "--", "true"], "No host is left"),
        (["unlock", "-y", "--limit=two"], "--limit two matches no host"),
        (["status", "--exclude=one"], "use --data without=one"),
        (["status", "--chdir=nowhere"], "--chdir nowhere is not a folder"),
        (["status", "--group-data=nowhere"], "--group-data nowhere doesn't exist"),
        (["status", "--ssh-password-prompt"], "there is no terminal"),
    ],
)
def test_options_that_select_nothing_are_refused(tmp_path, arguments, message):
    code, output = OwnFolder(tmp_path).run(arguments[0], "production.py", *arguments[1:])
    assert code == 1 and message in output


def test_openssh_finds_its_files_in_any_folder(tmp_path):
    folder = tmp_path / f"{AWKWARD_NAME} ${{HOME}}"
    folder.mkdir()
    site = Site(folder)
    with site.groups(lb1=partial(Shell, "")) as groups:
        port = groups["lb"]["lb1"]["ssh_port"]
        host = InventoryHost(
            "lb1", (), groups["lb"]["lb1"] | {"ssh_strict_host_key_checking": "yes"}
        )
        (folder / "known_hosts").write_text(
            f"[{LOOPBACK}]:{port} {KEY.get_name()} {KEY.get_base64()}"
        )
        (folder / "id").chmod(0o600)
        with ssh_folder() as private:
            (login,) = write_logins([host], Path(private), {}).values()
            assert login.run("-o", "ControlPath=none", "-o", "RemoteCommand=true", "-T") is None
