"""Decides the steps of every rollout, as a pure function of the hosts' state.

A run may be killed after any step, so each step keeps these invariants:
1. Every nginx backend is running, has a fallback, or is held.
2. No visitor reaches a revision that hasn't passed its health checks.
3. No session ends unless the plan reports the loss in `Plan.losses`, which losses.py then judges.
4. A session that has ended never becomes valid again.
5. No visitor reaches the previous revision while a run carries out a database migration that
   breaks that revision.

After a rollback, no visitor reaches a withdrawn revision (`Goal.withdrawn`).
"""

from collections.abc import Sequence
from dataclasses import replace

from session_cluster.rollout.plan import (
    draining,
    logins,
    restarts,
    swap_into_redis,
    swap_out_of_redis,
)
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.choosing import batches, method_of, target_of
from session_cluster.rollout.plan.draft import Draft
from session_cluster.rollout.plan.model import (
    AFTER_LINGER,
    IN_REDIS,
    Goal,
    Method,
    Plan,
    Site,
    Slot,
    keys_of,
)
from session_cluster.rollout.plan.projection import Projection


def plan_rollout(site: Site, goal: Goal) -> Plan:
    draft = Draft(future := Projection(site, goal))
    draft.add(
        Action.REVERT, [slot.running() for slot in future.slots.values() if slot.is_suspended]
    )
    draining.free_slots(draft)
    if goal.suspends:
        restarts.suspend_for_patch(draft, goal.suspends)
        return draft.plan
    if goal.resumes:
        draft.add(Action.CHECK, future.in_use(goal.resumes))
    if goal.migrates == "breaking":
        restarts.pause_for_migration(draft)
    _update_servers(draft)
    _hand_over(draft)
    if goal.draining != "keep" or not goal.lingers:
        logins.bypass(draft, future.draining())
    watched = _watched(draft) if goal.watches else []
    stopping = _restart_draining_slots(draft)
    _cut_over_and_watch(draft, stopping, watched)
    # A swap moves the sessions only after the watch. If the watch triggers a rollback, most
    # sessions are therefore still where the previous revision expects them.
    draining.finish_swap(draft)
    swap_out_of_redis.count_abandoned_sessions(draft)
    return draft.plan


def _update_servers(draft: Draft) -> None:
    """Start the desired revision on each server that lacks it, then check and activate it."""
    future = draft.future
    targets = [slot for server in future.site.servers if (slot := target_of(future, server))]
    swap_into_redis.assess(draft, targets)
    targets = swap_out_of_redis.with_exports(draft, targets)
    for number, batch in enumerate(batches(future, targets)):
        for slot in batch:
            _note_method(draft, slot)
        restarts.start(draft, [slot for slot in batch if not future.runs_as(slot)])
        draft.add(Action.CHECK, batch)
        draft.add(Action.TRY_REDIS, swap_into_redis.serializer_trials(future, draft.plan, batch))
        others = [other for other in map(future.other, batch) if other.state != "empty"]
        draft.add(Action.TRY_MOVE, (s for s in others if swap_into_redis.will_try_move(future, s)))
        for other in others:
            future.note(replace(other, state="draining", until=0))
        draft.add(Action.ACCEPT, batch)
        draft.plan.rollback_points.append(draft.projected_site())
        if future.goal.migrates == "compatible" and number == 0:
            running = {slot.revision: slot for slot in future.outdated() if slot.answers}
            draft.add(Action.RECHECK, running.values())


def _note_method(draft: Draft, new: Slot) -> None:
    method, other = method_of(draft.future, new), draft.future.other(new)
    draft.plan.methods.setdefault(method, []).append(new)
    if method is Method.BLUE_GREEN and other.profile.saves_sessions and not other.runs:
        # The old slot gets no route, although systemd may restart it before the cutover.
        draft.note_uncountable_loss(other.place)
    is_leaving_redis = other.state == "active" and other.profile.in_redis
    if is_leaving_redis and not (new.profile.in_redis or draft.future.in_redis()):
        # Until that JVM is back, its visitors reach the new one, which gives them new sessions.
        draft.count_loss(IN_REDIS, 0 if draft.future.site.sessions_in_redis == 0 else None)
    draft.plan.replaced += [
        replace(old, runs=old.runs and old.key not in draft.future.paused)
        for old in draft.future.active(new.server)
        if old.revision not in ("", new.revision)
    ]


def _hand_over(draft: Draft) -> None:
    future, goal = draft.future, draft.future.goal
    if goal.draining != "keep":
        draining.hand_over(draft, future.draining(), goal.evicts)
    elif not goal.lingers:
        # If a slot has a deadline, an earlier run has already decided to let that slot drain.
        draining.hand_over(draft, (slot for slot in future.draining() if not slot.until))


def _watched(draft: Draft) -> list[Slot]:
    """Return the slots to watch, including any whose watch an earlier run didn't finish."""
    active = draft.future.active()
    others = [draft.future.other(slot) for slot in active if slot.unwatched_since]
    draft.plan.replaced += [slot for slot in others if slot.answers]
    accepted = keys_of(draft.plan.slots(Action.ACCEPT)) if draft.plan.replaced else set()
    return [slot for slot in active if slot.unwatched_since or slot.key in accepted]


def _restart_draining_slots(draft: Draft) -> list[Slot]:
    """Restart the draining slots that need the active revision; return those that must stop."""
    restarting, stopping, draft.plan.unmoved = draining.fates(draft.future)
    forced = [slot for slot in restarting if draining.is_restart_forced(draft.future, slot)]
    # The recursion below takes care of the optional restarts.
    restarting = forced or restarting
    restarts.start(draft, restarting, is_optional=not forced)
    draft.add(Action.CHECK, restarting)
    draft.add(Action.ACCEPT, restarting)
    # A slot that was down now takes part in a move out of Redis, and may rule that move out. The
    # slots that were left to the move then need the active revision too.
    return _restart_draining_slots(draft) if restarting else stopping


def _cut_over_and_watch(draft: Draft, stopping: Sequence[Slot], watched: Sequence[Slot]) -> None:
    """Load the final routing, stop `stopping`, and give the other draining slots a deadline."""
    future = draft.future
    # Keep the previous release running for a possible rollback until the watch ends.
    replaced = keys_of(slot for slot in draft.plan.replaced if slot.runs)
    standby = [slot for slot in stopping if watched and slot.runs and slot.key in replaced]
    stopping = [slot for slot in stopping if slot not in standby]
    untimed = [slot for slot in future.draining() if not slot.until and slot not in stopping]
    for slot in untimed:
        future.note(replace(slot, until=AFTER_LINGER))
    draft.stop(stopping, is_final=True)
    # Send the deadline to the app servers only after the nginx reload in `stop`. A server that got
    # the deadline earlier could stop a slot that nginx still treats as active.
    draft.add(Action.DRAIN, [future.slots[slot.key] for slot in untimed])
    draft.plan.rollback_points.append(draft.projected_site())
    draft.add(Action.WATCH, [future.slots[slot.key] for slot in watched])
    emptied = [future.note_stop(slot) for slot in standby]
    # The `standby` slots are normally no longer nginx backends. During a handover (`is_shared`),
    # however, nginx uses a standby slot as the active slot's fallback, so reload nginx first.
    if any(slot.is_shared for slot in standby):
        draft.route(is_final=True)
    draft.add(Action.STOP, emptied, is_optional=True)
