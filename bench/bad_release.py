"""Measures how long visitors get errors from a bad release, with a swap and without one."""

from functools import partial

from bench.figures import Aim, Figure
from bench.measure import MeasurementError
from bench.repeating import alternating, repeat
from bench.site import Kit, bare_kit
from lab import commands
from lab.counting import counter_data, counting
from lab.engine import engine
from lab.lab import Lab
from lab.network import visitor_addresses
from lab.phases import Phases
from roles.profile import Profile

ROUNDS, VISITORS = 3, 40
DATA = (*counter_data("4"), "restarts=side_by_side", "watch_seconds=10")
# Only logged-in visitors meet this bug, so a swap's first watch can't see it.
BUG = 'app_environment={"COUNT_FAILS": "true"}'


def _deploy(kit: Kit, profile: Profile, *data: str) -> commands.Outcome:
    return commands.deploy(kit.topology, *DATA, *data, f"session_profile={profile}")


def _seconds_of_errors(kit: Kit, profile: Profile) -> float:
    """Deploy the bad release; return the time from the first failed request to the last."""
    # The watch takes the errors of one or two addresses for a bot's.
    sources = visitor_addresses(engine().networks.get(kit.topology.name))
    with counting(Lab(kit.topology).address("lb1"), VISITORS, 1, sources) as visitors:
        outcome = _deploy(kit, profile, BUG)
    if "Rolled back" not in outcome.output or visitors.lost_sessions or not visitors.failures:
        raise MeasurementError(f"Expected a rollback, but found {visitors}:\n{outcome.output}")
    times = [ended for _, ended, _ in visitors.failures]
    return max(times) - min(times)


def bad_release_figures(phases: Phases) -> list[Figure]:
    with bare_kit("session-bench-bad-release", {"lb": 1, "app": 1, "redis": 1}) as kit:
        with phases.phase("Deploy"):
            if (outcome := _deploy(kit, Profile.STICKY)).exit_code:
                raise MeasurementError(outcome.output)
        both = alternating(
            partial(_seconds_of_errors, kit, Profile.CLUSTERED),
            partial(_seconds_of_errors, kit, Profile.STICKY),
        )
        rounds = repeat(phases, "Bad releases", ROUNDS, both)
    name = "Errors from a bad release with a swap to clustered"
    return [Figure(name, "s", "the same without a swap", rounds, Aim(1.5))]
