"""Runs of status.py if all hosts respond, and if some are unreachable or unreadable."""

import json
import subprocess
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from roles.agent.redis.facts import InstalledRedis
from roles.agent.replies import reply_line
from tests.unit.doubles.loopback_deploy import run
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.doubles.ssh_server import Shell
from tests.unit.doubles.ssh_site import HOSTS, Site

pytestmark = pytest.mark.thorough

REDIS = reply_line(InstalledRedis(redis_answers=True, sessions_in_redis=3))
HEALTHY = partial(Shell, f"{FRESH_HOST}\nnginx active\n{REDIS}\n")
PASSWORD = "s3cret"
NO_SUDO = {
    "admin is not in the sudoers file.": "admin is not in the sudoers file.",
    "sudo: a password is required": "sudo on app1 asks for a password",
}


@pytest.fixture
def site(tmp_path: Path) -> Site:
    return Site(tmp_path)


def health_and_drift(result: subprocess.CompletedProcess[str]) -> dict[str, Any]:
    """Return the health and the drift of each host."""
    return {row["host"]: (row["health"], row["drift"]) for row in json.loads(result.stdout)}


def test_status_reports_health_of_every_host(site: Site) -> None:
    result = site.run(
        "--json", "status.py", lb1=HEALTHY, app1=HEALTHY, app2=HEALTHY, redis1=HEALTHY
    )
    assert result.returncode == 0, result.stderr
    healths = ("well", "does not run", "does not run", "answers")
    assert health_and_drift(result) == {
        name: (health, []) for name, health in zip(HOSTS, healths, strict=True)
    }
    # The first line is printed before config.py silences pyinfra; the others are warnings.
    first, *others = result.stderr.splitlines()
    assert first == "--> Loading config..."
    assert all(line.startswith("    No host key for ") for line in others), result.stderr


@pytest.mark.parametrize("message", NO_SUDO)
def test_status_reports_unreachable_host_and_host_without_sudo(site: Site, message: str) -> None:
    no_sudo = partial(Shell, f"{message}\n", 1)
    result = site.run("--json", "status.py", lb1=HEALTHY, app1=no_sudo, redis1=HEALTHY)
    assert result.returncode == 1
    servers = {"app1": ("can't be read", None), "app2": ("unreachable", None)}
    assert health_and_drift(result) == {"lb1": ("well", []), **servers, "redis1": ("answers", [])}
    assert f"app2 {site.advice}" in result.stderr
    assert f"app1 could not be read: {NO_SUDO[message]}" in result.stderr
    assert "Nothing was changed" not in result.stderr


def test_status_omits_excluded_hosts(site: Site) -> None:
    site.host_data = {"without": "app2"}
    result = site.run("--json", "status.py", lb1=HEALTHY, app1=HEALTHY, redis1=HEALTHY)
    assert result.returncode == 0, result.stderr
    assert health_and_drift(result).keys() == {"lb1", "app1", "redis1"}


class SudoShell(Shell):
    """A host whose sudo requires a password."""

    def answer(self, given: bytes) -> str:
        return self.output if given.startswith(f"{PASSWORD}\n".encode()) else ""


def test_sudo_password_is_read_from_environment_and_required(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    site.host_data = {"_sudo": True, "sudo_password_from": "DEPLOY_SUDO"}
    shells = dict.fromkeys(HOSTS, partial(SudoShell, *HEALTHY.args))
    monkeypatch.setenv("DEPLOY_SUDO", PASSWORD)
    result = site.run("--json", "status.py", **shells)
    assert result.returncode == 0, result.stderr
    assert [health for health, _ in health_and_drift(result).values()][::3] == ["well", "answers"]
    monkeypatch.delenv("DEPLOY_SUDO")
    with site.groups() as groups:
        refused = run(site.folder, groups, "-y", "unlock.py")
    assert refused.returncode == 1
    assert "sudo_password_from of lb1 is 'DEPLOY_SUDO', but this environment" in refused.stderr


def test_status_prints_advice_for_unreachable_host_below_table(site: Site) -> None:
    result = site.run("status.py", lb1=HEALTHY, app1=HEALTHY, redis1=HEALTHY)
    assert result.returncode == 1
    row = next(line for line in result.stdout.splitlines() if "app2" in line)
    assert [cell.strip() for cell in row.strip("│").split("│")] == [
        *("app2", "app", "", "", "", "unreachable", "", "", ""),
    ]
    assert result.stdout.splitlines()[-1].startswith(f"app2 {site.advice}")
    # No app server runs.
    assert "More help: session-cluster docs operating" in result.stdout


def test_status_lists_all_hosts_if_none_is_reachable(site: Site) -> None:
    result = site.run("--json", "status.py")
    assert result.returncode == 1
    assert health_and_drift(result) == dict.fromkeys(HOSTS, ("unreachable", None))
    assert all(f"{host} {site.advice}" in result.stderr for host in HOSTS)
    assert "Nothing was changed" not in result.stderr


@pytest.mark.parametrize("scripts", [["deploy.py"], ["unlock.py"], ["status.py", "unlock.py"]])
def test_changing_commands_stop_if_a_host_is_unreachable(site: Site, scripts: list[str]) -> None:
    result = site.run("-y", *scripts, lb1=HEALTHY, app1=HEALTHY, redis1=HEALTHY)
    assert result.returncode == 1 and result.stdout == ""
    assert f"Nothing was changed. app2 {site.advice}" in result.stderr


@pytest.mark.parametrize("script", ["deploy.py", "patch.py", "restore.py"])
def test_dry_run_asks_no_question_about_an_unreachable_host(site: Site, script: str) -> None:
    result = site.run("--dry", script, lb1=HEALTHY, app1=HEALTHY, redis1=HEALTHY)
    assert result.returncode == 1 and "add --data without=app2" in result.stderr


def test_status_reads_output_that_is_not_utf8(site: Site) -> None:
    latin1 = partial(Shell, f"caf\udce9\n{HEALTHY.args[0]}")
    result = site.run("--json", "status.py", **dict.fromkeys(HOSTS, latin1))
    assert health_and_drift(result)["lb1"] == ("well", [])
