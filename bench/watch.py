"""Measures whether the size of the access log slows down a release with its watch."""

from functools import partial
from uuid import uuid4

from bench import floors
from bench.figures import Aim, Figure
from bench.measure import measure_together
from bench.repeating import alternating, repeat
from bench.site import Site, light_site
from lab.phases import Phases

ROUNDS = 3
# Repeats the last line of the log.
FILL = (
    "line=$(tail -n 1 {log});"
    ' yes "$line" | head -n $((1024 * 1024 * 1024 / ${{#line}})) >{log}.large'
)


def _on_lb(site: Site, script: str) -> None:
    log = site.target.paths.access_log
    measure_together([floors.as_root(site, site.target.cluster.lb[0], script.format(log=log))])


def _release(site: Site, is_large: bool) -> float:
    """Watch for a second only, so that reading the log isn't hidden by waiting."""
    _on_lb(site, "rm -f {log}; " + ("ln {log}.large {log}" if is_large else "touch {log}"))
    return site.deploy("--data=watch_seconds=1", f"--data=release_label=r{uuid4().hex[:6]}")[
        0
    ].seconds


def watch_figures(phases: Phases) -> list[Figure]:
    with light_site("session-bench-watch", {"lb": 1, "app": 2, "redis": 1}) as site:
        with phases.phase("Fill the log"):
            _on_lb(site, f"curl -s http://127.0.0.1/note; {FILL}")
        both = alternating(partial(_release, site, True), partial(_release, site, False))
        rounds = repeat(phases, "Release", ROUNDS, both)
    return [Figure("Watched release, log of 1 GB", "s", "an empty log", rounds, Aim(1.2, "ratio"))]
