"""Whole runs find the lock in the facts, and wait for it before they decide or print anything."""

import os
import time
from unittest.mock import Mock

import gevent
import pytest

from roles.agent.limits import LEASE_SECONDS
from roles.engine.steps import waiting
from roles.engine.steps.lock import new_lock
from tests.phrases import LOCK_IS_HELD
from tests.unit.doubles.answering_hosts import LockedSite
from tests.unit.doubles.locking_runs import OTHER, WAITS, WELL, prepared, release, taken, wait_until
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.doubles.scripted_hosts import NAMES
from tests.unit.roles.engine.test_due_steps import Site


def test_run_waits_until_every_host_is_free_and_reads_their_facts_again(
    locked: LockedSite, caplog: pytest.LogCaptureFixture
) -> None:
    run = locked.run(lock_wait=20)
    locked.hold(run, OTHER, "app1", "app2")
    preparing = gevent.spawn(prepared, run)
    wait_until(lambda: locked.asked["app1", "lock_holder"] >= 3)
    locked.free(run, "app1")
    queries = locked.asked["app2", "lock_holder"]
    wait_until(lambda: locked.asked["app2", "lock_holder"] >= queries + 3)
    assert not preparing.ready()
    assert [locked.asked[name, "facts"] for name in NAMES] == [1, 1, 1, 1]
    locked.free(run, "app2")
    assert preparing.get(timeout=20) == WELL
    assert [locked.asked[name, "facts"] for name in NAMES] == [2, 2, 2, 2]
    assert not locked.asked[NAMES[0], "lock_holder"] and not locked.asked["redis1", "lock_holder"]
    messages = [record.getMessage() for record in caplog.records]
    assert [line for line in messages if line.startswith(WAITS)] == [
        f"{WAITS}{OTHER.sentence()}, for 20 s at most."
    ]


def test_lock_wait_limits_the_time_for_several_holders_together(
    locked: LockedSite, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    clock = Mock(return_value=0)
    monkeypatch.setattr(waiting, "time", Mock(monotonic=clock))
    run, next_holder = locked.run(lock_wait=3), new_lock("rollback of site to what ran before")
    locked.hold(run, OTHER, *NAMES)
    preparing = gevent.spawn(prepared, run)
    wait_until(lambda: WAITS in caplog.text)
    clock.return_value = 2
    locked.hold(run, next_holder, *NAMES)
    wait_until(lambda: f"{WAITS}{next_holder.sentence()}, for 1 s at most." in caplog.text)
    assert not preparing.ready()
    clock.return_value = 3
    held = f"{LOCK_IS_HELD} ({next_holder.sentence()})"
    for name, refusal in zip(NAMES, preparing.get(timeout=20), strict=True):
        assert refusal.startswith(f"{name}: {held}")
        assert "waited 3 s" in refusal


def test_run_is_refused_at_once_without_lock_wait(
    locked: LockedSite, caplog: pytest.LogCaptureFixture
) -> None:
    run = locked.run()
    locked.hold(run, OTHER, *NAMES)
    assert all(LOCK_IS_HELD in refusal and "waited" not in refusal for refusal in prepared(run))
    assert WAITS not in caplog.text
    assert set(locked.asked) == {(name, "facts") for name in NAMES}


def test_run_does_not_wait_if_the_lock_is_free(locked: LockedSite) -> None:
    assert prepared(locked.run(lock_wait=20)) == WELL
    assert dict(locked.asked) == dict.fromkeys([(name, "facts") for name in NAMES], 1)


def test_run_stops_waiting_once_the_holders_lock_has_expired(
    locked: LockedSite, caplog: pytest.LogCaptureFixture
) -> None:
    run = locked.run(lock_wait=20)
    locked.hold(run, OTHER, *NAMES)
    preparing = gevent.spawn(prepared, run)
    wait_until(lambda: WAITS in caplog.text)
    expired = time.time() - LEASE_SECONDS
    for name in NAMES:
        os.utime(locked.lock_file(run, name), (expired, expired))
    assert preparing.get(timeout=20) == WELL
    assert run.lock.abandoned == dict.fromkeys(NAMES, OTHER.id)


def test_host_that_stops_responding_during_the_wait_is_reported(
    locked: LockedSite, caplog: pytest.LogCaptureFixture
) -> None:
    run = locked.run(lock_wait=20)
    locked.hold(run, OTHER, "app1")
    preparing = gevent.spawn(prepared, run)
    wait_until(lambda: WAITS in caplog.text)
    locked.failing |= {"lock_holder", "facts"}
    assert all("could not be read" in refusal for refusal in preparing.get(timeout=20))


@pytest.mark.parametrize("release_id", ["", "0ld"])
def test_rollback_reads_no_facts_while_it_takes_the_lock(
    locked: LockedSite, release_id: str
) -> None:
    run = locked.run("rollback", release=release_id)
    prepared(run)
    locked.asked.clear()
    assert taken(run) == WELL
    assert not any(locked.asked[name, "facts"] for name in NAMES)
    purpose = run.lock.held.lock.what
    assert purpose == f"rollback of image-studio to {release_id or 'what ran before'}"
    release(run)


def test_hosts_are_locked_to_clean_up_after_an_interrupted_run(locked: LockedSite) -> None:
    site = Site(locked)
    for remains in ("moved yes", f"lock_age 600\nlock {OTHER.text()}"):
        locked.asked.clear()
        locked.all_facts = {NAMES[-1]: [*FRESH_HOST.splitlines(), *remains.splitlines()]}
        run = locked.run()
        site.prepare(run)
        site.execute(run)
        assert [locked.asked[name, "release"] for name in NAMES] == [1, 1, 1, 1]
