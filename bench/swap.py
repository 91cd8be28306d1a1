"""Measures the move of sessions into Redis on one app server, with room for two JVMs."""

import re
from functools import partial
from itertools import pairwise

from bench.figures import Aim, Figure, Round
from bench.handover import OPTIONS, START, add_sessions
from bench.measure import MeasurementError
from bench.repeating import repeat
from bench.site import Kit, bare_kit
from lab.counting import counter_data, counting
from lab.lab import Lab
from lab.phases import Phases
from lab.story import ask_redis

ROUNDS, VISITORS, SESSIONS = 3, 40, 1000
DATA = [f"--data={each}" for each in (*counter_data("4"), OPTIONS)]


def _swap(kit: Kit, sessions: int) -> tuple[Round, Round]:
    """Return the seconds of the longest wait and of the move, each with those of the start."""
    lab = Lab(kit.topology)
    # Each round begins with one empty JVM, and an empty Redis.
    kit.deploy(*DATA)
    kit.pyinfra("drain.py", *DATA, "--data=allow_session_loss=true")
    ask_redis(lab, "FLUSHALL")
    add_sessions(lab.address("lb1"), sessions)
    with counting(lab.address("lb1"), VISITORS, parallel=1) as visitors:
        lines = kit.timed_lines(*DATA, "--data=session_profile=clustered")
    moved = re.findall(r"sessions moved into Redis: (\d+)", "\n".join(line for _, line in lines))
    if sum(map(int, moved)) < sessions:
        raise MeasurementError(f"Expected {sessions} sessions to move, but found: {moved}")
    if visitors.failures or visitors.lost_sessions or visitors.lost_updates:
        raise MeasurementError(f"The swap was noticed: {visitors}")
    steps = [(moment, line.strip()) for moment, line in lines if line.strip().startswith("- ")]
    seconds = {a.partition(":")[0]: end - began for (began, a), (end, _) in pairwise(steps)}
    start = seconds["- Start"]
    return Round(max(visitors.waits), start), Round(
        seconds["- Move the sessions into Redis"], start
    )


def swap_figures(phases: Phases) -> list[Figure]:
    with bare_kit("session-bench-swap", {"lb": 1, "app": 1, "redis": 1}) as kit:
        with phases.phase("Deploy"):
            kit.deploy(*DATA, "--data=session_profile=clustered")
        few = repeat(phases, "Swap", ROUNDS, partial(_swap, kit, SESSIONS))
        many = repeat(phases, "Swap ten times as many", ROUNDS, partial(_swap, kit, 10 * SESSIONS))
    waits, moves = [wait for wait, _ in few], [move for _, move in few]
    growth = [Round(more.value, move.value) for move, (_, more) in zip(moves, many, strict=True)]
    return [
        Figure("Longest wait during the swap", "s", START, waits, Aim(0.25, "ratio")),
        Figure(f"Move of {SESSIONS:,} sessions", "s", START, moves),
        Figure("The same with ten times as many", "s", f"{SESSIONS:,}", growth, Aim(12, "ratio")),
    ]
