"""Decides whether a plan has promised to keep a returning visitor's session, as pure functions."""

from collections.abc import Iterable, Sequence

from session_cluster.rollout.plan.model import IN_REDIS, Action, Plan, Site, Slot, Step

# Each continues "Sessions were not checked: …".
ANNOUNCED = "the run has announced that sessions end, or may end"
NOT_CARRIED = (
    "the JVM did not take the test session along, as with one that version 0.4.0 has started, or "
    "with an attribute that can't be serialized"
)
NO_REAL_SESSIONS = "the test session did not survive, but no real visitor had a session there"


def keeps_sessions_of(slot: Slot, site: Site, plan: Plan) -> bool:
    """Return whether a plan means to keep any of the sessions that a running slot serves."""
    if slot.profile.in_redis:
        if plan.moves_out_of_redis:
            return IN_REDIS not in plan.losses
        routes = [step for step in plan.steps if step.action == "route"]
        if routes and not any(each.profile.in_redis for each in routes[-1].backends):
            return False
        # A draining slot that no real visitor needs may be stopped or get another Redis.
        return slot.state == "active" or site.sessions_in_redis != 0
    if slot.is_shared or acts_on(plan.steps, ("share", "move"), [slot]):
        return True
    restarts = [each for each in plan.slots("start") if each.key == slot.key]
    is_saved = all(each.profile.saves_sessions or each.takes_saved for each in restarts)
    return is_saved and not acts_on(plan.steps, ("stop",), [slot])


def excuse_in_memory(
    slot: Slot, site: Site, plan: Plan, done: Sequence[Step], is_carried: bool
) -> str:
    """Return why the loss of a test session in a slot's memory breaks no promise, or else "".

    `done` are the steps so far. The session `is_carried` if the library has agreed to move and
    save it like a real one.
    """
    is_shared = slot.is_shared or acts_on(done, ("share",), [slot])
    # After a handover, the session shares the fate of those in the server's other slot.
    slots = [s for s in site.slots if s.key == slot.key or (is_shared and s.server == slot.server)]
    if any(f"on {each}" in plan.losses for each in slots):
        return ANNOUNCED
    running = [each for each in slots if each.runs]
    has_restarted = acts_on(done, ("suspend", "start", "revert"), running)
    if not (is_shared or has_restarted or acts_on(done, ("move", "stop"), slots)):
        return ""
    if not is_carried:
        return NOT_CARRIED
    if has_restarted and any(each.reason_to_stay or each.unchecked for each in slots):
        return ANNOUNCED
    # A release may change the classes in its sessions if no real visitor has a session.
    return NO_REAL_SESSIONS if all(each.sessions == 0 for each in running) else ""


def acts_on(steps: Iterable[Step], actions: Sequence[Action], slots: Sequence[Slot]) -> bool:
    changed = {slot.key for step in steps if step.action in actions for slot in step.slots}
    return any(slot.key in changed for slot in slots)
