"""Decides whether a swap to `clustered` is refused, how it is tested, and which sessions move."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from math import ceil

from roles.profile import Profile
from session_cluster.rollout.plan import advice
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.draft import Draft
from session_cluster.rollout.plan.model import Goal, Plan, Slot, keys_of
from session_cluster.rollout.plan.projection import Projection

# A session takes more memory in Redis than the size of its serialized attributes.
REDIS_OVERHEAD = 1.25


def will_move_to_redis(goal: Goal, slot: Slot) -> bool:
    """Return whether an active slot's sessions are meant to move into Redis."""
    if slot.state != "active" or slot.server not in goal.revisions:
        return False
    is_swap = goal.revisions[slot.server][1].in_redis and slot.profile.saves_sessions
    return is_swap and slot.runs and slot.abilities.can_give and goal.moves_sessions_in_swap


def has_obstacle(goal: Goal, slot: Slot) -> bool:
    """Return whether a session that can't move into Redis keeps the slot's others from moving."""
    return bool(slot.redis_fitness.obstacle) and not goal.evicts(slot)


def assess(draft: Draft, targets: Sequence[Slot]) -> None:
    """Record which slots swap, and whether their sessions rule the swap out."""
    future, goal, plan = draft.future, draft.future.goal, draft.plan
    active = (s for new in targets if new.profile.in_redis for s in future.active(new.server))
    plan.swapping = [slot for slot in active if slot.profile in (Profile.STICKY, Profile.LOCAL)]
    if goal.draining == "keep":
        _refuse_unmovable_sessions(draft, targets)
        _refuse_stale_copies(draft, targets)
    faulty = (slot.redis_fitness for slot in plan.swapping if slot.redis_fitness.fault)
    if not (worst := min(faulty, key=lambda fitness: fitness.is_doubtful, default=None)):
        return
    if worst.is_doubtful and not goal.hands_over:
        plan.accepted_loss = worst.fault
        return
    plan.redis_fault = worst.fault
    # Refuse a swap after which new visitors would fail, whether or not the sessions move.
    if _sessions_predict_faults(goal) and not goal.may_have_own_serializer:
        reason = f"{worst.fault}. {advice.RELEASE_FIX_FIRST}"
        plan.refusal = advice.breaks_new_visitors(reason, worst.is_doubtful)


def _sessions_predict_faults(goal: Goal) -> bool:
    """Return whether the live sessions show what new visitors will store after a swap.

    They don't in a rollback to another release, whose classes may differ. A recovery must never be
    refused, so it doesn't count either.
    """
    return goal.draining == "keep" or goal.restores_same_release


def _refuse_unmovable_sessions(draft: Draft, targets: Sequence[Slot]) -> None:
    """Refuse a deploy if Redis lacks the memory, or sessions that should move would end.

    With a second JVM, sessions that can't move drain.
    """
    givers = [slot for slot in draft.plan.swapping if will_move_to_redis(draft.future.goal, slot)]
    needed = sum(s.redis_fitness.kilobytes for s in givers if not s.redis_fitness.obstacle)
    room = draft.future.site.redis_room_kb
    if room is not None and needed * REDIS_OVERHEAD > room:
        draft.plan.refusal = (
            f"Redis has room for {room // 1024} MB, and the sessions need about "
            f"{ceil(needed * REDIS_OVERHEAD / 1024)} MB. Raise redis_memory_percent. "
            f"{advice.SWAP_WITHOUT_MOVE_ADVICE}"
        )
    for slot in givers:
        if slot.redis_fitness.obstacle and slot.key in keys_of(targets) | draft.future.paused:
            reason = f"{slot.redis_fitness.obstacle}. {advice.RELEASE_FIX_FIRST}"
            if slot.redis_fitness.fault:
                reason += ". Only an app with its own serializer for Redis can skip that fix"
            draft.plan.refusal = advice.unfit_for_redis(slot, reason)


def _refuse_stale_copies(draft: Draft, targets: Sequence[Slot]) -> None:
    """Refuse a deploy after which Redis could serve the copies that a failed swap has left there.

    A copy would undo a logout. Only a repeated move in place is sure to delete the copies first.
    """
    for server in (each for each in draft.future.site.servers if each.copies_last):
        if any(
            s.server == server.name and s.profile.in_redis and not s.takes_saved for s in targets
        ):
            draft.plan.refusal = (
                f"A failed swap has left copies of {server.name}'s sessions in Redis, which could "
                "undo a logout. Repeat that swap with its settings, or wait "
                f"{ceil(server.copies_last / 60)} minutes until the copies have expired."
            )


def will_try_move(future: Projection, slot: Slot) -> bool:
    """Return whether a deploy tests before the cutover that a slot's sessions can move into Redis.

    The test needs the new JVM, because only that JVM has the app's Redis serializer.
    """
    is_movable = will_move_to_redis(future.goal, slot) and not slot.redis_fitness.obstacle
    return future.goal.draining == "keep" and is_movable and slot.key not in future.paused


def serializer_trials(future: Projection, plan: Plan, batch: Sequence[Slot]) -> list[Slot]:
    """Return the new slots that test the app's own serializer, unless the move includes a test."""
    if not (future.goal.may_have_own_serializer and _sessions_predict_faults(future.goal)):
        return []
    untried = {
        slot.server
        for slot in plan.swapping
        if slot.sessions.count != 0
        if slot.key in keys_of(batch) or not will_try_move(future, slot)
    }
    # Use the fault of any server, so that the swap fails before the first server has visitors.
    fault = plan.redis_fault
    is_doubtful = all(s.redis_fitness.is_doubtful for s in plan.swapping if s.redis_fitness.fault)
    return [
        replace(new, redis_fitness=replace(new.redis_fitness, fault=fault, is_doubtful=is_doubtful))
        for new in batch
        if fault or (new.server in untried and not new.takes_saved)
    ]


def can_move(future: Projection, slot: Slot) -> bool:
    """Return whether a draining slot's sessions are expected to be movable into Redis."""
    is_able = slot.abilities.can_give and not has_obstacle(future.goal, slot)
    if not (future.goal.moves_sessions_in_swap and is_able and future.can_send_to_active(slot)):
        return False
    # This server's active JVM writes the sessions to Redis, and every active JVM must find them.
    return all(s.profile.in_redis and s.abilities.can_take for s in future.active())


def move(draft: Draft, slots: Iterable[Slot]) -> list[Slot]:
    """Move sessions into Redis where possible; return the slots that are empty afterwards."""
    future = draft.future
    able = [
        slot for slot in slots if can_move(future, slot) and slot.key not in future.goal.staying
    ]
    draft.add(Action.MOVE, able)
    for slot in able:
        if future.goal.evicts(slot):
            draft.count_loss(slot.place, slot.sessions.unsaveable or 0)
        future.note(replace(slot.with_session_count(0), is_vacant=True))
    return [future.slots[slot.key] for slot in able]
