"""after_deploy: the runs that it follows, its environment, and the warning if it fails."""

import logging
from collections.abc import Callable
from pathlib import Path

import gevent
import pytest

from roles.engine.steps import held_locks
from roles.engine.steps.held_locks import HeldLocks
from session_cluster.shared.run.run import Run
from tests.unit.doubles.answering_hosts import LockedSite
from tests.unit.doubles.examples import KEPT_REVISIONS
from tests.unit.doubles.role import FRESH_HOST

pytestmark = pytest.mark.thorough

PRINT_RESULT = (
    'echo "$SESSION_CLUSTER_WORK $SESSION_CLUSTER_RELEASE $SESSION_CLUSTER_PROFILE '
    '$SESSION_CLUSTER_OUTCOME: $SESSION_CLUSTER_REASON"'
)
# Ends a run, and returns the log lines about after_deploy.
End = Callable[..., list[str]]


@pytest.fixture
def end(
    locked: LockedSite, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> End:
    def end_run(
        failure: str | None = None,
        *,
        changed: bool = True,
        gets_lock: bool = True,
        work: str = "deploy",
        **data: object,
    ) -> list[str]:
        run = locked.run(work, **{"after_deploy": PRINT_RESULT, **data})
        lock = HeldLocks(run)
        for member in run.cluster.members if gets_lock else ():
            lock.take(member, abandoned="")
        monkeypatch.setattr(held_locks, "_changed", lambda state: changed)
        with gevent.Timeout(30):
            lock.release(run.inventory.state, failure)
        return [line.strip() for line in caplog.messages if "after_deploy" in line]

    return end_run


def release_of(locked: LockedSite) -> str:
    run: Run = locked.run()
    return run.decision.release


def test_after_deploy_runs_after_a_deploy_with_changes(end: End, locked: LockedSite) -> None:
    start, output = end()
    assert start.startswith("Runs on this machine: after_deploy (echo")
    assert output == f"[after_deploy] deploy {release_of(locked)} clustered succeeded:"


def test_after_deploy_gets_the_reason_of_a_failure(end: End, locked: LockedSite) -> None:
    _, output = end("app1: start: it ended", changed=False)
    release = release_of(locked)
    assert output == f"[after_deploy] deploy {release} clustered failed: app1: start: it ended"


def test_after_deploy_runs_after_a_rollback(end: End, locked: LockedSite) -> None:
    facts = [*FRESH_HOST.splitlines(), *KEPT_REVISIONS]
    locked.all_facts |= {name: facts for name in ("app1", "app2")}
    assert end(work="rollback")[1] == "[after_deploy] rollback 0ld clustered succeeded:"


def test_after_deploy_does_not_run_if_nothing_changed(end: End) -> None:
    assert end(changed=False) == []


def test_after_deploy_does_not_run_if_another_run_had_the_lock(end: End) -> None:
    assert end("app1: Take the deploy lock", gets_lock=False) == []


def test_after_deploy_without_a_command_prints_nothing(end: End) -> None:
    assert end(after_deploy="") == []


def test_after_deploy_runs_after_the_lock_is_released(end: End, locked: LockedSite) -> None:
    lock = locked.lock_file(locked.run(), "app1")
    assert end(after_deploy=f"[ ! -e {lock} ] && [ -e {lock.parent} ] && echo free")[-1] == (
        "[after_deploy] free"
    )


def test_after_deploy_failure_is_only_a_warning(end: End, caplog: pytest.LogCaptureFixture) -> None:
    assert end(after_deploy="echo no chat; exit 4")[-1] == (
        "after_deploy (echo no chat; exit 4) ended with exit code 4. Last lines: no chat. "
        "This doesn't change the outcome and exit code of the deploy."
    )
    assert caplog.records[-1].levelno == logging.WARNING


def test_after_deploy_runs_in_the_working_directory_of_the_deploy(end: End) -> None:
    assert end(after_deploy="pwd")[-1] == f"[after_deploy] {Path.cwd()}"
