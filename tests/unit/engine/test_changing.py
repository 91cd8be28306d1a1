"""Steps that change hosts: each checks the deploy lock, and none starts once it is lost."""

import ast
import logging
from pathlib import Path

import pytest
from pyinfra.api.command import FileUploadCommand, FunctionCommand, StringCommand

from roles.engine.changes import change, run_step, steps
from roles.engine.lock import LOST, Lease
from roles.engine.run import Failure
from roles.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import PROJECT

ROLES = PROJECT / "roles"
LOST_LOCK = (
    "The deploy lock on app1 was lost (no connection for too long, or `session-cluster unlock`): "
    "the run changes "
    "nothing more. Check `session-cluster status`, then run it again."
)


def test_change_passes_the_id_of_the_lock_to_the_script(hosts: AnsweringHosts, run: Run) -> None:
    host = run.host(run.cluster.app[0])
    assert change(run, host, "turn", {"state": "elsewhere"}).succeeded
    assert hosts.given["turn"] == {
        **run.paths.variables,
        "state": "elsewhere",
        "lock_id": run.lease.id,
        "busy_timeout": "300",
    }
    assert Lease().id != run.lease.id


def test_run_changes_no_other_host_after_it_has_lost_a_lock(
    hosts: AnsweringHosts, run: Run
) -> None:
    hosts.answers["release"], hosts.failing = [LOST], {"release"}
    server, redis_host = run.cluster.app[0], run.cluster.every_redis[0]
    refused = change(run, run.host(server), "release", {})
    assert (refused.succeeded, refused.refused, refused.lines) == (False, True, [LOST_LOCK])
    hosts.given.clear()
    assert change(run, run.host(redis_host), "redis", {}) == refused
    assert hosts.given == {}


def test_lost_lock_message_includes_the_failure_before_it(
    hosts: AnsweringHosts, run: Run, caplog: pytest.LogCaptureFixture
) -> None:
    run.failure = Failure("app2", "The release failed on app2.", "smoke: 500")
    run.lease.lose("app1")
    host = run.host(run.cluster.lb[0])
    with caplog.at_level(logging.ERROR, logger="pyinfra"):
        assert not run_step(host.state, host, run, "lb", {})
    assert LOST_LOCK in caplog.text
    assert "Before that: The release failed on app2. smoke: 500" in caplog.text


def test_lock_is_checked_before_every_command_and_upload(hosts: AnsweringHosts, run: Run) -> None:
    upload = FileUploadCommand("site.jar", "/opt/site.jar")
    host = run.host(run.cluster.app[0])
    yielded = list(steps(run, ["useradd site", StringCommand("chmod", "750", "/opt"), upload]))
    assert yielded.pop() is upload
    commands = []
    for command in yielded:
        assert isinstance(command, FunctionCommand) and command.execute(host.state, host, {})
        commands.append(hosts.given["command"]["command"])
    assert commands == ["useradd site", "chmod 750 /opt", "true"]
    assert list(steps(run, [])) == []


@pytest.mark.parametrize(
    "path", sorted(ROLES.rglob("*.py")), ids=lambda path: str(path.relative_to(ROLES))
)
def test_pyinfra_operations_are_only_called_in_steps(path: Path) -> None:
    tree = ast.parse(path.read_text(encoding="utf-8"))
    operations = {
        name.name
        for node in ast.walk(tree)
        if isinstance(node, ast.ImportFrom) and node.module == "pyinfra.operations"
        for name in node.names
    }
    calls = [node for node in ast.walk(tree) if isinstance(node, ast.Call)]
    in_steps = [
        argument for call in calls if ast.unparse(call.func) == "steps" for argument in call.args
    ]
    bare = [
        ast.unparse(call.func)
        for call in calls
        if ast.unparse(call.func).partition(".")[0] in operations and call not in in_steps
    ]
    assert bare == [], "hand it to under_lock, or its commands to steps: roles/engine/changes.py"
