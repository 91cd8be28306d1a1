"""The kit's checks of pyinfra's command line; no test connects to a host."""

import subprocess
import sys
from io import StringIO

import click
import pytest

from roles.engine.errors import RefusedError
from session_cluster.shared.startup.invocation import ASKING_FLAGS, refuse_unsafe_invocation
from tests.unit.doubles.examples import INVENTORY
from tests.unit.doubles.forked import NO_CONNECTION, run_forked

LOSS_WARNING = "and sessions would be lost. Remove the flag."


def pyinfra(*arguments: str) -> subprocess.CompletedProcess[str]:
    return run_forked("pyinfra", "-y", NO_CONNECTION, *arguments)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("flags", "message"),
    [
        (["--serial"], "--serial is refused: it runs every step on one host before the next"),
        (["--no-wait"], "--no-wait is refused: it lets hosts run ahead of each other"),
        (
            ["--fail-percent", "50"],
            "--fail-percent is refused: it lets a run continue without the hosts",
        ),
        (
            ["--limit", "app1"],
            "--limit is refused: it leaves out hosts that the rollout must reach",
        ),
    ],
)
def test_deploy_refuses_flags_that_break_the_rollout(flags: list[str], message: str) -> None:
    result = pyinfra(*flags, str(INVENTORY), "deploy.py")
    assert result.returncode == 1
    assert message in result.stderr and LOSS_WARNING in result.stderr
    assert "Traceback" not in result.stderr and "Connecting" not in result.stderr


def test_deploy_refuses_missing_inventory() -> None:
    result = pyinfra("inventory/nowhere.py", "deploy.py")
    assert result.returncode == 1
    assert "The inventory inventory/nowhere.py is not a file: name one" in result.stderr


def test_deploy_refuses_data_without_value() -> None:
    result = pyinfra(str(INVENTORY), "deploy.py", "--data", "session_profile")
    assert result.returncode == 1 and "Traceback" not in result.stderr
    message = "--data session_profile has no value: write --data session_profile=VALUE."
    assert message in result.stderr


@pytest.mark.thorough
def test_debug_inventory_accepts_limit() -> None:
    result = pyinfra("--limit", "app1", str(INVENTORY), "debug-inventory")
    assert result.returncode == 0 and "session_profile" in result.stdout + result.stderr


def parameters(**changes: object) -> dict[str, object]:
    flags = {"serial": False, "no_wait": False, "limit": (), "exclude": (), "fail_percent": None}
    flags |= {"yes": True, "dry": False, "group_data": (), "chdir": None}
    flags |= dict.fromkeys(("parallel", "retry", "retry_delay", *ASKING_FLAGS))
    command = {"inventory": str(INVENTORY), "operations": ("deploy.py",), "data": ()}
    return {**command, **flags, **changes}


def invoke(**changes: object) -> None:
    with click.Context(click.Command("pyinfra")) as context:
        context.params = parameters(**changes)
        refuse_unsafe_invocation()


@pytest.mark.parametrize(
    "operations", [("deploy.py",), ("./deploy.py",), ("other.py", "deploy.py")]
)
@pytest.mark.parametrize(
    ("flag", "value"),
    [
        ("serial", True),
        ("no_wait", True),
        ("limit", ("a",)),
        ("exclude", ("a",)),
        ("fail_percent", 1),
    ],
)
def test_unsafe_flags_are_refused_wherever_deploy_py_appears(
    operations: tuple[str, ...], flag: str, value: object
) -> None:
    name = flag.replace("_", "-")
    with pytest.raises(RefusedError, match=f"--{name} is refused"):
        invoke(operations=operations, **{flag: value})


def test_deploy_without_unsafe_flags_is_accepted() -> None:
    invoke(data=("session_profile=sticky", "spring_profiles="))


@pytest.mark.parametrize(
    "inventory",
    ["inventory/nowhere.py", "inventory", "192.0.2.1,192.0.2.11", ",".join(["192.0.2.1"] * 50)],
)
def test_deploy_refuses_inventory_that_is_not_a_file(inventory: str) -> None:
    with pytest.raises(RefusedError, match=f"^The inventory {inventory[:20]}"):
        invoke(inventory=inventory)


def test_exec_accepts_any_flags_and_inventory() -> None:
    invoke(operations=("exec", "--", "uptime"), serial=True, inventory="192.0.2.1,192.0.2.11")


def test_commands_that_change_hosts_need_a_terminal_or_yes_flag(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    for stdin in (None, StringIO()):
        monkeypatch.setattr(sys, "stdin", stdin)
        with pytest.raises(RefusedError, match=r"there is no terminal\. Add -y"):
            invoke(yes=False)
        with pytest.raises(RefusedError, match=r"there is no terminal\. Add -y"):
            invoke(yes=False, operations=("retire.py",), inventory="app2.example.com")
        with pytest.raises(RefusedError, match=r"there is no terminal\. Add -y"):
            invoke(yes=False, operations=("unlock.py",))
        invoke(yes=False, dry=True)
        invoke(yes=False, operations=("status.py",))


@pytest.mark.thorough
def test_retire_refuses_cluster_members_and_unknown_settings() -> None:
    result = pyinfra(str(INVENTORY), "retire.py")
    assert result.returncode == 1 and "Traceback" not in result.stderr
    message = "in this inventory's group lb: `session-cluster retire` is for hosts that have left"
    assert message in result.stderr
    result = pyinfra("192.0.2.12", "retire.py", "--data", "app_nam=site")
    assert result.returncode == 1 and "did you mean app_name?" in result.stderr
    assert "Connected" not in result.stderr and "could not" not in result.stderr


@pytest.mark.parametrize(
    "script",
    [
        "deploy.py",
        *(
            pytest.param(script, marks=pytest.mark.thorough)
            for script in ("rollback.py", "status.py", "unlock.py")
        ),
    ],
)
def test_invalid_setting_is_refused_before_connecting(script: str) -> None:
    result = pyinfra(str(INVENTORY), script, "--data", "session_profile=klustered")
    assert result.returncode == 1 and "Traceback" not in result.stderr
    assert "session_profile" in result.stderr and "klustered" in result.stderr
    assert "Connected" not in result.stderr and "could not" not in result.stderr
