"""Decides whether a draining slot hands its sessions over, restarts, stops or goes on draining."""

from collections.abc import Callable, Iterable
from dataclasses import replace

from session_cluster.rollout.plan import logins, swap_into_redis, swap_out_of_redis
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.choosing import updated
from session_cluster.rollout.plan.draft import Draft
from session_cluster.rollout.plan.model import Goal, Slot, keys_of
from session_cluster.rollout.plan.projection import Projection


def free_slots(draft: Draft) -> None:
    """Stop the draining slots that block the rollout, if their visitors don't need them."""
    future, goal = draft.future, draft.future.goal

    def blocking() -> list[Slot]:
        return [slot for slot in future.draining() if _blocks_rollout(future, slot)]

    def patched() -> list[Slot]:
        return [slot for slot in future.draining() if slot.server == goal.suspends]

    def would_end_all(slot: Slot) -> bool:
        is_stopped = len(goal.ports) == 1 or (goal.evicts(slot) and _has_other_profile(goal, slot))
        return is_stopped and goal.may_end_sessions

    # If the active JVM has crashed and the draining JVM serves its visitors, make the draining slot
    # active again, and stop the crashed slot.
    for slot in (slot for slot in blocking() + patched() if _serves_as_fallback(future, slot)):
        draft.add(Action.ACCEPT, [replace(slot, state="active", until=0)])
        draft.stop([future.other(slot)])
    # Complete any handover on a server that is about to be patched, by stopping the draining slot.
    # The server may reboot, and a reboot during a handover would lose sessions.
    draft.stop([slot for slot in patched() if slot.is_shared])
    for slot in (slot for slot in blocking() if _is_vacant(future, slot)):
        abilities = replace(slot.abilities, can_share=False)
        future.note(replace(slot.with_session_count(0), abilities=abilities))
    hand_over(draft, (slot for slot in blocking() if _must_hand_over(goal, slot)), would_end_all)
    logins.bypass(draft, (slot for slot in blocking() if _must_hand_over(goal, slot)))
    swap_into_redis.move(draft, (slot for slot in blocking() if _has_other_profile(goal, slot)))
    if any(slot.profile.in_redis and _has_other_profile(goal, slot) for slot in blocking()):
        swap_out_of_redis.move(draft)
    draft.stop([slot for slot in blocking() if _can_be_freed(future, slot)])


def _blocks_rollout(future: Projection, slot: Slot) -> bool:
    """Return whether a draining slot's server must start a new JVM, or may run only one JVM."""
    if slot.server not in future.goal.revisions:
        return False
    active = future.other(slot)
    is_reused = future.runs_as(updated(future, slot)) and slot.answers
    starts = not (is_reused or future.runs_as(updated(future, active)))
    return len(future.goal.ports) == 1 or (starts and active.state == "active")


def _serves_as_fallback(future: Projection, slot: Slot) -> bool:
    """Return whether a draining slot serves the visitors of an active slot that is down."""
    return slot.is_shared and slot.answers and not future.other(slot).answers


def _is_vacant(future: Projection, slot: Slot) -> bool:
    """Return whether a draining slot has no real visitors, and will get no new visitors."""
    if not slot.profile.in_redis:
        return slot.is_vacant and not slot.is_shared
    has_left_redis = not any(each.profile.in_redis for each in future.active())
    is_empty = bool(slot.until) and future.site.sessions_in_redis == 0
    return has_left_redis and (slot.is_vacant or is_empty)


def _must_hand_over(goal: Goal, slot: Slot) -> bool:
    """Return whether a draining slot that blocks the rollout must hand its sessions over.

    A handover is the normal way to free the slot. The exception is a deploy with `linger`, on a
    server with a port for each slot. That deploy can restart the slot with the new revision, which
    saves and reloads the sessions. The exception requires an unchanged session profile.
    """
    is_two_port_deploy = goal.draining == "keep" and len(goal.ports) > 1
    return not (goal.lingers and is_two_port_deploy) or _has_other_profile(goal, slot)


def _can_be_freed(future: Projection, slot: Slot) -> bool:
    if slot.is_shared or slot.is_bypassed or _is_vacant(future, slot):
        return True
    goal, active = future.goal, future.other(slot)
    has_swapped = _has_other_profile(goal, slot) and not _has_other_profile(goal, active)
    return len(goal.ports) == 1 and not has_swapped


def _has_other_profile(goal: Goal, slot: Slot) -> bool:
    return slot.profile != goal.revisions[slot.server][1]


def hand_over(
    draft: Draft, slots: Iterable[Slot], ends_unmovable: Callable[[Slot], bool] = lambda _: False
) -> None:
    givers = (replace(slot, ends_unmovable=ends_unmovable(slot)) for slot in slots)
    able = [slot for slot in givers if _can_hand_over(draft.future, slot)]
    draft.add(Action.HAND_OVER, able)
    for slot in able:
        draft.future.note_sharing(slot)
        if slot.key in draft.future.goal.partly_moved:
            draft.count_loss(slot.place, None)


def _can_hand_over(future: Projection, slot: Slot) -> bool:
    """Return whether the active slot is expected to accept a draining slot's sessions."""
    may_leave_some = slot.ends_unmovable and not slot.sessions.are_hidden
    has_obstacle = slot.sessions.reason_to_stay and not may_leave_some
    if has_obstacle or not future.goal.hands_over or slot.key in future.goal.staying:
        return False
    are_able = slot.abilities.can_share and future.other(slot).abilities.can_share
    return are_able and future.can_send_to_active(slot)


def fates(future: Projection) -> tuple[list[Slot], list[Slot], list[Slot]]:
    """Return the draining slots to restart with the active revision, to stop, and to leave unmoved.

    See `Plan.unmoved`. All other draining slots need no change before the cutover.
    """
    restarting, stopping, unmoved = [], [], []
    for slot in future.draining():
        if _serves_as_fallback(future, slot) or _can_swap(future, slot):
            continue
        # A server has no active slot if its first deploy was interrupted just before "accept".
        revision = (future.active(slot.server) or [slot])[0].revision
        is_forced = future.goal.evicts(slot) or bool(future.paused)
        must_move = future.goal.draining != "keep" or slot.key in future.paused
        moves = must_move and slot.revision != revision
        # `drain` has no revision to enforce, so it ends sessions only when told to "stop".
        may_end = is_forced or bool(future.goal.revisions) or slot.loss() == 0
        is_inaccessible = slot.profile.saves_sessions and slot.sessions.unsaveable is None
        is_lost = moves and ((may_end and is_inaccessible) or _is_restart_futile(future, slot))
        is_stopped = future.goal.draining == "stop" and not _is_kept_by_restart(future, slot)
        if is_lost or is_stopped or slot not in future.in_use(slot.server):
            stopping.append(slot)
        elif moves and (is_forced or future.survives_restart(slot)):
            # If the kit supports the app's Spring Session setup, the restarted JVM can export
            # sessions from Redis. A running JVM reports that support as `can_take`. Accept the
            # report of any slot, because this slot's JVM may have crashed.
            is_supported = any(each.abilities.can_take for each in future.slots.values())
            abilities = replace(slot.abilities, can_take=slot.profile.in_redis and is_supported)
            # Plan no move for a silent JVM: after a refusal, the new plan would lack this restart.
            abilities = replace(abilities, can_give=abilities.can_give and slot.answers)
            restarted = replace(slot, revision=revision, until=0, abilities=abilities)
            restarting.append(restarted.running())
        elif moves:
            unmoved.append(slot)
    return restarting, stopping, unmoved


def _is_restart_futile(future: Projection, slot: Slot) -> bool:
    """Return whether the active revision has failed to serve an evicted slot's visitors."""
    has_refused = slot.profile.in_redis and slot.key in future.goal.staying
    return future.goal.evicts(slot) and (has_refused or slot.key in future.goal.incompatible)


def _is_kept_by_restart(future: Projection, slot: Slot) -> bool:
    """Return whether a restart in this rollout takes sessions to the active revision."""
    observed = next(each for each in future.site.slots if each.key == slot.key)
    active = future.other(slot)
    has_saveable = (slot.sessions.count or 0) > (slot.sessions.unsaveable or 0)
    can_move = has_saveable and slot.abilities.can_share and slot.profile == active.profile
    return can_move and observed.revision != active.revision


def is_restart_forced(future: Projection, restarted: Slot) -> bool:
    """Return whether a draining slot restarts even if some of its sessions don't load.

    A slot that uses Redis declines only if the active revision can't use Redis. It then stops.
    """
    old = future.slots[restarted.key]
    return bool(future.paused) or (future.goal.evicts(old) and not old.profile.in_redis)


def _can_swap(future: Projection, slot: Slot) -> bool:
    return swap_into_redis.can_move(future, slot) or swap_out_of_redis.can_move(future, slot)


def finish_swap(draft: Draft) -> None:
    """Move the sessions into or out of Redis, and stop the emptied slots."""
    swap_out_of_redis.move(draft)
    draining = draft.future.draining()
    vacant = [slot for slot in draining if slot.profile.in_redis and slot.is_vacant]
    stopping = swap_into_redis.move(draft, draining) + vacant
    stopping += [
        slot
        for slot in draft.future.draining()
        if slot not in stopping and _can_swap(draft.future, slot)
        if _stops_after_refused_move(draft.future.goal, slot)
    ]
    if stopping:
        # The first watch hasn't seen the moved sessions. Keep their old JVMs during the second
        # watch, so that a rollback needs no start.
        is_watched = draft.future.goal.watches and keys_of(stopping) & keys_of(draft.plan.emptied)
        draft.stop(stopping, is_final=True, watched=draft.future.active() if is_watched else ())


def _stops_after_refused_move(goal: Goal, slot: Slot) -> bool:
    """A rollback doesn't end the sessions that will move by themselves once Redis works again."""
    return goal.draining == "stop" or (goal.evicts(slot) and slot.key not in goal.awaiting_redis)
