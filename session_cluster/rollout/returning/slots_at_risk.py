"""Finds the slots in which a plan ends sessions, or says that it may."""

from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Place, Plan, Site, Slot, Where, keys_of
from session_cluster.rollout.returning.promises import acts_on, keeps_sessions_of

RESTARTS = (Action.SUSPEND, Action.START, Action.REVERT)


def slots_at_risk(site: Site, plan: Plan) -> set[str]:
    """Return their keys. The plan's counts don't matter, because visitors keep arriving."""
    forced = [step for step in plan.steps if not step.is_optional]

    def is_at_risk(slot: Slot, host: str) -> bool:
        return (
            not plan.losses.keys().isdisjoint({slot.place, Place(Where.HOST, host)})
            or acts_on(plan.steps, RESTARTS, [slot])
            or acts_on(forced, (Action.STOP,), [slot])
            or not keeps_sessions_of(slot, site, plan)
        )

    return keys_of(
        slot
        for server in site.servers
        for slot in server.slots
        if slot.state != "empty" and is_at_risk(slot, server.host)
    )
