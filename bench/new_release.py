"""Measures rolling out a release, and starting one server."""

from functools import partial
from itertools import count

from bench.figures import Aim, Figure, Round
from bench.floors import RESTARTS, restart_seconds, restarts_seconds, wait_for_archives
from bench.measure import MeasurementError
from bench.plain_start import plain_start
from bench.repeating import alternating, repeat
from bench.site import Site, bare_site
from lab.phases import Phases
from lab.traffic import Traffic

LAB = "session-bench-release"
ROLLS = 3
STARTS = 5


def release_figures(phases: Phases) -> list[Figure]:
    """Measure on four hosts."""
    with bare_site(LAB) as site:
        with phases.phase("Deploy"):
            site.deploy()
        return [
            _roll_figure(site, phases),
            _whole_figure(site, phases),
            _start_figure(site, phases),
        ]


def _roll_figure(site: Site, phases: Phases) -> Figure:
    releases = count()

    def measure() -> Round:
        # Another label makes the same JAR a new release.
        label = f"release_label=bench{next(releases)}"
        wait_for_archives(site)
        seconds = site.roll_seconds("--data", label)
        wait_for_archives(site)
        return Round(seconds, restarts_seconds(site))

    rounds = repeat(phases, "Roll a new release, and restart", ROLLS, measure)
    return Figure(
        "New release, until all visitors have it", "s", RESTARTS, rounds, Aim(0.8, "ratio")
    )


def _whole_figure(site: Site, phases: Phases) -> Figure:
    releases = count()

    def deploy(*settings: str) -> float:
        label = ("--data", f"release_label=whole{next(releases)}")
        wait_for_archives(site)
        with Traffic(site.target) as traffic:
            measured, _ = site.deploy(*label, *settings)
        if not traffic.totals.clean:
            raise MeasurementError(f"Visitors noticed the release:\n{traffic.totals}")
        return measured.seconds

    def measure() -> Round:
        return Round(value=deploy(), floor=deploy("--data", "restarts=in_place"))

    rounds = repeat(phases, "Release blue-green, and in place, with visitors", ROLLS, measure)
    return Figure("Whole release, with visitors", "s", "restarts in place", rounds)


def _start_figure(site: Site, phases: Phases) -> Figure:
    server = site.target.cluster.app[0]
    with plain_start(site, server) as start_jar:
        measure = alternating(partial(restart_seconds, site, server), start_jar)
        rounds = repeat(phases, "Start from the release, and from the JAR", STARTS, measure)
    return Figure("Start of a release", "s", "java -jar, as built", rounds, Aim(0.7, "ratio"))
