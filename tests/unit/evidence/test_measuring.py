"""Test the order of deploys and events; the lab, its visitors and pyinfra are replaced."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from io import StringIO
from types import SimpleNamespace
from typing import Any

import pytest
from rich.console import Console

from bench.site import Site
from evidence import measuring
from evidence.visit import Event, Phase
from lab.phases import Phases
from lab.topology import Topology
from roles.engine.member import InventoryHost
from session_cluster.verify.target import Target
from tests.unit.doubles.example_findings import SECONDS, visit
from tests.unit.doubles.examples import cluster

SOURCES = ["10.77.101.1", "10.77.102.1"]
TURN = (
    "    - Start: app1 (blue)",
    "    - Record as healthy: app1 (blue)",
)


class FakeTraffic:
    """Replaces Traffic; its clock advances by a second each time it is read."""

    def __init__(self, target: Target) -> None:
        self.entries = visit("clustered", Event.NETWORKS).entries
        self.totals = SimpleNamespace(seconds=SECONDS)
        self.sources = target.hosts["lb1"].data["visitor_addresses"]
        self._elapsed = 0
        STARTED.append(self)

    def __enter__(self) -> "FakeTraffic":
        return self

    def __exit__(self, *error: object) -> None:
        pass

    def last(self, seconds: float) -> None:
        pass

    @property
    def elapsed(self) -> int:
        self._elapsed += 1
        return self._elapsed


STARTED: list[FakeTraffic] = []


@pytest.fixture
def deploy_commands(monkeypatch: pytest.MonkeyPatch) -> list[Sequence[str]]:
    """Replace the lab, and return the list of deploy commands that were run."""
    commands: list[Sequence[str]] = []

    @contextmanager
    def bare_site(name: str) -> Iterator[Site]:
        lb = InventoryHost("lb1", ("lb",), {"visitor_addresses": SOURCES})
        app = InventoryHost("app1", ("app",), {})
        target = Target(cluster(), {"lb1": lb, "app1": app}, {})
        yield Site(Topology(name, "bookworm", {"lb": 1, "app": 2, "redis": 1}), target=target)

    def run(
        self: Phases,
        title: str,
        command: Sequence[str],
        environment: Mapping[str, str],
        on_line: Any,
    ) -> str:
        commands.append(command)
        for line in TURN:
            on_line(line)
        return ""

    monkeypatch.setattr(measuring, "bare_site", bare_site)
    monkeypatch.setattr(measuring, "Traffic", FakeTraffic)
    monkeypatch.setattr(measuring, "measure_sizes", lambda site, profile: [])
    monkeypatch.setattr(measuring, "ready_again_seconds", lambda site, server, command: 7.0)
    monkeypatch.setattr(measuring, "describe", lambda target: {})
    monkeypatch.setattr(Phases, "run", run)
    STARTED.clear()
    return commands


def test_profiles_are_measured_with_their_events_in_order(
    deploy_commands: list[Sequence[str]],
) -> None:
    findings = measuring.measure(Phases(Console(file=StringIO())))
    assert [(visit.profile, visit.event) for visit in findings.visits] == [
        *(("local", Event.NETWORKS), ("local", Event.OFFICE)),
        *(("sticky", Event.NETWORKS), ("sticky", Event.OFFICE)),
        *(("sticky", Event.RELEASE), ("sticky", Event.KILL)),
        ("clustered", Event.SWAP),
        *(("clustered", Event.NETWORKS), ("clustered", Event.OFFICE)),
        *(("clustered", Event.RELEASE), ("clustered", Event.KILL)),
        ("sticky", Event.SWAP),
    ]
    assert findings.visits[4].phases == (Phase("app1", 1, 2),)
    assert [traffic.sources for traffic in STARTED[:2]] == [SOURCES, SOURCES[:1]]


def test_release_label_changes_only_for_release_events(
    deploy_commands: list[Sequence[str]],
) -> None:
    measuring.measure(Phases(Console(file=StringIO())))
    labels = [command[-1].rpartition("-")[2] for command in deploy_commands]
    assert labels == ["1", "1", "2", "2", "2", "3", "3"]


def test_only_runs_without_traffic_may_end_sessions(
    deploy_commands: list[Sequence[str]],
) -> None:
    measuring.measure(Phases(Console(file=StringIO())))
    local, sticky, release, settle, swap, *later = deploy_commands
    assert "drain.py" in settle
    assert all("allow_session_loss=true" in command for command in (local, sticky, settle))
    assert all("allow_session_loss=false" in command for command in (release, swap, *later))
