"""The titles of a rollout's steps and phases."""

from collections.abc import Iterable

from session_cluster.rollout.model import Plan, Slot, Step

TITLES = {
    "probe": "Check that the others respond",
    "suspend": "Save the sessions and stop",
    "start": "Start",
    "check": "Run the health checks",
    "accept": "Record as healthy",
    "recheck": "Run the journey on the previous release",
    "revert": "Return to the last checked state",
    "share": "Hand the sessions over",
    "drain": "Drain",
    "stop": "Stop",
    "watch": "Watch the release",
}
# Begins the line of each step.
STEP = "- "


def listed(slots: Iterable[Slot]) -> str:
    return ", ".join(map(str, slots))


def step_title(step: Step) -> str:
    if step.action == "route":
        return f"{STEP}{'Cut over' if step.is_final else 'Route requests'}"
    return f"{STEP}{TITLES[step.action]}: {listed(step.slots)}"


def phase_title(step: Step, plan: Plan) -> str:
    """Return the phase that a step belongs to; "" if it continues the current one."""
    if step.action in ("suspend", "start", "check", "recheck", "revert", "watch"):
        return f"{TITLES[step.action]}: {listed(step.slots)}"
    if step.action == "share" and step.slots[0].until:
        return f"{TITLES[step.action]}: {listed(step.slots)}"
    if step.action == "accept":
        return f"Cut over: {listed(step.slots)}"
    return "Update nginx and the slots" if step.is_final and not plan.slots("accept") else ""
