"""Decides how nginx keeps requests away from slots that restart or are suspended."""

from collections.abc import Sequence
from dataclasses import replace

from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.draft import Draft
from session_cluster.rollout.plan.model import Slot, keys_of
from session_cluster.rollout.plan.projection import Projection


def start(draft: Draft, slots: Sequence[Slot], is_optional: bool = False) -> None:
    if slots:
        _route_ahead_of_export(draft, slots)
        _hold(draft, [draft.future.slots[slot.key] for slot in slots], slots)
        draft.add(Action.START, slots, is_optional)


def suspend_for_patch(draft: Draft, server: str) -> None:
    slots = draft.future.in_use(server)
    _hold(draft, slots, slots)
    draft.add(Action.SUSPEND, slots)


def pause_for_migration(draft: Draft) -> None:
    """Suspend the outdated slots that have visitors, and stop the other outdated slots."""
    outdated = draft.future.outdated()
    in_use = [slot for slot in outdated if slot in draft.future.in_use(slot.server)]
    draft.future.paused = keys_of(in_use)
    draft.plan.held += in_use
    draft.route()
    draft.add(Action.SUSPEND, in_use)
    draft.add(
        Action.STOP, [draft.future.note_stop(slot) for slot in outdated if slot not in in_use]
    )


def _route_ahead_of_export(draft: Draft, slots: Sequence[Slot]) -> None:
    """Before slots restart in place as `sticky`, make nginx route as it will after the restart.

    That routing works for both the old and the new JVM, so it remains correct if the run is killed
    before the restart.
    """
    exporting = {slot.key: slot for slot in slots if slot.loads_exported}
    draft.future.successors |= exporting
    if exporting and len(draft.future.in_redis()) > 1:
        # Reload nginx, and wait for open requests to finish. Until this reload, round robin has
        # spread each session's requests over all servers. So another server may still be using a
        # session that is about to leave Redis.
        draft.route(drains=True)


def _hold(draft: Draft, slots: Sequence[Slot], next_states: Sequence[Slot]) -> None:
    """Keep all requests away from slots that are about to restart."""
    future, goal = draft.future, draft.future.goal
    others = [slot for slot in future.serving() if slot not in slots]
    is_routed = any(slot in future.in_use(slot.server) for slot in slots)
    if leaving := [slot.server for slot in future.serving() if slot in slots]:
        draft.add(Action.PROBE, others)
        if 0 < len(others) < goal.keep:
            draft.plan.refusal = (
                f"{leaving[0]} needs a restart, which would leave fewer than {goal.keep} "
                "app servers available. Start another one first, or lower rolling_keep."
            )
    has_others = any(slot not in slots for slot in future.in_rotation())
    if has_others and any(slot not in slots for slot in future.in_redis()):
        _leave_redis_to_others(future, slots, next_states)
    served_elsewhere = {each.profile for each in others if not each.profile.pins_visitors}
    waiting = [
        slot
        for slot in slots
        if slot in future.in_use(slot.server)
        if slot.profile not in served_elsewhere or future.has_exclusive_redis_sessions(slot)
    ]
    draft.plan.held += [slot for slot in waiting if slot.key not in future.paused]
    for old, new in zip(slots, next_states, strict=True):
        draft.count_loss(old.place, future.loss_in_restart(old, new))
        if new.ends_unmovable:
            draft.plan.evicted.append(old)
        if not new.profile.in_redis and not new.loads_exported:
            draft.count_exclusive_redis_loss(old)
    if goal.migrates == "compatible" and draft.plan.slots(Action.ACCEPT) and not is_routed:
        # Skip the reload, because it would send visitors to the new release too early. The first
        # server already runs that release in order to migrate the database. The cutover must wait
        # until the other servers are updated and the watch can begin. Skipping is safe, because the
        # restarting slots get no requests.
        return
    # Wait for open requests to finish only if no requests are held. During a hold, waiting for one
    # visitor's long download would delay all held requests.
    draft.route(slots, drains=not (waiting or future.paused) and any(slot.runs for slot in slots))


def _leave_redis_to_others(future: Projection, olds: Sequence[Slot], news: Sequence[Slot]) -> None:
    """Take slots out of rotation before they stop using Redis, which other slots still use.

    Holding a slot's requests during the restart would not be enough:
    1. The slot restarts without Redis.
    2. The run is killed before the next nginx reload.
    3. The hold expires, and nginx still lists the slot as a backend that uses Redis.
    4. Visitors with a session in Redis reach the slot, which can't find their sessions.
    """
    for old, new in zip(olds, news, strict=True):
        if old.profile.in_redis and not new.profile.in_redis and not new.loads_exported:
            out, gone = replace(old, listens=False, answers=False), Slot(old.server, old.name)
            future.note(out if old.state == "active" else gone)
