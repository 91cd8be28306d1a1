"""The command line of `session-cluster`; no test connects to a host."""

import json
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner

from roles.engine.version import VERSION
from session_cluster.command import cli
from session_cluster.shared.catalog import COMMANDS
from tests.unit.doubles.examples import INVENTORY
from tests.unit.doubles.forked import NO_CONNECTION, run_forked
from tests.unit.doubles.role import PROJECT


def run(
    *arguments: str | Path, folder: Path = PROJECT, command: str = "session-cluster"
) -> subprocess.CompletedProcess[str]:
    ended = run_forked(command, *arguments, cwd=folder)
    assert "Traceback" not in ended.stderr
    return ended


def data_of(inventory: Path, folder: Path, *options: str) -> dict[str, object]:
    """Return the data of an inventory's first host, read in `folder`."""
    ended = run("pyinfra", inventory, "debug-inventory", "--json", *options, folder=folder)
    assert ended.returncode == 0, ended.stderr
    data = json.loads(ended.stdout)[0]["data"]
    assert isinstance(data, dict)
    return data


@pytest.fixture
def site(tmp_path: Path) -> Path:
    """Return the inventory of a site in a folder of its own."""
    inventory = tmp_path / "site/production.py"
    (inventory.parent / "group_data").mkdir(parents=True)
    inventory.write_text(INVENTORY.read_text())
    (inventory.parent / "group_data/production.py").write_text(
        'app_name = "shop"\napp_jar = "shop.jar"\nerror_pages = {"503": "503.html"}\n'
    )
    for name in ("shop.jar", "503.html"):
        (inventory.parent / name).touch()
    return inventory


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["deploy"], "Name an inventory: session-cluster deploy production.py."),
        (["deploy", "a.py", "b.py"], "Expected only an inventory and options, found b.py."),
        (["status", "--jason", "a.py"], "`session-cluster pyinfra --help` lists the options."),
        (["deploy", "-y", "a.py"], "The inventory a.py is not a file"),
        (["verify", "-q", "a.py"], "The inventory a.py is not a file"),
        (["verify"], "Name an inventory: session-cluster verify production.py."),
        (["logs", "a.py"], "The inventory a.py is not a file"),
        (["host-keys", "a.py"], "The inventory a.py is not a file"),
        (["exec", "a.py", "uptime"], "the command after --: session-cluster exec"),
        (["exec", "a.py", "--", "uptime"], "The inventory a.py is not a file"),
        (["docs", "journeys"], "There is no page journeys: choose from apps,"),
    ],
)
@pytest.mark.thorough
def test_mistakes_get_a_message_with_the_correct_command(
    arguments: list[str], message: str
) -> None:
    ended = run(*arguments)
    assert ended.returncode != 0 and message in ended.stderr


@pytest.mark.parametrize("script", [each.name for each in COMMANDS])
def test_help_of_a_script_shows_its_call(script: str) -> None:
    result = CliRunner().invoke(cli, [script, "--help"])
    assert result.exit_code == 0
    assert f"\n  session-cluster {script} " in result.output and ".py" not in result.output


def test_version_is_shown() -> None:
    assert run("--version").stdout.startswith(f"session-cluster {VERSION}, with pyinfra 3.")


def test_every_folder_has_the_defaults_and_finds_files_next_to_the_inventory(
    site: Path, tmp_path: Path
) -> None:
    for folder in (site.parent, tmp_path):
        data = data_of(site, folder)
        assert data["app_name"] == "shop" and data["session_profile"] == "clustered"
        assert data["app_jar"] == str(site.parent / "shop.jar")
        assert data["error_pages"] == {"503": str(site.parent / "503.html")}
    # On the command line, the current folder comes first.
    (tmp_path / "shop.jar").touch()
    assert data_of(site, tmp_path, "--data", "app_jar=shop.jar")["app_jar"] == "shop.jar"
    (tmp_path / "shop.jar").unlink()
    given = data_of(site, tmp_path, "--data", "app_jar=shop.jar")["app_jar"]
    assert given == str(site.parent / "shop.jar")


@pytest.mark.thorough
def test_host_keys_are_in_known_hosts_outside_a_checkout(site: Path) -> None:
    (site.parent / "known_hosts").touch()
    assert data_of(site, site.parent)["ssh_known_hosts_file"] == "known_hosts"
    assert data_of(site, site.parent.parent)["ssh_known_hosts_file"] == "site/known_hosts"
    assert data_of(INVENTORY, PROJECT)["ssh_known_hosts_file"] == "inventory/known_hosts"


def test_settings_of_the_current_folder_precede_the_defaults(site: Path) -> None:
    (site.parent / "group_data/all.py").write_text('session_profile = "sticky"\n')
    (site.parent / "config.py").write_text("raise SystemExit('not read')")
    data = data_of(site, site.parent)
    assert data["session_profile"] == "sticky" and data["session_namespace"] == "spring:session"


@pytest.mark.thorough
@pytest.mark.parametrize("script", ["deploy.py", "status.py", "unlock.py", "restore.py"])
def test_pyinfra_outside_the_kits_folder_is_refused(tmp_path: Path, script: str) -> None:
    (tmp_path / "site.py").write_text('app = ["@local"]\n')
    ended = run("-y", "site.py", PROJECT / script, folder=tmp_path, command="pyinfra")
    assert ended.returncode == 1
    assert "run `session-cluster pyinfra` with the same arguments." in ended.stderr


def test_inventory_for_a_newer_version_is_refused(site: Path) -> None:
    ended = run(
        "status", site, NO_CONNECTION, "--data", "minimum_version=99.1", "--data", "new_setting=1"
    )
    assert ended.returncode == 1
    message = (
        f"The inventory needs version 99.1 of the kit (minimum_version), but this is {VERSION}"
    )
    assert message in ended.stderr


@pytest.mark.thorough
def test_own_data_is_no_option_of_a_command(site: Path) -> None:
    ended = run("status", site, NO_CONNECTION, "--data", "colour=red")
    assert ended.returncode == 1 and "colour is not a setting" in ended.stderr


@pytest.mark.thorough
@pytest.mark.parametrize("command", ["deploy -y", "backup", "verify", "host-keys"])
def test_connector_other_than_ssh_is_refused(site: Path, command: str) -> None:
    site.write_text('lb = app = redis = [("@local", {"address": "192.0.2.1"})]\n')
    ended = run(*command.split(), site, folder=site.parent)
    assert ended.returncode and "Run sshd on that host" in ended.stderr


def test_own_deploy_file_can_include_the_kit(site: Path) -> None:
    own = site.parent / "everything.py"
    own.write_text("from session_cluster import deploy_site\n\ndeploy_site()\n")
    site.write_text('lb = app = redis = [("@local", {"address": "192.0.2.1"})]\n')
    ended = run("pyinfra", "-y", site, own, folder=site.parent)
    assert ended.returncode == 1 and "@local uses a pyinfra connector" in ended.stderr
    ended = run("pyinfra", "-y", "--serial", site, own, folder=site.parent)
    assert ended.returncode == 1 and "--serial is refused" in ended.stderr
