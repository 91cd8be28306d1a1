"""Measures the move of sessions into Redis and back, on one app server, with room for two JVMs."""

import re
from collections.abc import Sequence
from functools import partial
from itertools import pairwise
from typing import NamedTuple

from bench.figures import Aim, Figure, Round
from bench.handover import OPTIONS, START, add_sessions
from bench.measure import MeasurementError
from bench.repeating import repeat
from bench.site import Kit, bare_kit
from lab.counting import counter_data, counting
from lab.lab import Lab
from lab.phases import Phases
from roles.profile import Profile

ROUNDS, VISITORS, SESSIONS = 3, 40, 1000
DATA = [f"--data={each}" for each in (*counter_data("4"), OPTIONS)]
DIRECTIONS = {Profile.CLUSTERED: "into Redis", Profile.STICKY: "out of Redis"}


class Times(NamedTuple):
    """The seconds of one swap."""

    start: float
    move: float
    longest_wait: float


def _swap(kit: Kit, profile: Profile, sessions: int) -> Times:
    direction = DIRECTIONS[profile]
    with counting(Lab(kit.topology).address("lb1"), VISITORS, parallel=1) as visitors:
        lines = kit.timed_lines(*DATA, f"--data=session_profile={profile}")
    moved = re.findall(rf"sessions moved {direction}: (\d+)", "\n".join(line for _, line in lines))
    if sum(map(int, moved)) < sessions:
        raise MeasurementError(f"Expected {sessions} sessions to move, but found: {moved}")
    if visitors.failures or visitors.lost_sessions or visitors.lost_updates:
        raise MeasurementError(f"The swap was noticed: {visitors}")
    steps = [(moment, line.strip()) for moment, line in lines if line.strip().startswith("- ")]
    seconds = {a.partition(":")[0]: end - began for (began, a), (end, _) in pairwise(steps)}
    return Times(
        seconds["- Start"], seconds[f"- Move the sessions {direction}"], max(visitors.waits)
    )


def _there_and_back(kit: Kit, sessions: int) -> dict[Profile, Times]:
    lab = Lab(kit.topology)
    # Each round begins with one empty JVM. Without a handover, the old one keeps its sessions.
    kit.deploy(*DATA, "--data=handover=false", "--data=release_label=empty")
    kit.run("drain", "-y", *DATA, "--data=handover=false", "--data=allow_session_loss=true")
    add_sessions(lab.address("lb1"), sessions)
    return {profile: _swap(kit, profile, sessions) for profile in DIRECTIONS}


def _figures(profile: Profile, few: Sequence[Times], many: Sequence[Times]) -> list[Figure]:
    waits = [Round(each.longest_wait, each.start) for each in few]
    moves = [Round(each.move, each.start) for each in few]
    growth = [Round(more.move, fewer.move) for fewer, more in zip(few, many, strict=True)]
    direction = DIRECTIONS[profile]
    return [
        Figure(f"Longest wait in the swap to {profile}", "s", START, waits, Aim(0.25)),
        Figure(f"Move of {SESSIONS:,} sessions {direction}", "s", START, moves),
        Figure(f"Ten times as many {direction}", "s", f"{SESSIONS:,}", growth, Aim(12)),
    ]


def swap_figures(phases: Phases) -> list[Figure]:
    with bare_kit("session-bench-swap", {"lb": 1, "app": 1, "redis": 1}) as kit:
        with phases.phase("Deploy"):
            kit.deploy(*DATA, "--data=session_profile=clustered")
        few, many = (
            repeat(phases, f"Swap {count:,} sessions", ROUNDS, partial(_there_and_back, kit, count))
            for count in (SESSIONS, 10 * SESSIONS)
        )
    return [
        figure
        for profile in DIRECTIONS
        for figure in _figures(profile, [e[profile] for e in few], [e[profile] for e in many])
    ]
