"""Steps that change hosts: each checks the deploy lock, and none starts once it is lost."""

import logging

import pytest
from pyinfra.api.command import FileUploadCommand, FunctionCommand, StringCommand

from roles.engine.declared_script import Script
from roles.engine.steps.changes import change, run_step, steps
from roles.engine.steps.lock import LOST, Lease
from roles.engine.steps.run import Failure, LockedRun
from tests.unit.doubles.scripted_hosts import ScriptedHosts

LOST_LOCK = (
    "The deploy lock on app1 was lost (no connection for too long, or `session-cluster unlock`): "
    "the run changes "
    "nothing more. Check `session-cluster status`, then run it again."
)


def test_change_passes_the_id_of_the_lock_to_the_script(
    hosts: ScriptedHosts, run: LockedRun
) -> None:
    host = run.host(run.members[1])
    assert change(run, host, Script("slot.sh"), {"state": "elsewhere"}).succeeded
    assert hosts.given["slot"] == {
        **run.paths.variables,
        "state": "elsewhere",
        "lock_id": run.lease.id,
        "busy_timeout": "300",
    }
    assert Lease().id != run.lease.id


def test_run_changes_no_other_host_after_it_has_lost_a_lock(
    hosts: ScriptedHosts, run: LockedRun
) -> None:
    hosts.answers["release"], hosts.failing = [LOST], {"release"}
    server, redis_host = run.members[1], run.members[3]
    refused = change(run, run.host(server), Script("release.sh"), {})
    assert (refused.succeeded, refused.refused, refused.lines) == (False, True, [LOST_LOCK])
    hosts.given.clear()
    assert change(run, run.host(redis_host), Script("redis.sh"), {}) == refused
    assert hosts.given == {}


def test_lost_lock_message_includes_the_failure_before_it(
    hosts: ScriptedHosts, run: LockedRun, caplog: pytest.LogCaptureFixture
) -> None:
    run.failure = Failure("app2", "The release failed on app2.", "smoke: 500")
    run.lease.lose("app1")
    host = run.host(run.members[0])
    with caplog.at_level(logging.ERROR, logger="pyinfra"):
        assert not run_step(host.state, host, run, Script("lb.sh"), {})
    assert LOST_LOCK in caplog.text
    assert "Before that: The release failed on app2. smoke: 500" in caplog.text


def test_lock_is_checked_before_every_command_and_upload(
    hosts: ScriptedHosts, run: LockedRun
) -> None:
    upload = FileUploadCommand("site.jar", "/opt/site.jar")
    host = run.host(run.members[1])
    yielded = list(steps(run, ["useradd site", StringCommand("chmod", "750", "/opt"), upload]))
    assert yielded.pop() is upload
    commands = []
    for command in yielded:
        assert isinstance(command, FunctionCommand) and command.execute(host.state, host, {})
        commands.append(hosts.given["command"]["command"])
    assert commands == ["useradd site", "chmod 750 /opt", "true"]
    assert list(steps(run, [])) == []
