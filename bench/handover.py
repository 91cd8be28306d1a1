"""Measures the handover of sessions on one app server."""

import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from http.client import HTTPConnection
from itertools import pairwise
from uuid import uuid4

from bench.figures import Aim, Figure, Round
from bench.measure import MeasurementError
from bench.repeating import repeat
from bench.site import Kit, bare_kit
from lab.counting import counter_data, counting
from lab.lab import Lab
from lab.phases import Phases

ROUNDS, VISITORS, CONNECTIONS = 3, 40, 4
MANY, SESSION_BYTES = 10_000, 10 * 1024
# With room for ten times as many sessions.
OPTIONS = "app_java_opts=-XX:TieredStopAtLevel=1 -Xmx2g"
START = "the JVM's start"


def _data() -> list[str]:
    return [f"--data={each}" for each in (*counter_data("4"), OPTIONS)]


def _release(kit: Kit, sessions: int) -> Round:
    """Return the seconds of the handover with the old slot's stop, and those of the start."""
    lines = kit.timed_lines(*_data(), f"--data=release_label=r{uuid4().hex[:6]}")
    ends = [(moment, line) for moment, line in lines if "sessions kept: " in line]
    moved = re.search(r"kept: (\d+), lost: 0", ends[0][1]) if ends else None
    if not moved or int(moved[1]) < sessions:
        raise MeasurementError(f"Expected {sessions} sessions to move, but found: {ends}")
    steps = [(moment, line.strip()) for moment, line in lines if line.strip().startswith("- ")]
    seconds = {a.partition(":")[0]: end - began for (began, a), (end, _) in pairwise(steps + ends)}
    return Round(seconds["- Hand the sessions over"] + seconds["- Stop"], seconds["- Start"])


def _longest_wait(kit: Kit, address: str) -> Round:
    with counting(address, VISITORS) as visitors:
        start = _release(kit, VISITORS).floor
    if visitors.failures or visitors.lost_sessions or visitors.lost_updates:
        raise MeasurementError(f"The release was noticed: {visitors}")
    return Round(max(visitors.waits), start)


def add_sessions(address: str, count: int) -> None:
    def add(share: int) -> None:
        # A connection for each session would use up this machine's ports.
        with closing(HTTPConnection(address, timeout=60)) as connection:
            for _ in range(share):
                connection.request("GET", f"/ballast?bytes={SESSION_BYTES}")
                response = connection.getresponse()
                response.read()
                if response.status != 200:
                    raise MeasurementError(f"A new session got status {response.status}.")

    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(add, [count // CONNECTIONS] * CONNECTIONS))


def handover_figures(phases: Phases) -> list[Figure]:
    with bare_kit("session-bench-handover", {"lb": 1, "app": 1}) as kit:
        address = Lab(kit.topology).address("lb1")
        with phases.phase("Deploy"):
            kit.deploy(*_data())
        waits = repeat(phases, "Release", ROUNDS, partial(_longest_wait, kit, address))
        moves = []
        for total, added in ((MANY, MANY), (10 * MANY, 9 * MANY)):
            with phases.phase(f"Add {added:,} sessions"):
                add_sessions(address, added)
            moves.append(repeat(phases, "Release", ROUNDS, partial(_release, kit, total)))
    growth = [Round(more.value, few.value) for few, more in zip(*moves, strict=True)]
    return [
        Figure("Longest wait during a release", "s", START, waits, Aim(0.1)),
        Figure(f"Handover of {MANY:,} sessions", "s", START, moves[0], Aim(1)),
        Figure("The same with ten times as many", "s", f"{MANY:,}", growth, Aim(12)),
    ]
