"""before_roll: when it runs, its environment, and how its failure stops the run."""

import logging
import os
import shlex
from pathlib import Path
from typing import Any

import gevent
import pytest
from pyinfra.api.command import FunctionCommand
from pyinfra.api.state import StateStage
from pyinfra.context import ctx_host

from roles.engine.steps import held_locks
from roles.engine.steps.lock import Lease
from session_cluster.commands.deploy.rollout import announce
from session_cluster.shared.hooks import steps as before_roll
from session_cluster.shared.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.jars import write_jar

ANNOUNCED = "Runs on this machine before the first restart: before_roll ("


class Hooked:
    """A deploy whose before_roll writes its environment to a file, and a line for each run."""

    def __init__(self, hosts: AnsweringHosts, folder: Path) -> None:
        self.hosts, self.folder = hosts, folder
        self.runs = folder / "said"

    def run(self, command: str | None = None, **data: object) -> Run:
        jar = str(write_jar(self.folder / "site.jar"))
        default = f"env -0 >{shlex.quote(str(self.folder / 'env'))}; echo ran >>{self.runs}"
        run = self.hosts.run(app_jar=jar, before_roll=command or default, **data)
        run.inventory.state.current_stage = StateStage.Execute
        return run

    def step(self, run: Run) -> list[str]:
        """Run the step for every host; return the errors."""
        failures = []
        for member in run.cluster.members:
            host = run.host(member)
            with ctx_host.use(host), gevent.Timeout(30):
                for command in before_roll.run_command_before_roll._inner(run=run, member=member):
                    assert isinstance(command, FunctionCommand)
                    failures.append(command.args[0])
                    assert command.function(host.state, host, *command.args) is False
        return failures

    @property
    def count(self) -> int:
        return len(self.runs.read_text().splitlines()) if self.runs.exists() else 0

    @property
    def environment(self) -> dict[str, str]:
        lines = (self.folder / "env").read_text().split("\0")
        return dict(line.split("=", 1) for line in lines if line)


@pytest.fixture
def hooked(hosts: AnsweringHosts, tmp_path: Path, caplog: pytest.LogCaptureFixture) -> Hooked:
    caplog.set_level(logging.INFO, "pyinfra")
    return Hooked(hosts, tmp_path)


def plan_no_restart(run: Run, patch: pytest.MonkeyPatch) -> None:
    patch.setattr(run, "needs_update", lambda server: False)


def test_before_roll_runs_once_with_variables_about_the_run(
    hooked: Hooked, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("DB_URL", "jdbc:of-the-operator")
    run = hooked.run()
    assert hooked.step(run) == [] and hooked.count == 1
    env = hooked.environment
    assert {name: value for name, value in env.items() if name.startswith("SESSION_CLUSTER_")} == {
        "SESSION_CLUSTER_WORK": "deploy",
        "SESSION_CLUSTER_APP": "image-studio",
        "SESSION_CLUSTER_RELEASE": run.decision.release,
        "SESSION_CLUSTER_PROFILE": "clustered",
        "SESSION_CLUSTER_HOSTS": "192.0.2.1 app1 app2 redis1",
        "SESSION_CLUSTER_OUTCOME": "pending",
        "SESSION_CLUSTER_REASON": "",
    }
    assert env["DB_URL"] == "jdbc:of-the-operator" and env["PATH"] == os.environ["PATH"]


def test_before_roll_gets_no_secrets_of_the_kit(hooked: Hooked) -> None:
    run = hooked.run()
    assert run.decision.redis_password() == "5e55ion"
    hooked.step(run)
    assert "5e55ion" not in str(hooked.environment)


def test_before_roll_does_not_run_if_no_server_restarts(
    hooked: Hooked, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    run = hooked.run()
    plan_no_restart(run, monkeypatch)
    assert hooked.step(run) == [] and hooked.count == 0
    assert before_roll.announced_command(run) == []


def test_before_roll_does_not_run_in_the_prepare_stage(hooked: Hooked) -> None:
    run = hooked.run()
    run.inventory.state.current_stage = StateStage.Prepare
    assert hooked.step(run) == [] and hooked.count == 0


def test_plan_announces_before_roll(hooked: Hooked, caplog: pytest.LogCaptureFixture) -> None:
    announce(hooked.run("./migrate.sh \\\n  --all"))
    assert f"{ANNOUNCED}./migrate.sh \\ --all).\n" in caplog.text


def test_before_roll_without_a_command_does_nothing(
    hooked: Hooked, caplog: pytest.LogCaptureFixture
) -> None:
    run = hooked.run(" ")
    assert hooked.step(run) == []
    announce(run)
    assert "before_roll" not in caplog.text


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        ("echo the reason; exit 3", "ended with exit code 3. Last lines: the reason. "),
        ("exit 1", "ended with exit code 1. It printed nothing."),
        ("no-such-command-at-all", "ended with exit code 127. Last lines: "),
        ("sleep 600", "did not end within 1 s (hook_timeout) and was stopped. It printed nothing."),
    ],
)
def test_before_roll_failure_stops_the_run(
    hooked: Hooked, caplog: pytest.LogCaptureFixture, command: str, reason: str
) -> None:
    (failure,) = hooked.step(hooked.run(command, hook_timeout=1))
    assert failure.startswith(f"before_roll ({command}) {reason}")
    assert "stopped before any server was taken out of rotation" in failure
    assert caplog.records[-1].levelno == logging.ERROR and failure in caplog.messages[-1]


def test_before_roll_does_not_run_after_the_lock_is_lost(hooked: Hooked) -> None:
    run = hooked.run()
    run.lease.lose("app1")
    (failure,) = hooked.step(run)
    assert failure.startswith("The deploy lock on app1 was lost") and hooked.count == 0


def test_lock_is_renewed_while_before_roll_runs(
    hooked: Hooked, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(held_locks, "RENEW_SECONDS", 0.01)
    renewed = tmp_path / "renewed"

    def renew(lease: Lease, host: str) -> None:
        with renewed.open("a") as file:
            file.write(f"{host}\n")

    # The command ends after the lock was renewed ten times since its start.
    run: Any = hooked.run(
        f": >{renewed}; until [ $(wc -l <{renewed}) -ge 10 ]; do sleep 0.05; done",
        hook_timeout=20,
    )
    holder = held_locks.HeldLocks(run)
    monkeypatch.setattr(Lease, "renew", renew)
    holder.take(run.cluster.members[0], abandoned="")
    try:
        assert hooked.step(run) == []
    finally:
        holder.release(run.inventory.state)
