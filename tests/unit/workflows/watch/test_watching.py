"""The watch names a crash as the cause, even if it sees the crash's errors first."""

from dataclasses import dataclass
from time import time
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from roles.agent.machine.network import ProbeResponse
from roles.agent.queries.look_at_slot import SlotSnapshot
from session_cluster.rollout.watch import watching
from session_cluster.rollout.watch.repeating import Finding
from session_cluster.rollout.watch.witness import Watched
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.run.record import RunRecord
from tests.unit.doubles.access_logs import requests

SERVER = Mock(url_address="192.0.2.11")
SERVER.name = "app1"
LB = Mock()
NEW, OLD = Watched(SERVER, "green", 18080), Watched(SERVER, "blue", 8080)


@dataclass
class FailingRelease:
    """Its process is alive at each look, until the watch has seen the symptom."""

    symptom: str
    crashes: bool
    suspicions: int = 0
    earlier_crashes: int = 0

    def look(self, run, instance):
        # A failed journey counts only the second time.
        is_seen = self.suspicions >= {"errors": 1, "journey": 2}[self.symptom]
        return SlotSnapshot(0 if self.crashes and is_seen else 4711)

    def read(self, back, since, until):
        if back or self.symptom != "errors":
            return []
        return [requests(9, 502, client=each, time=time(), to=NEW.address) for each in "abc"]

    def visits(self, run):
        return SimpleNamespace(find_journey_error=lambda: "refused" * (self.symptom == "journey"))

    def outage(self):
        self.suspicions += 1

    def repeat(self, request):
        self.suspicions += 1
        return Finding(ProbeResponse(502))


@pytest.mark.parametrize("crashes", [True, False])
@pytest.mark.parametrize(
    ("symptom", "fault"), [("errors", "GET / gets 502"), ("journey", "the journey fails")]
)
def test_crash_between_two_looks_is_named(monkeypatch, symptom, fault, crashes):
    release = FailingRelease(symptom, crashes)
    monkeypatch.setattr(watching, "look_at", release.look)
    monkeypatch.setattr(watching, "SlotWitness", lambda *_: release)
    monkeypatch.setattr(Watched, "visits", release.visits)
    monkeypatch.setattr(watching, "AccessLog", lambda _, lb, end: Mock(lb=lb, read=release.read))
    monkeypatch.setattr(watching, "WATCH_POLL_SECONDS", 0)
    run = Mock(first_facts={LB: HostFacts()}, cluster=Mock(lb=[LB]), lease=Mock(lost_on=None))
    run.record = RunRecord()
    run.settings.removed_pages = []

    verdict = watching.Watch(run, [NEW], [OLD]).verdict(0)

    assert verdict.fault.startswith("app1 (green) has crashed" if crashes else fault)
    assert run.record.has_crashed == crashes
