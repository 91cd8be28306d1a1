"""Calculates the draining time: `linger`, or the minimum that the rollout needs."""

from roles.agent.limits import LEAST_LINGER
from session_cluster.rollout.model import Plan, Step
from session_cluster.shared.cluster.settings import Settings


def linger_after(route: Step, settings: Settings, watches: bool) -> int:
    """Return the seconds from a change of the routing until the end of `linger`."""
    least = LEAST_LINGER + settings.drain_timeout * route.drains
    # A rollback needs the previous release until the end of the watch.
    least += 2 * settings.watch_seconds * watches
    return max(settings.linger_seconds, least)


def longest_linger(settings: Settings, plan: Plan) -> str:
    """Return the longest of these times in a plan, for people."""
    routes = (step for step in plan.steps if step.action == "route")
    watches = bool(plan.slots("watch"))
    seconds = max((linger_after(route, settings, watches) for route in routes), default=0)
    is_longer = seconds > settings.linger_seconds
    return f"{seconds}s" if is_longer else settings.linger or settings.session_timeout
