"""Runs that take the lock at the same time: one gets every host, the others wait or stop."""

import gevent
import pytest
from pyinfra.context import ctx_host

from roles.engine.steps.run import LockedRun
from tests.phrases import LOCK_IS_HELD
from tests.unit.doubles.locked_hosts import LockedHosts
from tests.unit.doubles.locking_runs import (
    OTHER,
    WAITS,
    WELL,
    prepared,
    release,
    take,
    taken,
    wait_until,
)
from tests.unit.doubles.scripted_hosts import NAMES


def test_only_one_of_two_simultaneous_runs_locks_the_hosts(locked: LockedHosts) -> None:
    runs = [locked.run(), locked.run()]
    assert [prepared(run) for run in runs] == [WELL, WELL]
    refusals = [job.get(timeout=20) for job in [gevent.spawn(taken, run) for run in runs]]
    winner, loser = sorted(zip(refusals, runs, strict=True), key=lambda each: any(each[0]))
    assert winner[0] == WELL and loser[0][1:] == ["", "", ""]
    assert loser[0][0].startswith(LOCK_IS_HELD)
    assert locked.holders(runs[0]) == {winner[1].lease.id}
    # A run that doesn't get the first host tries no other.
    assert [locked.asked[name, "take"] for name in NAMES] == [2, 1, 1, 1]
    release(winner[1])


def test_two_runs_that_wait_for_the_same_lock_both_finish(
    locked: LockedHosts, caplog: pytest.LogCaptureFixture
) -> None:
    runs, ended = [locked.run(lock_wait=20), locked.run(lock_wait=20)], list[LockedRun]()

    def work(run: LockedRun) -> None:
        assert taken(run) == WELL
        assert locked.holders(run) == {run.lease.id}
        if not ended:
            held = run.lock.held.lock.sentence()
            wait_until(lambda: f"{WAITS}{held}" in caplog.text)
        ended.append(run)
        release(run)

    assert [prepared(run) for run in runs] == [WELL, WELL]
    locked.hold(runs[0], OTHER, *NAMES)
    jobs = [gevent.spawn(work, run) for run in runs]
    wait_until(lambda: caplog.text.count(f"{WAITS}{OTHER.sentence()}") == 2)
    # At the end of a run, the first host may be free before the others.
    locked.free(runs[0], NAMES[0])
    wait_until(lambda: locked.holder(runs[0], NAMES[0]) in {run.lease.id for run in runs})
    assert {locked.holder(runs[0], name) for name in NAMES[1:]} == {OTHER.id}
    locked.free(runs[0], *NAMES[1:])
    gevent.joinall(jobs, timeout=20, raise_error=True)
    assert len(ended) == 2 and set(ended) == set(runs)
    assert locked.holders(runs[0]) == {None} and all(run.lock.has_waited for run in runs)


def test_run_is_refused_once_lock_wait_is_over(locked: LockedHosts) -> None:
    run = locked.run(lock_wait=1)
    prepared(run)
    locked.hold(run, OTHER, *NAMES)
    refusal, *others = taken(run)
    assert refusal.endswith(" This run has waited 1 s for it.") and others == ["", "", ""]


def test_waiting_run_takes_the_lock_of_a_dead_process(
    locked: LockedHosts, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = locked.run(lock_wait=20)
    prepared(run)
    locked.hold(run, OTHER, *NAMES)
    waiting = gevent.spawn(taken, run)
    wait_until(lambda: WAITS in caplog.text)
    # This process isn't pyinfra, as if another program had got the holder's process ID.
    monkeypatch.setattr("roles.engine.steps.lock._machine", lambda: OTHER.machine)
    assert waiting.get(timeout=20) == WELL
    assert locked.holders(run) == {run.lease.id}
    release(run)


def test_run_does_not_wait_after_the_users_confirmation(locked: LockedHosts) -> None:
    run = locked.run(lock_wait=20)
    prepared(run)
    run.inventory.state.check_for_changes = True
    locked.hold(run, OTHER, *NAMES)
    refusal, *others = taken(run)
    assert refusal.endswith("`session-cluster unlock` frees it at once.") and others == ["", "", ""]
    assert not run.lock.has_waited


def test_no_other_host_is_locked_if_the_first_one_fails(locked: LockedHosts) -> None:
    run = locked.run()
    prepared(run)
    locked.failing.add("lock")
    assert taken(run) == ["could not take the deploy lock: ", "", "", ""]
    assert not any(locked.asked[name, "take"] for name in NAMES[1:])


def test_hosts_can_be_locked_before_the_first_one_without_deadlock(locked: LockedHosts) -> None:
    run = locked.run()
    prepared(run)
    with gevent.Timeout(20):
        for name in reversed(NAMES):
            with ctx_host.use(run.inventory.get_host(name)):
                assert take(run, name) == ""
    release(run)
