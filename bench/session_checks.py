"""Measures what the checks of sessions add to the time from the command to the cutover.

The reference is version 0.4.0, the last one without them. Each version has its own lab.
"""

from dataclasses import replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from uuid import uuid4

from bench.figures import Aim, Figure
from bench.repeating import alternating_each, repeat
from bench.site import Kit, bare_kit
from lab.counting import User, counter_data
from lab.lab import Lab
from lab.phases import Phases
from lab.versions import export

REFERENCE = "d9b26dd5"
ROUNDS = 3
HOSTS = {"lb": 1, "app": 2, "redis": 1}
DATA = [f"--data={each}" for each in counter_data("4")]
CYCLE = {
    "Release in sticky": "sticky",
    "Swap to clustered": "clustered",
    "Release in clustered": "clustered",
    "Swap to sticky": "sticky",
}
# A class archive that is being made would take a processor from the next measurement.
STOP_ARCHIVES = "systemctl stop 'session-cluster-*-archive.service'"


def _stop_archives(lab: Lab) -> None:
    for server in ("app1", "app2"):
        lab.run(server, STOP_ARCHIVES)


def _cycle(kit: Kit) -> tuple[float, ...]:
    lab, seconds = Lab(kit.topology), []
    # A swap skips the check of a moved session if there is no real one.
    for _ in range(4):
        User(lab.address("lb1")).log_in()
    for profile in CYCLE.values():
        change = (f"--data=session_profile={profile}", f"--data=release_label=r{uuid4().hex[:6]}")
        seconds.append(kit.step_times(*DATA, *change)["cutover"])
        _stop_archives(lab)
    kit.pyinfra("drain.py", *DATA, "--data=allow_session_loss=true")
    return tuple(seconds)


def session_check_figures(phases: Phases) -> list[Figure]:
    with (
        TemporaryDirectory() as folder,
        bare_kit("session-bench-checks", HOSTS) as kit,
        bare_kit("session-bench-no-checks", HOSTS) as other,
    ):
        reference = replace(other, folder=export(REFERENCE, Path(folder) / "kit"))
        with phases.phase("Deploy"):
            for each in (kit, reference):
                each.deploy(*DATA)
                _stop_archives(Lab(each.topology))
        both = alternating_each(partial(_cycle, kit), partial(_cycle, reference))
        cycles = repeat(phases, "Release and swap with both versions", ROUNDS, both)
    return [
        Figure(f"{name}, until the cutover", "s", "version 0.4.0", rounds, Aim(1.1, "ratio"))
        for name, rounds in zip(CYCLE, zip(*cycles, strict=True), strict=True)
    ]
