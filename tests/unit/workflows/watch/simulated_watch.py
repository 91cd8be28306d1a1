"""Runs the real watch on simulated sites. The tests take a sample.

For the figures of the manual, run `python -m tests.unit.workflows.watch.simulated_watch`.
"""

from bisect import bisect_left
from contextlib import ExitStack
from datetime import UTC, datetime
from statistics import median
from types import SimpleNamespace
from typing import NamedTuple
from unittest.mock import Mock, patch

from roles.agent.access_log.requests import ABANDONED, CUT_OFF, ID, LoggedRequest
from roles.agent.machine.network import NO_RESPONSE, ProbeResponse
from roles.agent.queries import read_log
from roles.agent.queries.look_at_slot import SlotSnapshot
from roles.engine.member import Member
from roles.lb.access_log import requests_in
from session_cluster.rollout.watch import repeating, watching, witness
from session_cluster.rollout.watch.witness import Watched
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.reports.outages import outage_in
from session_cluster.shared.run.record import RunRecord
from tests.unit.workflows.watch.simulated_sites import (
    CUT,
    FAULTS,
    FAULTY_PAGES,
    HANGS,
    HARMLESS,
    READ_TIMEOUT,
    Request,
    Site,
    redis_hangs,
)
from tests.unit.workflows.watch.simulated_time import SimulatedTime

CUTOVER, WATCH_SECONDS, PROBE_TIMEOUT = 1_800_000_000, 60, 10
SERVER = Member("app1", "192.0.2.11")
NEW, OLD = Watched(SERVER, "green", 18080), Watched(SERVER, "blue", 8080)
PASSES, FAILS, ROLLS_BACK = "passes", "fails", "rolls back"


class Outcome(NamedTuple):
    result: str
    seconds: float
    reason: str = ""


class Hosts:
    """The load balancer's log and both JVMs of a site, as the watch reaches them."""

    lb = SERVER

    def __init__(self, site):
        self.site, self.clock = site, SimulatedTime(CUTOVER)
        self.log = sorted(map(self._logged, site.requests), key=lambda each: each[0])
        self._ends = [end for end, _ in self.log]
        self._cutover = self._position = bisect_left(self._ends, CUTOVER)

    def _logged(self, request):
        is_new = request.time >= 0
        status, seconds, _ = self.site.respond(request, is_new)
        if status == HANGS:
            status, seconds = 504, READ_TIMEOUT
        if seconds > request.patience:
            status, seconds = ABANDONED, request.patience
        end = CUTOVER + request.time + seconds
        return end, LoggedRequest(
            time=datetime.fromtimestamp(int(end), UTC),
            client=request.client,
            method=request.method,
            path=request.path,
            group=ID.sub(b"*", request.path.encode()).decode(),
            status=CUT_OFF if status == CUT else status,
            seconds=seconds,
            wait_seconds=seconds,
            upstream=(NEW if is_new or self.site.is_in_place else OLD).address,
            was_retried=False,
        )

    def groups(self, first, last):
        groups = read_log.aggregate(request for _, request in self.log[first:last])
        return requests_in(read_log.LogPart(groups, "", self.clock.now), self.clock.now)

    def read(self, back, since, until):
        if back:
            return self.groups(0, self._cutover)
        first, self._position = self._position, bisect_left(self._ends, self.clock.now)
        return self.groups(first, self._position)

    def open_requests(self, ports):
        waits = (self.clock.now - end + each.seconds for end, each in self.log[self._position :])
        return SimpleNamespace(waits=[wait for wait in waits if wait > 0])

    def _has_outage(self):
        return self.site.outage[0] <= self.clock.now - CUTOVER < self.site.outage[1]

    def look_at(self, run, instance, is_thorough=False):
        return SlotSnapshot(4711, 0, 503 if self._has_outage() else 200)

    def _journey(self, attempts):
        for _ in range(attempts):
            if not self._has_outage():
                return None
            self.clock.sleep(2.5)
        return "500"

    def _answer(self, instance, path):
        request = Request(self.clock.now - CUTOVER, "the kit", "GET", path)
        status, seconds, location = self.site.respond(request, instance == NEW)
        is_late = status == HANGS or seconds > PROBE_TIMEOUT
        self.clock.sleep(PROBE_TIMEOUT if is_late else seconds)
        status = CUT_OFF if status == CUT else status
        return ProbeResponse(NO_RESPONSE) if is_late else ProbeResponse(status, location)

    def visits(self, instance):
        return SimpleNamespace(
            find_journey_error=lambda: self._journey(attempts=4),
            find_journey_error_once=lambda: self._journey(attempts=1),
            answer=lambda path: self._answer(instance, path),
        )

    def _watch(self):
        run = SimpleNamespace(
            first_facts={SERVER: HostFacts()},
            cluster=SimpleNamespace(lb=[SERVER]),
            lease=SimpleNamespace(lost_on=None),
            record=RunRecord(),
            settings=SimpleNamespace(removed_pages=[], read_timeout=READ_TIMEOUT),
        )
        previous = [] if self.site.is_in_place else [OLD]
        verdict = watching.Watch(run, [NEW], previous).verdict(WATCH_SECONDS)
        seconds = self.clock.now - CUTOVER
        if verdict:
            return Outcome(FAILS if verdict.stays else ROLLS_BACK, seconds, verdict.fault)
        during = self.groups(self._cutover, self._position)
        outage = outage_in(during, self.groups(0, self._cutover))
        return Outcome(FAILS if outage else PASSES, seconds, " ".join(outage))

    def watch(self):
        clock = self.clock
        replaced = {
            watching: {"gevent": clock, "time": clock, "monotonic": clock, "logger": Mock()}
            | {"AccessLog": lambda *_: self, "look_at": self.look_at},
            repeating: {"gevent": clock},
            witness: {"look_at": self.look_at},
            Watched: {"visits": lambda instance, run: self.visits(instance)},
        }
        with ExitStack() as stack:
            for owner, names in replaced.items():
                stack.enter_context(patch.multiple(owner, **names))
            return clock.run(self._watch)


def outcome(event, seed):
    site = Site(seed)
    event(site)
    return Hosts(site).watch()


def outcomes(event, seeds):
    return [outcome(event, seed) for seed in seeds]


def _print(name, event, seeds):
    found = outcomes(event, seeds)
    rolled_back = [each.seconds for each in found if each.result == ROLLS_BACK]
    failed = sum(each.result == FAILS for each in found)
    after = f", after {median(rolled_back):.0f} s in the median" if rolled_back else ""
    print(f"{name}: of {len(found)}, {failed} failed and {len(rolled_back)} rolled back{after}")


def print_figures(seeds):
    for name, event in HARMLESS.items():
        _print(name, event, seeds)
    _print("Redis hangs for 8 s", redis_hangs, seeds)
    for page in FAULTY_PAGES:
        for name, fault in FAULTS.items():
            _print(f"{page} {name}", fault.on(page), seeds)
    _print("rare page 500", FAULTS["500"].on("rare page"), seeds)


if __name__ == "__main__":
    print_figures(range(1000, 1050))
