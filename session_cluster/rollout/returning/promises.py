"""Pure functions that decide whether a rollout plan has promised to keep a test session.

survival_check.py creates test sessions on the slots. The loss of such a
session is a failure only if the plan has promised to keep it.
"""

from collections.abc import Iterable, Sequence

from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import IN_REDIS, Plan, Site, Slot, Step

# Reasons that complete the message "Sessions were not checked: …".
ANNOUNCED = "the run has announced that sessions end, or may end"
NOT_CARRIED = (
    "the JVM did not move or save the test session, for example because an attribute "
    "can't be serialized"
)
NO_REAL_SESSIONS = "the test session did not survive, but no real visitor had a session there"


def keeps_sessions_of(slot: Slot, site: Site, plan: Plan) -> bool:
    """Return whether a plan means to keep any of the sessions that a running slot serves."""
    if slot.profile.in_redis:
        if plan.moves_out_of_redis:
            return IN_REDIS not in plan.losses
        routes = [step for step in plan.steps if step.action is Action.ROUTE]
        if routes and not any(each.profile.in_redis for each in routes[-1].backends):
            return False
        # An active slot must keep its sessions. A draining slot must keep them only while real
        # visitors may have sessions in Redis. After that, the rollout is free to stop the slot.
        return slot.state == "active" or site.sessions_in_redis != 0
    moves = (Action.HAND_OVER, Action.TRY_LOGIN, Action.MOVE)
    if slot.is_shared or acts_on(plan.steps, moves, [slot]):
        return True
    restarts = [each for each in plan.slots(Action.START) if each.key == slot.key]
    is_saved = all(each.profile.saves_sessions or each.takes_saved for each in restarts)
    return is_saved and not acts_on(plan.steps, (Action.STOP,), [slot])


def may_serve_sessions(slot: Slot, site: Site) -> bool:
    if not slot.runs or slot.state not in ("active", "draining"):
        return False
    if slot.profile.in_redis:
        return site.sessions_in_redis != 0
    return slot.profile.pins_visitors and slot.sessions.count != 0


def reason_to_tolerate_loss(
    slot: Slot,
    site: Site,
    plan: Plan,
    done: Sequence[Step],
    *,
    is_carried: bool,
    may_end: bool,
    is_token: bool = False,
) -> str:
    """Return why a test session in a slot's memory may be lost, or "" if it must survive.

    `done` holds the steps executed so far. `is_carried` says whether the kit's Java library in the
    app has agreed to move and save the test session like a real session. `may_end` says whether
    the run is allowed to end sessions. `is_token` says whether the test visitor has a token
    instead of a session.
    """
    is_shared = slot.is_shared or acts_on(done, (Action.HAND_OVER,), [slot])
    # Find the slots that may have the test session. After the step "hand_over" has begun to move
    # sessions between a server's two slots, the test session may be on either slot. Its loss is
    # then tolerated if the plan has warned that either slot will lose sessions.
    slots = [s for s in site.slots if s.key == slot.key or (is_shared and s.server == slot.server)]
    if any(each.place in plan.losses for each in slots):
        return ANNOUNCED
    running = [each for each in slots if each.runs]
    has_restarted = acts_on(done, (Action.SUSPEND, Action.START, Action.REVERT), running)
    if not (is_shared or has_restarted or acts_on(done, (Action.MOVE, Action.STOP), slots)):
        return ""
    if is_token or slot.sessions.are_outside or acts_on(done, (Action.TRY_LOGIN,), [slot]):
        return ""
    if not is_carried:
        return NOT_CARRIED
    is_doubtful = any(each.sessions.reason_to_stay or each.sessions.unchecked for each in slots)
    if has_restarted and is_doubtful and may_end:
        return ANNOUNCED
    # If no real visitor has a session, an incompatible change to the session's classes harms
    # nobody, so the loss of the test session must not fail the deploy.
    return NO_REAL_SESSIONS if all(each.sessions.count == 0 for each in running) else ""


def acts_on(steps: Iterable[Step], actions: Sequence[Action], slots: Sequence[Slot]) -> bool:
    changed = {slot.key for step in steps if step.action in actions for slot in step.slots}
    return any(slot.key in changed for slot in slots)
