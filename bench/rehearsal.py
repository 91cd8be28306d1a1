"""Measures what the rehearsal adds to a release, on a site with many sessions."""

import re
from functools import partial
from uuid import uuid4

from bench.figures import Figure, Round
from bench.floors import wait_for_archives
from bench.measure import MeasurementError
from bench.pictures import upload_picture
from bench.repeating import alternating_each, repeat
from bench.site import Site, bare_site
from lab.lab import Lab
from lab.phases import Phases
from lab.story import ask_redis
from lab.traffic import Traffic
from session_cluster.shared.visits.sessions import session_keys

ROUNDS = 3
# How many sessions have a picture of each size.
SESSIONS = {1000: 9000, 100_000: 900, 1_000_000: 90, 5_000_000: 10}
# Much faster than that many uploads. Only one of the keys exists.
MULTIPLY = (
    "for _, key in ipairs(KEYS) do for n = 2, ARGV[1] do"
    ' redis.call("COPY", key, key:sub(1, -13) .. ("%012d"):format(n)) end end'
)
FLOOR = "a release without a rehearsal"


def rehearsal_figures(phases: Phases) -> list[Figure]:
    """Measure on four hosts, with visitors."""
    with bare_site("session-bench-rehearsal") as site:
        lab = Lab(site.topology)
        with phases.phase("Deploy, and fill Redis with sessions"):
            site.deploy()
            _fill(site, lab)
        ask_redis(lab, "CONFIG SET latency-tracking-info-percentiles 100")
        before = _memory_mb(lab, "used_memory")
        release = partial(_release, site, lab)
        both = alternating_each(partial(release, True), partial(release, False))
        rounds = repeat(phases, "Release with and without a rehearsal", ROUNDS, both)
        memory = Round(_memory_mb(lab, "used_memory_peak"), before)
    seconds, longest = zip(*rounds, strict=True)
    return [
        Figure("Release with a rehearsal", "s", FLOOR, seconds),
        Figure("Redis's longest command", "ms", FLOOR, longest),
        Figure("Redis's peak memory", "MB", "before the releases", [memory]),
    ]


def _fill(site: Site, lab: Lab) -> None:
    for size, count in SESSIONS.items():
        keys = session_keys(site.target.cluster.settings, upload_picture(lab.url, size))
        ask_redis(lab, f"EVAL '{MULTIPLY}' {len(keys)} {' '.join(keys)} {count}")
    found, expected = int(ask_redis(lab, "DBSIZE").split()[-1]), sum(SESSIONS.values())
    if found < expected:
        raise MeasurementError(f"Redis has {found} keys, but should have {expected} sessions.")


def _release(site: Site, lab: Lab, rehearses: bool) -> tuple[float, float]:
    """Return the seconds of a release, and the milliseconds of Redis's longest command."""
    settings = [] if rehearses else ["--data=rehearsal_sessions=0"]
    wait_for_archives(site)
    with Traffic(site.target) as traffic:
        ask_redis(lab, "CONFIG RESETSTAT")
        measured, _ = site.deploy(f"--data=release_label=r{uuid4().hex[:6]}", *settings)
    if not traffic.totals.clean:
        raise MeasurementError(f"Visitors noticed the release:\n{traffic.totals}")
    if rehearses and "Rehearsal: " not in measured.output:
        raise MeasurementError(f"The release had no rehearsal:\n{measured.output}")
    microseconds = re.findall(r"p100=([\d.]+)", ask_redis(lab, "INFO latencystats"))
    return measured.seconds, max(map(float, microseconds)) / 1000


def _memory_mb(lab: Lab, field: str) -> float:
    return int(re.findall(rf"\b{field}:(\d+)", ask_redis(lab, "INFO memory"))[0]) / 1e6
