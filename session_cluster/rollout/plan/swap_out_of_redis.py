"""Decides how a swap to `sticky` divides the sessions in Redis among the servers and moves them."""

from collections.abc import Sequence
from dataclasses import replace

from roles.agent.slots.names import families_of
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.draft import Draft
from session_cluster.rollout.plan.id_prefixes import share_out
from session_cluster.rollout.plan.model import Slot, keys_of
from session_cluster.rollout.plan.projection import Projection


def _exporters(future: Projection) -> list[Slot]:
    """Return the slots that use Redis if all are ready to export their sessions, or else [].

    A slot is ready if it is draining, and its server's other JVM can import sessions.
    """

    def is_ready(slot: Slot) -> bool:
        other = future.other(slot)
        is_able = slot.abilities.can_take and other.abilities.can_import and other.listens
        return is_able and slot.state == "draining" and slot.key not in future.paused

    slots = future.in_redis()
    all_active_are_sticky = all(slot.profile.saves_sessions for slot in future.active())
    return slots if all_active_are_sticky and all(map(is_ready, slots)) else []


def can_move(future: Projection, slot: Slot) -> bool:
    is_possible = future.goal.moves_sessions_in_swap and not future.site.reason_to_stay_in_redis
    return is_possible and slot in _exporters(future)


def move(draft: Draft) -> None:
    """Route visitors with a session in Redis to the `sticky` slots, then move the sessions.

    If a request's session is still in Redis, the `sticky` slot forwards the request to the draining
    slot, which uses Redis.
    """
    future, has_cut_over = draft.future, draft.plan.cutover is not None
    exporters = [slot for slot in _exporters(future) if not slot.is_vacant]
    if not exporters:
        return
    # Stop the slots that miss the move, so that they keep no outdated routes.
    down = (slot for slot in future.draining() if slot.profile.in_redis and not slot.listens)
    if crashed := [slot for slot in down if not future.has_exclusive_redis_sessions(slot)]:
        if any(_forwards_to_redis(future, future.other(slot)) for slot in crashed):
            draft.count_redis_loss()
        draft.stop(crashed, is_final=has_cut_over)
    importers, unassigned = list(map(future.other, exporters)), dict(future.slots)
    if not _assign(draft, importers):
        return
    able = [slot for slot in map(future.other, importers) if can_move(future, slot)]
    moving = [slot for slot in able if slot.key not in future.goal.staying_in_redis]
    # After the cutover, nginx needs another reload only if `_assign` has changed a slot.
    if not has_cut_over or future.slots != unassigned:
        # Reload even if `moving` is empty, so that all new logins go to the `sticky` slots.
        # Otherwise, new sessions in Redis could keep the draining slots running.
        draft.route(drains=bool(able), is_final=has_cut_over)
    draft.add(Action.MOVE_OUT, moving)
    for slot in moving:
        future.note(replace(slot, is_vacant=True))
        future.note(future.other(slot).receiving())


def _forwards_to_redis(future: Projection, slot: Slot) -> bool:
    """Return whether an unfinished swap has left sessions in Redis that nginx routes to `slot`.

    Only the other slot of the same server can serve these sessions, or move them back.
    """
    ids = (slot.id, *slot.families)
    is_named = any(each.startswith(ids) for each in future.site.slots_named_in_redis)
    return slot.profile.pins_visitors and is_named


def _assign(draft: Draft, slots: Sequence[Slot]) -> bool:
    """Divide the sessions in Redis among `slots`, by the first character of the session ID.

    Returns False, and adds no step, if the assignment has already failed on an affected slot during
    this run.
    """
    future = draft.future
    shares = share_out(slots, future.slots.values())
    assigned = (_with_share(future, slot, shares[slot.key]) for slot in slots)
    changed = [slot for slot in assigned if slot not in slots or _exporter_lacks(future, slot)]
    if keys_of(changed) & future.goal.unassigned:
        return False
    draft.add(Action.ASSIGN, changed)
    for slot in changed:
        if (other := future.other(slot)).profile.in_redis:
            future.note(replace(other, prefixes=slot.prefixes))
    # Count a loss if the prefixes are assigned too late. For example:
    # 1. app1 is already `sticky`, and owns the prefix "4".
    # 2. app2 has used Redis without prefixes, and has created the session "4...".
    # 3. nginx sends that visitor to app1, which no longer imports sessions from Redis.
    servers = {slot.server for slot in slots}
    has_other_owner = any(s.prefixes and s.server not in servers for s in future.in_memory())
    if has_other_owner and not all(slot.prefixes for slot in slots):
        draft.count_redis_loss()
    return True


def _with_share(future: Projection, slot: Slot, share: str) -> Slot:
    """Return a slot with the prefixes and families whose sessions move to it from Redis."""
    families = [*slot.families, *future.other(slot).families]
    # Redis may have sessions of an older slot's relatives. A later route for that family would
    # override their prefixes, so they need that route from the start.
    is_older = any(each.id == slot.id for each in future.site.slots)
    if is_older and slot.profile.pins_visitors and share and not slot.prefixes:
        families.append(slot.id)
    return replace(slot, prefixes=share, families=families_of(families))


def _exporter_lacks(future: Projection, importer: Slot) -> bool:
    """Return whether the slot that uses Redis has yet to learn `importer`'s prefixes."""
    other = future.other(importer)
    return other.profile.in_redis and other.prefixes != importer.prefixes


def with_exports(draft: Draft, targets: list[Slot]) -> list[Slot]:
    """Return `targets`, marking the slots that load sessions from Redis as they restart.

    This applies only if every slot that uses Redis restarts in place as `sticky`. The sessions are
    then divided among these slots.
    """
    future, slots = draft.future, draft.future.in_redis()
    restarting = keys_of(slot for slot in targets if slot.profile.saves_sessions)
    if not slots or future.paused or future.site.reason_to_stay_in_redis:
        return targets
    if not future.goal.hands_over or not all(
        slot.abilities.can_take and slot.key in restarting and future.other(slot).state == "empty"
        for slot in slots
    ):
        return targets
    _assign(draft, slots)
    return [
        _as_successor(future.slots[s.key], s) if s.key in keys_of(slots) else s for s in targets
    ]


def _as_successor(old: Slot, new: Slot) -> Slot:
    # The restart changes the slot's ID, so keep the old ID as an alias in `families`. During the
    # restart, nginx queries the kit's hold service for each delayed request's backend. nginx
    # workers from before the last reload still name the slot by its old ID. The hold service then
    # finds the slot through the alias.
    families = families_of([old.id, *old.families])
    return replace(new, loads_exported=True, prefixes=old.prefixes, families=families)


def count_abandoned_sessions(draft: Draft) -> None:
    """Count the sessions in Redis as lost if the last slot leaves Redis without moving them."""
    site, present = draft.future.site, draft.future.site.present_hosts
    had_redis = any(slot.profile.in_redis for slot in site.slots)
    had_redis |= any(each.profile.in_redis and each.host not in present for each in site.backends)
    uses_redis = any(slot.profile.in_redis for slot in draft.future.slots.values())
    if had_redis and not uses_redis and not draft.plan.moves_out_of_redis:
        draft.count_redis_loss()
