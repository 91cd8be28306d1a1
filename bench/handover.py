"""Measures the handover of sessions on one app server."""

import re
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from http.client import HTTPConnection
from itertools import pairwise
from typing import NamedTuple
from uuid import uuid4

from bench.figures import Aim, Figure, Round
from bench.measure import MeasurementError
from bench.repeating import repeat
from bench.site import Kit, bare_kit
from lab.counting import counter_data, counting
from lab.lab import Lab
from lab.phases import Phases

ROUNDS, VISITORS, CONNECTIONS = 3, 40, 4
SESSIONS, SESSION_BYTES = 10_000, 10 * 1024
OPTIONS = "app_java_opts=-XX:TieredStopAtLevel=1 -Xmx2g"
DATA = [f"--data={each}" for each in (*counter_data("4"), OPTIONS)]
START = "the JVM's start"


class Times(NamedTuple):
    """The seconds of one release or swap."""

    start: float
    move: float
    longest_wait: float


def figures_of(occasion: str, rounds: Sequence[Times], longest_wait: Aim) -> list[Figure]:
    waits = [Round(each.longest_wait, each.start) for each in rounds]
    moves = [Round(each.move, each.start) for each in rounds]
    return [
        Figure(f"Longest wait in {occasion}", "s", START, waits, longest_wait),
        Figure(f"Move of {SESSIONS:,} sessions in {occasion}", "s", START, moves),
    ]


def _release(kit: Kit, address: str) -> Times:
    """The handover's time includes the old slot's stop."""
    with counting(address, VISITORS) as visitors:
        lines = kit.timed_lines(*DATA, f"--data=release_label=r{uuid4().hex[:6]}")
    ends = [(moment, line) for moment, line in lines if "sessions kept: " in line]
    moved = re.search(r"kept: (\d+), lost: 0", ends[0][1]) if ends else None
    if not moved or int(moved[1]) < SESSIONS:
        raise MeasurementError(f"Expected {SESSIONS} sessions to move, but found: {ends}")
    if visitors.failures or visitors.lost_sessions or visitors.lost_updates:
        raise MeasurementError(f"The release was noticed: {visitors}")
    steps = [(moment, line.strip()) for moment, line in lines if line.strip().startswith("- ")]
    seconds = {a.partition(":")[0]: end - began for (began, a), (end, _) in pairwise(steps + ends)}
    move = seconds["- Hand the sessions over"] + seconds["- Stop"]
    return Times(seconds["- Start"], move, max(visitors.waits))


def add_sessions(address: str) -> None:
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
        list(pool.map(add, [SESSIONS // CONNECTIONS] * CONNECTIONS))


def handover_figures(phases: Phases) -> list[Figure]:
    with bare_kit("session-bench-handover", {"lb": 1, "app": 1}) as kit:
        address = Lab(kit.topology).address("lb1")
        with phases.phase("Deploy"):
            kit.deploy(*DATA)
            add_sessions(address)
        rounds = repeat(phases, "Release", ROUNDS, partial(_release, kit, address))
    return figures_of("a release", rounds, Aim(0.1))
