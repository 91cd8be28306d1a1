"""A run's lock while hosts respond, stop responding or report that it is lost."""

import json
from collections import Counter
from collections.abc import Iterator, Mapping

import gevent
import pytest
from gevent.event import Event
from pyinfra.api.host import Host

from roles.agent.limits import LEASE_SECONDS
from roles.engine.declared_script import Script
from roles.engine.scripts import ScriptResult
from roles.engine.steps import held_locks, lock
from roles.engine.steps.held_locks import HeldLocks
from roles.engine.steps.lock import LOST, Lease
from roles.engine.steps.run import LockedRun
from tests.unit.doubles.locking_runs import wait_until

RESPONSIVE = ("192.0.2.1", "app2", "redis1")
UNRESPONSIVE = "app1"


class Holder:
    """A run that holds the lock of every host; afterwards one host stops responding."""

    def __init__(self, run: LockedRun, patch: pytest.MonkeyPatch) -> None:
        self.run, self.requests = run, Counter[tuple[str, str]]()
        self.answer, self.last = ScriptResult(True, []), {}
        patch.setattr(held_locks, "RENEW_SECONDS", 0.01)
        patch.setattr(held_locks, "run_script", self._run_script)
        self.held = HeldLocks(run)
        for member in run.members:
            self.held.take(member, abandoned="")

    def _run_script(
        self, host: Host, script: Script, variables: Mapping[str, str], timeout: int
    ) -> ScriptResult:
        action = variables["action"]
        self.requests[host.name, action] += 1
        self.last[action] = variables
        if host.name == UNRESPONSIVE and action != "take":
            Event().wait()
        return self.answer

    def count(self, action: str) -> list[int]:
        """Return how many requests for an action each responsive host got."""
        return [self.requests[name, action] for name in RESPONSIVE]


@pytest.fixture
def holder(run: LockedRun, monkeypatch: pytest.MonkeyPatch) -> Iterator[Holder]:
    holder = Holder(run, monkeypatch)
    yield holder
    monkeypatch.setattr(held_locks, "SCRIPT_TIMEOUT", 0)
    holder.held.release(run.inventory.state)


def test_unresponsive_host_does_not_delay_renewals_on_the_others(holder: Holder) -> None:
    wait_until(lambda: min(holder.count("renew")) >= 3)
    assert holder.requests[UNRESPONSIVE, "renew"] == 1
    assert holder.run.lease.lost_on is None


def test_lock_is_lost_if_a_host_is_unresponsive_for_too_long(
    holder: Holder, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lock, "LEASE_SECONDS", 0.5)
    wait_until(lambda: holder.run.lease.lost_on)
    assert holder.run.lease.lost_on == UNRESPONSIVE


def test_lock_is_lost_if_a_host_reports_it_as_lost(holder: Holder) -> None:
    holder.answer = ScriptResult(False, [LOST])
    wait_until(lambda: holder.run.lease.lost_on)
    assert holder.run.lease.lost_on in RESPONSIVE


def test_lock_is_kept_if_connections_fail_for_a_moment(holder: Holder) -> None:
    holder.answer = ScriptResult(False, ["the connection was lost"])
    wait_until(lambda: min(holder.count("renew")) >= 3)
    assert holder.run.lease.lost_on is None


def test_release_gives_up_on_an_unresponsive_host_after_a_timeout(
    holder: Holder, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(held_locks, "SCRIPT_TIMEOUT", 0.1)
    with gevent.Timeout(20):
        holder.held.release(holder.run.inventory.state, "app1: start")
    assert holder.count("release") == [1, 1, 1] and holder.requests[UNRESPONSIVE, "release"] == 1


def test_interrupted_run_releases_its_locks_and_keeps_the_markers(holder):
    ends = []
    holder.run.at_end.append(ends.append)
    giving_up = gevent.spawn(holder.held.give_up)
    wait_until(lambda: holder.count("release") == [1, 1, 1])
    giving_up.kill()
    release = holder.last["release"]
    assert json.loads(release["entry"])["outcome"] == "failed: interrupted"
    assert release["ended"] == "" and [each.is_interrupted for each in ends] == [True]


def test_expired_lease_is_valid_again_after_a_renewal(monkeypatch: pytest.MonkeyPatch) -> None:
    now = 1000.0
    monkeypatch.setattr("roles.engine.steps.lock.time.monotonic", lambda: now)
    lease = Lease()
    lease.renew("app1")
    now += LEASE_SECONDS
    assert lease.lost_on == "app1"
    lease.renew("app1")
    assert lease.lost_on is None
