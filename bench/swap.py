"""Measures the move of sessions into Redis and back, on one app server, with room for two JVMs."""

import re
from functools import partial
from itertools import pairwise

from bench.figures import Aim, Figure
from bench.handover import DATA, ROUNDS, SESSIONS, VISITORS, Times, add_sessions, figures_of
from bench.measure import MeasurementError
from bench.repeating import repeat
from bench.site import Kit, bare_kit
from lab.counting import counting
from lab.lab import Lab
from lab.phases import Phases
from roles.profile import Profile

DIRECTIONS = {Profile.CLUSTERED: "into Redis", Profile.STICKY: "out of Redis"}


def _swap(kit: Kit, profile: Profile) -> Times:
    direction = DIRECTIONS[profile]
    with counting(Lab(kit.topology).address("lb1"), VISITORS, parallel=1) as visitors:
        lines = kit.timed_lines(*DATA, f"--data=session_profile={profile}")
    moved = re.findall(rf"sessions moved {direction}: (\d+)", "\n".join(line for _, line in lines))
    if sum(map(int, moved)) < SESSIONS:
        raise MeasurementError(f"Expected {SESSIONS} sessions to move, but found: {moved}")
    if visitors.failures or visitors.lost_sessions or visitors.lost_updates:
        raise MeasurementError(f"The swap was noticed: {visitors}")
    steps = [(moment, line.strip()) for moment, line in lines if line.strip().startswith("- ")]
    seconds = {a.partition(":")[0]: end - began for (began, a), (end, _) in pairwise(steps)}
    return Times(
        seconds["- Start"], seconds[f"- Move the sessions {direction}"], max(visitors.waits)
    )


def _there_and_back(kit: Kit) -> dict[Profile, Times]:
    # Each round begins with one empty JVM. Without a handover, the old one keeps its sessions.
    kit.deploy(*DATA, "--data=handover=false", "--data=release_label=empty")
    kit.run("drain", "-y", *DATA, "--data=handover=false", "--data=allow_session_loss=true")
    add_sessions(Lab(kit.topology).address("lb1"))
    return {profile: _swap(kit, profile) for profile in DIRECTIONS}


def swap_figures(phases: Phases) -> list[Figure]:
    with bare_kit("session-bench-swap", {"lb": 1, "app": 1, "redis": 1}) as kit:
        with phases.phase("Deploy"):
            kit.deploy(*DATA, "--data=session_profile=clustered")
        rounds = repeat(phases, "Swap there and back", ROUNDS, partial(_there_and_back, kit))
    return [
        figure
        for profile in DIRECTIONS
        for figure in figures_of(f"a swap to {profile}", [e[profile] for e in rounds], Aim(0.25))
    ]
