"""Times the commands on one host and on twelve, with and without a delay on SSH."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from uuid import uuid4

from bench import floors
from bench.figures import Figure, Round
from bench.measure import Measured
from bench.repeating import repeat
from bench.site import Kit, light_kit
from lab.phases import Phases

SITES = {"one host": {"app": 1}, "twelve hosts": {"lb": 2, "app": 7, "redis": 3}}
ROUND_TRIPS_MS = (0, 120)
QUICK_ROUNDS = 3

Commands = Mapping[str, Callable[[], Measured]]


def command_figures(phases: Phases) -> list[Figure]:
    """Measure with light app servers, so that the times are the kit's own."""
    figures = list[Figure]()
    for hosts, counts in SITES.items():
        with light_kit("session-bench-commands", counts) as kit:
            for milliseconds in ROUND_TRIPS_MS:
                with phases.phase(f"Deploy to {hosts}"):
                    kit.deploy(f"--data=rolling_batch={counts['app']}")
                distant = replace(kit, round_trip_ms=milliseconds)
                distant.write_inventory()
                figures += measure_commands(distant, phases, f"{hosts}, {milliseconds} ms")
    return figures


def measure_commands(kit: Kit, phases: Phases, conditions: str) -> list[Figure]:
    """Time the commands on a deployed site in `clustered`; the slow ones run only once."""
    with TemporaryDirectory() as backups:
        return [
            *_figures(kit, phases, conditions, _quick_commands(kit), QUICK_ROUNDS),
            *_figures(kit, phases, conditions, _slow_commands(kit, Path(backups)), 1),
        ]


def _quick_commands(kit: Kit) -> Commands:
    return {
        "status": partial(kit.run, "status"),
        "history": partial(kit.run, "history"),
        "logs": partial(kit.run, "logs"),
        "exec": partial(kit.run, "exec", "--", "true"),
        "host-keys": partial(kit.run, "host-keys"),
        "unlock": partial(kit.run, "unlock", "-y"),
        "deploy with nothing to do": kit.deploy_again,
    }


def _slow_commands(kit: Kit, backups: Path) -> Commands:
    """Return the commands in an order that leaves the site with its first release."""
    release = f"--data=release_label=r{uuid4().hex[:6]}"
    return {
        "verify": partial(kit.run, "verify"),
        "backup": partial(kit.run, "backup", f"--data=backup_folder={backups}"),
        "restore": lambda: kit.run("restore", "-y", f"--data=backup={max(backups.glob('*.tar'))}"),
        # A real patch takes as long as the day's updates.
        "patch --dry": partial(kit.run, "patch", "--dry", "--data=allow_downtime=true"),
        "rotate": partial(kit.run, "rotate", "-y"),
        "deploy --dry": partial(kit.run, "deploy", "--dry", release),
        "deploy of a release": partial(kit.run, "deploy", "-y", release),
        "rollback": partial(kit.run, "rollback", "-y"),
        "drain": partial(kit.run, "drain", "-y"),
    }


def _figures(
    kit: Kit, phases: Phases, conditions: str, commands: Commands, count: int
) -> list[Figure]:
    def measure() -> dict[str, Round]:
        floor, rounds = floors.pyinfra_seconds(kit), {}
        for name, command in commands.items():
            rounds[name] = Round(command().seconds, floor)
            phases.done(f"{name}, {conditions}", rounds[name].value)
        return rounds

    measured = repeat(phases, f"Commands on {conditions}", count, measure)
    return [
        Figure(f"{name}, {conditions}", "s", floors.PYINFRA, [each[name] for each in measured])
        for name in commands
    ]
