"""Test the benchmarks with many hosts; their labs and commands are replaced."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager, nullcontext
from io import StringIO
from types import SimpleNamespace
from typing import Any

import pytest
from rich.console import Console

from bench import __main__, growth, many_servers
from bench.measure import Measured, MeasurementError
from bench.site import Kit
from lab.phases import Phases
from lab.topology import Topology
from roles.engine.errors import RefusedError


@pytest.fixture
def phases() -> Phases:
    return Phases(Console(file=StringIO()))


def test_each_size_is_compared_with_four_hosts(
    monkeypatch: pytest.MonkeyPatch, phases: Phases
) -> None:
    def light_kit(name: str, counts: Mapping[str, int]) -> Kit:
        return Kit(Topology(name, "bookworm", counts, light=True))

    def measured(kit: Kit, *arguments: str) -> Measured:
        hosts = len(kit.topology.hosts)
        output = "--> Nothing was changed; it took 1 s."
        return Measured(output, seconds=hosts / 10, peak_mb=100 + hosts)

    monkeypatch.setattr(growth, "light_kit", light_kit)
    monkeypatch.setattr(growth, "removed_afterwards", nullcontext)
    monkeypatch.setattr(Kit, "pyinfra", measured)
    figures = growth.growth_figures(phases)
    *sizes, memory, status = figures
    assert [(figure.value, figure.floor) for figure in sizes] == [(1.2, 0.4), (2.5, 0.4), (5, 0.4)]
    assert [figure.met for figure in sizes] == [True, False, False]
    assert (memory.value, memory.met) == (150, True)
    assert (status.value, status.met) == (5, True)


def release_on_many(
    monkeypatch: pytest.MonkeyPatch, phases: Phases, clean: bool
) -> tuple[list[str], list[Any]]:
    """Return the settings of each release, and the figures; all servers take 1.5 times as long."""
    settings = []

    class Site:
        target = None

        def roll_seconds(self, *arguments: str) -> float:
            settings.append(" ".join(arguments))
            return 2 if "without" in arguments[-1] else 3

    @contextmanager
    def light_site(name: str, counts: Mapping[str, int]) -> Iterator[Site]:
        yield Site()

    totals = SimpleNamespace(clean=clean)
    traffic = SimpleNamespace(totals=totals)
    monkeypatch.setattr(many_servers, "light_site", light_site)
    monkeypatch.setattr(many_servers, "Traffic", lambda _: nullcontext(traffic))
    return settings, many_servers.many_servers_figures(phases)


def test_release_on_many_servers_is_compared_with_one(
    monkeypatch: pytest.MonkeyPatch, phases: Phases
) -> None:
    settings, (figure,) = release_on_many(monkeypatch, phases, clean=True)
    assert (figure.value, figure.floor, figure.met) == (3, 2, True)
    assert len(set(settings)) == len(settings) == 2 * many_servers.ROUNDS, (
        "each release must be a new one"
    )


def test_release_that_visitors_notice_is_an_error(
    monkeypatch: pytest.MonkeyPatch, phases: Phases
) -> None:
    with pytest.raises(MeasurementError, match="Visitors noticed the release"):
        release_on_many(monkeypatch, phases, clean=False)


def test_unknown_benchmark_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sys.argv", ["bench", "growth", "groth"])
    with pytest.raises(RefusedError, match=r"parts: groth\. Choose from site, requests"):
        __main__._selected_parts()
