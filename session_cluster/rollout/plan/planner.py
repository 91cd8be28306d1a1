"""Decides the steps of every rollout, as a pure function of the hosts' state.

A rollout brings a revision (a release plus its settings) to one of each server's two slots (JVM
instances, blue or green). A run (one execution of a command) may be killed after any step, so each
step keeps these invariants:
1. Every nginx backend is running, has a fallback, or is held (nginx delays its requests).
2. No visitor reaches a revision that hasn't passed its health checks.
3. No session ends unless the plan reports the loss in `Plan.losses`.
4. A session that has ended never becomes valid again.
5. No visitor reaches the previous revision while a run carries out a database migration that
   breaks that revision.

A slot's session profile determines where its sessions are: in memory (`sticky`) or in Redis
(`clustered`). A draining slot has been replaced by the active slot, but may still serve its
existing visitors. The setting `linger` limits how long a slot drains.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from hashlib import sha256
from math import ceil

from roles.agent.hold.backends import STANDBY
from roles.agent.slots.names import FAMILY_LENGTH, State, families_of, merged_prefixes, other_slot
from roles.lb.backends import ID_LENGTH, Backend
from roles.profile import Profile
from session_cluster.rollout.plan.advice import deploy_command
from session_cluster.rollout.plan.id_prefixes import (
    hides_redis_sessions,
    hosts_by_prefix,
    share_out,
    stale_slot_ids,
    valid_families,
)
from session_cluster.rollout.plan.model import (
    AFTER_LINGER,
    IN_REDIS,
    Action,
    Goal,
    Method,
    Plan,
    Server,
    Site,
    Slot,
    Step,
    keys_of,
)

# A session takes more memory in Redis than the size of its serialized attributes.
REDIS_OVERHEAD = 1.25
SWAP_WITHOUT_MOVE_ADVICE = (
    "To swap without moving them, add `--data handover=false`: they then drain, or end if the "
    "server restarts in place."
)
RELEASE_FIX_FIRST = (
    "These sessions hold the running release's objects, so release a fix before the swap: run "
    f"{deploy_command(Profile.STICKY)}, and wait until the draining slots have stopped"
)


def breaks_new_visitors(reason: str, is_doubtful: bool) -> str:
    if is_doubtful:
        return (
            f"The sessions show that new visitors may fail in `clustered`, because {reason}. If "
            "the app refills that value whenever it is missing, add `--data handover=false`."
        )
    return f"The sessions show that new visitors would fail in `clustered`, because {reason}."


def unfit_for_redis(slot: Slot, reason: str) -> str:
    return (
        f"The sessions on {slot} can't move into Redis, because {reason}. "
        f"{SWAP_WITHOUT_MOVE_ADVICE}"
    )


def unfit_for_memory(slot: Slot, reason: str) -> str:
    return (
        f"The sessions in Redis can't move to {slot}, because {reason}. {SWAP_WITHOUT_MOVE_ADVICE}"
    )


def plan_rollout(site: Site, goal: Goal) -> Plan:
    planner = Planner(site, goal)
    planner.revert_unfinished()
    planner.free_slots()
    if goal.suspends:
        planner.suspend_for_patch()
    else:
        planner.check_after_patch()
        planner.update_servers()
        planner.finish_draining()
    return planner.plan


class Planner:
    """Builds a plan step by step. `slots` holds each slot's state after the steps added so far."""

    def __init__(self, site: Site, goal: Goal) -> None:
        self.site, self.goal, self.plan = site, goal, Plan()
        self.slots = {slot.key: slot for slot in site.slots}
        # The distinct backend lists that the load balancers have after the steps added so far. If
        # all load balancers agree, the set contains one list.
        self.loaded = set(site.loaded)
        # The slots that are stopped for a migration, with their sessions saved and requests held.
        self.paused = set[str]()
        # The slots that restart in place from `clustered` to `sticky`, as they will be after the
        # restart. nginx is configured with this future state before the restart begins.
        self.successors: dict[str, Slot] = {}
        self.hosts_by_prefix = hosts_by_prefix(site)
        # Whether a reload may end sessions that no host will report.
        self.has_uncountable_loss = False
        self._drop_foreign_prefixes()
        self.stale_ids = stale_slot_ids(site)
        for slot in self._slots_in_state("active"):
            if slot.server in goal.failing:
                self._note(replace(slot, answers=False))
        for slot in self._slots_in_state("draining"):
            if slot.is_shared:
                self._note_sharing(slot)

    # The planning stages, in the order in which they run.

    def revert_unfinished(self) -> None:
        self._add("revert", [_running(slot) for slot in self.slots.values() if slot.is_suspended])

    def free_slots(self) -> None:
        """Stop the draining slots that block the rollout, if their visitors don't need them."""
        if self.goal.suspends:
            # Complete any handover (the move of in-memory sessions to the active JVM) by stopping
            # the draining slot. The server is about to be patched and may reboot. A reboot during a
            # handover would lose sessions.
            draining = self._slots_in_state("draining", self.goal.suspends)
            self._stop([slot for slot in draining if slot.is_shared])
        # If the active JVM has crashed and the draining JVM serves its visitors, make the draining
        # slot active again, and stop the crashed slot.
        for slot in filter(self._serves_as_fallback, self._blocking_slots()):
            crashed = self._other(slot)
            self._add("accept", [replace(slot, state="active", until=0)])
            self._stop([crashed])
        for slot in filter(self._is_vacant, self._blocking_slots()):
            self._note(replace(slot, sessions=0, can_share=False))
        self._share(filter(self._must_hand_over, self._blocking_slots()))
        self._move(slot for slot in self._blocking_slots() if self._has_other_profile(slot))
        if any(s.profile.in_redis and self._has_other_profile(s) for s in self._blocking_slots()):
            self._move_out_of_redis()
        self._stop(list(filter(self._can_be_freed, self._blocking_slots())))

    def suspend_for_patch(self) -> None:
        slots = self._in_use(self.goal.suspends)
        self._hold(slots, slots)
        self._add("suspend", slots)

    def check_after_patch(self) -> None:
        if self.goal.resumes:
            self._add("check", self._in_use(self.goal.resumes))

    def update_servers(self) -> None:
        """Start the desired revision on each server that lacks it, then check and activate it."""
        if self.goal.migrates == "breaking":
            self._pause_previous()
        targets = [slot for server in self.site.servers if (slot := self._target(server))]
        self._note_swap(targets)
        self._refuse_unmovable_sessions(targets)
        self._refuse_redis_fault()
        targets = self._with_exports(targets)
        for number, batch in enumerate(self._batches(targets)):
            for slot in batch:
                self._note_method(slot)
            self._start([slot for slot in batch if not self._runs_as(slot)])
            self._add("check", batch)
            self._try_redis(batch)
            self._try_move(map(self._other, batch))
            for slot in batch:
                if (other := self._other(slot)).state != "empty":
                    self._note(replace(other, state="draining", until=0))
            self._add("accept", batch)
            if self.goal.migrates == "compatible" and number == 0:
                running = {slot.revision: slot for slot in self._previous() if slot.answers}
                self._add("recheck", running.values())

    def finish_draining(self) -> None:
        """Move the draining slots' sessions, cut over, watch for errors, and stop unused slots."""
        if self.goal.draining != "keep":
            self._share(self._slots_in_state("draining"))
        elif not self.goal.lingers:
            # Hand over only the sessions of slots that have no drain deadline (`until`) yet. If a
            # slot has a deadline, an earlier run has already decided to let that slot drain.
            self._share(slot for slot in self._slots_in_state("draining") if not slot.until)
        is_forced = self.goal.draining == "force" or bool(self.paused)
        restarting, stopping = self._to_restart_and_to_stop(is_forced)
        watched = self._watched()
        # Keep the previous release running for a possible rollback until the watch (the monitoring
        # of errors after the cutover) ends.
        replaced = keys_of(slot for slot in self.plan.replaced if slot.runs)
        standby = [slot for slot in stopping if watched and slot.runs and slot.key in replaced]
        stopping = [slot for slot in stopping if slot not in standby]

        self._start(restarting, is_optional=not is_forced)
        self._add("check", restarting)
        self._add("accept", restarting)
        self._cut_over(stopping)
        if watched:
            self._watch(watched, standby)
        self._finish_swap()
        uses_redis = any(slot.profile.in_redis for slot in self.slots.values())
        if self._had_redis() and not uses_redis and not self.plan.moves_out_of_redis:
            self._count_redis_loss()

    # Updating a server.

    def _target(self, server: Server) -> Slot | None:
        """Return the slot that becomes active on a server; None if nothing needs to change."""
        if server.name not in self.goal.revisions:
            return None
        slots = [self.slots[slot.key] for slot in server.slots]
        active, other = sorted(slots, key=lambda slot: slot.state != "active")
        in_place, blue_green = self._updated(active, other), self._updated(other, active)
        can_move = not (active.redis_obstacle or self._would_get_visitors_of(other, active))
        in_place = replace(in_place, takes_saved=can_move and self._will_move_to_redis(active))
        if self._runs_as(in_place):
            return None
        if self._runs_as(blue_green) and other.answers:
            return blue_green
        if server.obstacle or len(self.goal.ports) == 1 or active.state == "empty":
            return in_place
        if active.key in self.paused and (
            active.profile == in_place.profile or in_place.takes_saved
        ):
            return in_place
        cost_in_place = self._cost(active, in_place)
        prefers_one_jvm = bool(server.drawback) or not active.runs
        if prefers_one_jvm and cost_in_place == 0:
            return in_place
        return in_place if cost_in_place < self._cost(other, blue_green) else blue_green

    def _would_get_visitors_of(self, draining: Slot, active: Slot) -> bool:
        """Return whether nginx routes `active`'s visitors to `draining` once `active`'s ID is gone.

        Their sessions would then be unreachable in Redis.
        """
        is_routed = draining.profile.pins_visitors and draining in self._in_use(draining.server)
        ids = (active.id, *active.families)
        return is_routed and any(each.startswith(draining.families) for each in ids)

    def _updated(self, slot: Slot, other: Slot) -> Slot:
        """Return a slot as it would be if it were active with the desired revision."""
        revision, profile = self.goal.revisions[slot.server]
        free = [port for port in self.goal.ports if port != other.port] or [slot.port]
        port = slot.port if slot.port in free else free[0]
        new = _running(
            replace(slot, state="active", revision=revision, profile=profile, port=port, until=0)
        )
        if self._runs_as(new):
            return new
        # Assume that the new JVM can move sessions. Its capabilities are unknown until it starts.
        new = replace(
            new,
            can_share=profile.saves_sessions,
            can_give=profile.saves_sessions,
            can_take=profile.in_redis,
            can_export=profile.in_redis,
            can_import=profile.saves_sessions,
            prefixes=slot.prefixes if self._keeps_prefixes(slot, profile) else "",
            reason_to_stay="",
            is_vacant=False,
            unwatched_since=0,
        )
        if profile == slot.profile and len(slot.id) == ID_LENGTH and slot.id not in self.stale_ids:
            return new
        # Give the slot a new ID, so that the cookies of its earlier sessions no longer route to it.
        identity = self._new_id(new, other)
        families = self._families_in_redis(slot, other) if profile.in_redis else ()
        new = replace(new, id=identity, families=families, sessions=0, unsaveable=0, unchecked=0)
        return replace(new, redis_fault="", redis_obstacle="", kilobytes=0)

    def _keeps_prefixes(self, slot: Slot, next_profile: Profile) -> bool:
        """Return whether a slot keeps its prefixes when it restarts with `next_profile`.

        A move out of Redis divides the sessions by the first character of their IDs, the prefix.
        For example, nginx then sends even prefixes to app1 and odd prefixes to app2. Each slot
        creates new session IDs only with its own prefixes.
        """
        # If app1 returns to Redis while app2 is still `sticky`, app1 must keep its prefixes.
        # Otherwise app1 could create the session "9...". nginx would send that visitor to app2,
        # which doesn't read from Redis.
        return (
            self._others_own_prefixes(slot)
            if next_profile.in_redis
            else next_profile == slot.profile
        )

    def _others_own_prefixes(self, slot: Slot) -> bool:
        return any(each.prefixes and each.key != slot.key for each in self._in_memory())

    def _families_in_redis(self, slot: Slot, other: Slot) -> tuple[str, ...]:
        """Return the families for a slot that starts to use Redis.

        A family is the start of a former slot ID. nginx uses families to route older sessions:
        1. app1's slot has the ID 3fa85f6457, and creates the session "9C41.3fa85f6457" in memory.
        2. The session moves into Redis. The slot's ID changes, but the session's ID stays the same.
        3. The slot has the family "3fa85f", so nginx still sends the session's requests to app1.

        Families are needed only while another slot is `sticky` and owns prefixes. If that slot owns
        the prefix "9", it would otherwise get these requests, and fail to find the session.
        """
        if not self._others_own_prefixes(slot):
            return ()
        inherited = other.families if other.profile.in_redis else ()
        return families_of([slot.id, *slot.families, *inherited])

    def _new_id(self, slot: Slot, other: Slot) -> str:
        seed = f"{self.goal.lock_id} {self.site.now} {slot} {slot.id}"
        identity = sha256(seed.encode()).hexdigest()[:ID_LENGTH]
        if not (slot.profile.pins_visitors and other.profile.pins_visitors):
            return identity
        # Cookies still name the family's earlier IDs, and four random digits could repeat one. The
        # clock's last digits repeat only after 18 hours.
        times = (f"{self.site.now + later:08x}" for later in (0, 1))
        family = (other.id + identity)[:FAMILY_LENGTH]
        ids = (family + each[FAMILY_LENGTH - ID_LENGTH :] for each in times)
        return next(each for each in ids if each != other.id)

    def _cost(self, old: Slot, new: Slot) -> float:
        """Return the cost of restarting `old` as `new`, in lost sessions.

        A restart that preserves all sessions costs 0. Any other restart costs the expected loss
        plus 1. The extra 1 keeps the cost above 0 for a slot that has no sessions now, because a
        visitor may still log in before the restart.
        """
        if old not in self._in_use(old.server):
            return 0
        if old.profile == new.profile and self._survives_restart(old):
            return 0
        loss = self.site.sessions_in_redis if old.profile.in_redis else self._loss(old, new.profile)
        return float("inf") if loss is None else loss + 1

    def _batches(self, targets: list[Slot]) -> Iterator[list[Slot]]:
        """Yield the targets in batches. Slots that aren't in rotation come first, all at once."""

        def serves(slot: Slot) -> bool:
            return self.slots[slot.key] in self._serving()

        if targets and (self.goal.migrates or not self._slots_in_state("active")):
            # Start one server first, so that only one JVM migrates or initialises the database.
            targets.sort(key=serves)
            yield [targets.pop(0)]
        waiting = list(filter(serves, targets))
        if out_of_rotation := [slot for slot in targets if slot not in waiting]:
            yield out_of_rotation
        while waiting:
            size = max(1, min(self.goal.batch, len(self._serving()) - self.goal.keep))
            yield waiting[:size]
            del waiting[:size]

    def _note_method(self, new: Slot) -> None:
        self.plan.methods.setdefault(self._method(new), []).append(new)
        old = self._other(new)
        if self._method(new) == "blue-green" and old.profile.saves_sessions and not old.runs:
            # The old slot gets no route, although systemd may restart it before the cutover.
            self._count_loss(f"on {old}", None)
            self.has_uncountable_loss = True
        self.plan.replaced += [
            replace(old, runs=old.runs and old.key not in self.paused)
            for old in self._slots_in_state("active", new.server)
            if old.revision not in ("", new.revision)
        ]

    def _method(self, new: Slot) -> Method:
        if not self._slots_in_state("active", new.server):
            return "first"
        if self._runs_as(new):
            return "running"
        return "in place" if self.slots[new.key].state == "active" else "blue-green"

    def _pause_previous(self) -> None:
        previous = self._previous()
        in_use = [slot for slot in previous if slot in self._in_use(slot.server)]
        self.paused = keys_of(in_use)
        self.plan.held += in_use
        self._route()
        self._add("suspend", in_use)
        self._add("stop", [self._note_stop(slot) for slot in previous if slot not in in_use])

    def _previous(self) -> list[Slot]:
        """Return the slots whose revision differs from their server's desired revision."""
        return [
            slot
            for slot in self.slots.values()
            if slot.state != "empty" and slot.server in self.goal.revisions
            if slot.revision != self.goal.revisions[slot.server][0]
        ]

    # Draining slots.

    def _to_restart_and_to_stop(self, is_forced: bool) -> tuple[list[Slot], list[Slot]]:
        """Return the draining slots to restart with the active revision, and the slots to stop."""
        restarting, stopping = [], []
        for slot in self._slots_in_state("draining"):
            if (
                self._serves_as_fallback(slot)
                or self._can_move_to_redis(slot)
                or self._can_move_out(slot)
            ):
                continue
            # A server has no active slot if its first deploy was interrupted just before "accept".
            revision = (self._slots_in_state("active", slot.server) or [slot])[0].revision
            must_move = self.goal.draining in ("move", "force") or slot.key in self.paused
            moves = must_move and slot.revision != revision
            # `drain` has no revision to enforce, so it ends sessions only when told to "stop".
            may_end = is_forced or bool(self.goal.revisions) or slot.loss() == 0
            is_lost = moves and may_end and slot.profile.saves_sessions and slot.unsaveable is None
            if is_lost or self.goal.draining == "stop" or slot not in self._in_use(slot.server):
                stopping.append(slot)
            elif moves and (is_forced or self._survives_restart(slot)):
                # If the kit supports the app's Spring Session setup, the restarted JVM can export
                # sessions from Redis. A running JVM reports that support as `can_take`. Accept the
                # report of any slot, because this slot's JVM may have crashed.
                exports = slot.profile.in_redis and any(s.can_take for s in self.slots.values())
                restarted = replace(slot, revision=revision, until=0, can_export=exports)
                restarting.append(_running(restarted))
            elif moves:
                self.plan.unmoved.append(slot)
        return restarting, stopping

    def _cut_over(self, stopping: Sequence[Slot]) -> None:
        """Load the final routing, stop `stopping`, and give the other draining slots a deadline.

        The deadline comes from the setting `linger`: how long a draining slot may keep its release.
        """
        untimed = [s for s in self._slots_in_state("draining") if not s.until and s not in stopping]
        for slot in untimed:
            self._note(replace(slot, until=AFTER_LINGER))
        self._stop(stopping, is_final=True)
        # Send the deadline to the app servers only after the nginx reload in `_stop`. A server that
        # got the deadline earlier could stop a slot that nginx still treats as active.
        self._add("drain", [self.slots[slot.key] for slot in untimed])

    def _watched(self) -> list[Slot]:
        """Return the slots to watch, including any whose watch an earlier run didn't finish."""
        if not self.goal.watches:
            return []
        active = self._slots_in_state("active")
        others = [self._other(slot) for slot in active if slot.unwatched_since]
        self.plan.replaced += [slot for slot in others if slot.answers]
        accepted = keys_of(self.plan.slots("accept")) if self.plan.replaced else set()
        return [slot for slot in active if slot.unwatched_since or slot.key in accepted]

    def _watch(self, watched: Sequence[Slot], standby: Sequence[Slot]) -> None:
        self._add("watch", [self.slots[slot.key] for slot in watched])
        emptied = [self._note_stop(slot) for slot in standby]
        # Stop the `standby` slots, which have kept the previous release running during the watch.
        # They are normally no longer nginx backends. During a handover (`is_shared`), however,
        # nginx uses a standby slot as the active slot's fallback, so reload nginx first.
        if any(slot.is_shared for slot in standby):
            self._route(is_final=True)
        self._add("stop", emptied, is_optional=True)

    def _blocking_slots(self) -> list[Slot]:
        return list(filter(self._blocks_rollout, self._slots_in_state("draining")))

    def _blocks_rollout(self, slot: Slot) -> bool:
        """Return whether a draining slot blocks the rollout.

        That is the case if the server must start a new JVM, or may run only one JVM.
        """
        if slot.server not in self.goal.revisions:
            return False
        active = self._other(slot)
        is_reused = self._runs_as(self._updated(slot, active)) and slot.answers
        starts = not (is_reused or self._runs_as(self._updated(active, slot)))
        return len(self.goal.ports) == 1 or (starts and active.state == "active")

    def _serves_as_fallback(self, slot: Slot) -> bool:
        """Return whether a draining slot serves the visitors of an active slot that is down."""
        return slot.is_shared and slot.answers and not self._other(slot).answers

    def _is_vacant(self, slot: Slot) -> bool:
        """Return whether a draining slot has no real visitors, and will get no new visitors."""
        if not slot.profile.in_redis:
            return slot.is_vacant and not slot.is_shared
        has_left_redis = not any(each.profile.in_redis for each in self._slots_in_state("active"))
        is_empty = bool(slot.until) and self.site.sessions_in_redis == 0
        return has_left_redis and (slot.is_vacant or is_empty)

    def _must_hand_over(self, slot: Slot) -> bool:
        """Return whether a draining slot that blocks the rollout must hand its sessions over.

        A handover is the normal way to free the slot. The exception is a deploy with `linger`, on a
        server with a port for each slot. That deploy can restart the slot with the new revision,
        which saves and reloads the sessions. The exception requires an unchanged session profile.
        """
        is_two_port_deploy = self.goal.draining == "keep" and len(self.goal.ports) > 1
        return not (self.goal.lingers and is_two_port_deploy) or self._has_other_profile(slot)

    def _can_hand_over(self, slot: Slot) -> bool:
        """Return whether the active slot is expected to accept a draining slot's sessions."""
        if not self.goal.hands_over or slot.is_shared:
            return False
        if slot.reason_to_stay or slot.key in self.goal.staying:
            return False
        other = self._other(slot)
        return other.state == "active" and all(
            each.can_share and each.answers and each.key not in self.paused
            for each in (slot, other)
        )

    def _can_be_freed(self, slot: Slot) -> bool:
        if slot.is_shared or self._is_vacant(slot):
            return True
        active = self._other(slot)
        has_swapped = self._has_other_profile(slot) and not self._has_other_profile(active)
        return len(self.goal.ports) == 1 and not has_swapped

    def _has_other_profile(self, slot: Slot) -> bool:
        return slot.profile != self.goal.revisions[slot.server][1]

    # The swap (change of the session profile) that moves sessions from memory into Redis.

    @property
    def _moves_sessions(self) -> bool:
        """Whether a swap moves the sessions. With `linger`, a deploy lets them drain instead."""
        return self.goal.hands_over and not (self.goal.lingers and self.goal.draining == "keep")

    def _will_move_to_redis(self, slot: Slot) -> bool:
        """Return whether an active slot's sessions are meant to move into Redis."""
        if slot.state != "active" or slot.server not in self.goal.revisions:
            return False
        is_swap = self.goal.revisions[slot.server][1].in_redis and slot.profile.saves_sessions
        return is_swap and slot.runs and slot.can_give and self._moves_sessions

    def _note_swap(self, targets: Sequence[Slot]) -> None:
        servers = [new.server for new in targets if new.profile.in_redis]
        self.plan.swapping = [
            slot
            for server in servers
            for slot in self._slots_in_state("active", server)
            if slot.profile in (Profile.STICKY, Profile.LOCAL)
        ]
        faulty = [slot for slot in self.plan.swapping if slot.redis_fault]
        if worst := min(faulty, key=lambda slot: slot.is_fault_doubtful, default=None):
            if worst.is_fault_doubtful and not self.goal.hands_over:
                self.plan.accepted_loss = worst.redis_fault
            else:
                self.plan.redis_fault = worst.redis_fault

    @property
    def _is_fault_doubtful(self) -> bool:
        return all(slot.is_fault_doubtful for slot in self.plan.swapping if slot.redis_fault)

    @property
    def _sessions_predict_faults(self) -> bool:
        """Whether the live sessions show what new visitors will store after a swap.

        They don't in a rollback to another release, whose classes may differ. A recovery must
        never be refused, so it doesn't count either.
        """
        return self.goal.draining == "keep" or self.goal.restores_same_release

    def _refuse_redis_fault(self) -> None:
        """Refuse a swap after which new visitors would fail, whether or not the sessions move."""
        is_certain = self._sessions_predict_faults and not self.goal.may_have_own_serializer
        if self.plan.redis_fault and is_certain:
            reason = f"{self.plan.redis_fault}. {RELEASE_FIX_FIRST}"
            self.plan.refusal = breaks_new_visitors(reason, self._is_fault_doubtful)

    def _refuse_unmovable_sessions(self, targets: Sequence[Slot]) -> None:
        """Refuse a deploy if Redis lacks the memory, or sessions that should move would end.

        With a second JVM, sessions that can't move drain. A rollback is not refused.
        """
        if self.goal.draining != "keep":
            return
        givers = list(filter(self._will_move_to_redis, self.plan.swapping))
        needed = sum(slot.kilobytes for slot in givers if not slot.redis_obstacle)
        room = self.site.redis_room_kb
        if room is not None and needed * REDIS_OVERHEAD > room:
            self.plan.refusal = (
                f"Redis has room for {room // 1024} MB, and the sessions need about "
                f"{ceil(needed * REDIS_OVERHEAD / 1024)} MB. Raise redis_memory_percent. "
                f"{SWAP_WITHOUT_MOVE_ADVICE}"
            )
        for slot in givers:
            if slot.redis_obstacle and slot.key in keys_of(targets) | self.paused:
                reason = f"{slot.redis_obstacle}. {RELEASE_FIX_FIRST}"
                if slot.redis_fault:
                    reason += ". Only an app with its own serializer for Redis can skip that fix"
                self.plan.refusal = unfit_for_redis(slot, reason)

    def _will_try_move(self, slot: Slot) -> bool:
        is_movable = self._will_move_to_redis(slot) and not slot.redis_obstacle
        return self.goal.draining == "keep" and is_movable and slot.key not in self.paused

    def _try_move(self, slots: Iterable[Slot]) -> None:
        """In a deploy, test before the cutover whether the sessions can move into Redis.

        The test needs the new JVM, because only that JVM has the app's Redis serializer.
        """
        self._add("try_move", filter(self._will_try_move, slots))

    def _try_redis(self, batch: Sequence[Slot]) -> None:
        """Test sessions with the app's own serializer, unless their move includes such a test."""
        if not (self.goal.may_have_own_serializer and self._sessions_predict_faults):
            return
        # Use the fault of any server, so that the swap fails before the first server has visitors.
        fault = self.plan.redis_fault
        untried = {
            slot.server
            for slot in self.plan.swapping
            if slot.sessions != 0
            and not (self._will_try_move(slot) and slot.key not in keys_of(batch))
        }
        self._add(
            "try_redis",
            [
                replace(new, redis_fault=fault, is_fault_doubtful=self._is_fault_doubtful)
                for new in batch
                if fault or (new.server in untried and not new.takes_saved)
            ],
        )

    def _can_move_to_redis(self, slot: Slot) -> bool:
        """Return whether a draining slot's sessions are expected to be movable into Redis."""
        if not (self._moves_sessions and slot.can_give) or slot.redis_obstacle or slot.is_shared:
            return False
        pair = (slot, self._other(slot))
        if pair[1].state != "active" or not all(
            s.answers and s.key not in self.paused for s in pair
        ):
            return False
        # This server's active JVM (`pair[1]`) writes the sessions to Redis, and every active JVM
        # must find them there. Kit 0.4.0 and newer kits use different Redis keys for these
        # sessions. So if the writer was started by a newer kit, all active JVMs must be newer too.
        # `can_export` serves as the version check: only the newer JVMs have that flag.
        return all(
            each.profile.in_redis and each.can_take and (each.can_export or not pair[1].can_export)
            for each in self._slots_in_state("active")
        )

    def _move(self, slots: Iterable[Slot]) -> list[Slot]:
        """Move sessions into Redis where possible; return the slots that are empty afterwards."""
        able = [s for s in slots if self._can_move_to_redis(s) and s.key not in self.goal.staying]
        self._add("move", able)
        for slot in able:
            self._note(replace(slot, sessions=0, is_vacant=True))
        return [self.slots[slot.key] for slot in able]

    def _finish_swap(self) -> None:
        """Move the sessions into or out of Redis, and stop the emptied slots.

        The sessions move only after the watch. If the watch triggers a rollback, most sessions are
        therefore still where the previous revision expects them.
        """
        self._move_out_of_redis()
        draining = self._slots_in_state("draining")
        stopping = self._move(draining) + [
            s for s in draining if s.profile.in_redis and s.is_vacant
        ]
        if self.goal.draining == "stop":
            draining = self._slots_in_state("draining")
            stopping = [s for s in draining if self._can_move_to_redis(s) or self._can_move_out(s)]
        if stopping:
            self._stop(stopping, is_final=True)

    # The swap that moves sessions from Redis into memory.

    def _redis_slots(self) -> list[Slot]:
        """Return the slots that serve visitors from Redis now."""
        in_use = (slot for server in self.site.servers for slot in self._in_use(server.name))
        return [slot for slot in in_use if slot.profile.in_redis and slot.answers]

    def _exporters(self) -> list[Slot]:
        """Return the slots that use Redis if all are ready to export their sessions, or else [].

        A slot is ready if it is draining, and its server's other JVM can import sessions.
        """

        def is_ready(slot: Slot) -> bool:
            other = self._other(slot)
            is_able = slot.can_export and other.can_import and other.answers
            return is_able and slot.state == "draining" and slot.key not in self.paused

        slots = self._redis_slots()
        all_active_are_sticky = all(
            slot.profile.saves_sessions for slot in self._slots_in_state("active")
        )
        return slots if all_active_are_sticky and all(map(is_ready, slots)) else []

    def _can_move_out(self, slot: Slot) -> bool:
        is_possible = self._moves_sessions and not self.site.reason_to_stay_in_redis
        return is_possible and slot in self._exporters()

    def _move_out_of_redis(self) -> None:
        """Route visitors with a session in Redis to the `sticky` slots, then move the sessions.

        If a request's session is still in Redis, the `sticky` slot forwards the request to the
        draining slot, which uses Redis.
        """
        exporters = [slot for slot in self._exporters() if not slot.is_vacant]
        if not exporters:
            return
        self._stop_crashed_redis_slots()
        importers, unassigned = list(map(self._other, exporters)), dict(self.slots)
        if not self._assign(importers):
            return
        exporters = list(map(self._other, importers))
        moving = [
            slot
            for slot in exporters
            if self._can_move_out(slot) and slot.key not in self.goal.staying_in_redis
        ]
        has_cut_over = self.plan.cutover is not None
        # After the cutover, nginx needs another reload only if `_assign` has changed a slot.
        if not has_cut_over or self.slots != unassigned:
            # Reload even if `moving` is empty, so that all new logins go to the `sticky` slots.
            # Otherwise, new sessions in Redis could keep the draining slots running.
            self._route(drains=any(map(self._can_move_out, exporters)), is_final=has_cut_over)
        self._add("move_out", moving)
        for slot in moving:
            self._note(replace(slot, is_vacant=True))

    def _stop_crashed_redis_slots(self) -> None:
        """Stop the slots that miss a move out of Redis, so that they keep no outdated routes."""
        crashed = [
            slot
            for slot in self._slots_in_state("draining")
            if slot.profile.in_redis and not slot.answers
            if not self._has_exclusive_redis_sessions(slot)
        ]
        if crashed:
            self._stop(crashed, is_final=self.plan.cutover is not None)

    def _assign(self, slots: Sequence[Slot]) -> bool:
        """Divide the sessions in Redis among `slots`, by the first character of the session ID.

        Returns False, and adds no step, if the assignment has already failed on an affected slot
        during this run.
        """
        shares = share_out(slots, self.slots.values())
        assigned = (
            replace(s, prefixes=shares[s.key], families=self._imported_families(s, shares[s.key]))
            for s in slots
        )
        changed = [slot for slot in assigned if slot not in slots or self._exporter_lacks(slot)]
        if keys_of(changed) & self.goal.unassigned:
            return False
        self._add("assign", changed)
        for slot in changed:
            if (other := self._other(slot)).profile.in_redis:
                self._note(replace(other, prefixes=slot.prefixes))
        # Count a loss if the prefixes are assigned too late. For example:
        # 1. app1 is already `sticky`, and owns the prefix "4".
        # 2. app2 has used Redis without prefixes, and has created the session "4...".
        # 3. nginx sends that visitor to app1, which no longer imports sessions from Redis.
        servers = {slot.server for slot in slots}
        has_other_owner = any(s.prefixes and s.server not in servers for s in self._in_memory())
        if has_other_owner and not all(slot.prefixes for slot in slots):
            self._count_redis_loss()
        return True

    def _imported_families(self, slot: Slot, share: str) -> tuple[str, ...]:
        """Return the families whose sessions move from Redis to `slot`, whatever their prefix."""
        families = [*slot.families, *self._other(slot).families]
        # Redis may have sessions of an older slot's relatives. A later route for that family would
        # override their prefixes, so they need that route from the start.
        is_older = any(each.id == slot.id for each in self.site.slots)
        if is_older and slot.profile.pins_visitors and share and not slot.prefixes:
            families.append(slot.id)
        return families_of(families)

    def _exporter_lacks(self, importer: Slot) -> bool:
        """Return whether the slot that uses Redis has yet to learn `importer`'s prefixes."""
        other = self._other(importer)
        return other.profile.in_redis and other.prefixes != importer.prefixes

    def _with_exports(self, targets: list[Slot]) -> list[Slot]:
        """Return `targets`, marking the slots that load sessions from Redis as they restart.

        This applies only if every slot that uses Redis restarts in place as `sticky`. The sessions
        are then divided among these slots.
        """
        slots = self._redis_slots()
        restarting = keys_of(slot for slot in targets if slot.profile.saves_sessions)
        if not slots or self.paused or self.site.reason_to_stay_in_redis:
            return targets
        if not self.goal.hands_over or not all(
            slot.can_export and slot.key in restarting and self._other(slot).state == "empty"
            for slot in slots
        ):
            return targets
        self._assign(slots)
        return [self._as_successor(s) if s.key in keys_of(slots) else s for s in targets]

    def _as_successor(self, new: Slot) -> Slot:
        old = self.slots[new.key]
        # The restart changes the slot's ID, so keep the old ID as an alias in `families`. During
        # the restart, nginx queries the kit's hold service for each delayed request's backend.
        # nginx workers from before the last reload still name the slot by its old ID. The hold
        # service then finds the slot through the alias.
        families = families_of([old.id, *old.families])
        return replace(new, loads_exported=True, prefixes=old.prefixes, families=families)

    def _route_ahead_of_export(self, slots: Sequence[Slot]) -> None:
        """Before slots restart in place as `sticky`, make nginx route as it will after the restart.

        That routing works for both the old and the new JVM, so it remains correct if the run is
        killed before the restart.
        """
        exporting = {slot.key: slot for slot in slots if slot.loads_exported}
        self.successors |= exporting
        if exporting and len(self._redis_slots()) > 1:
            # Reload nginx, and wait for open requests to finish. Until this reload, round robin has
            # spread each session's requests over all servers. So another server may still be using
            # a session that is about to leave Redis.
            self._route(drains=True)

    def _in_memory(self) -> list[Slot]:
        """Return the slots that nginx treats as having their sessions in memory."""
        in_use = (slot for server in self.site.servers for slot in self._in_use(server.name))
        routed = (self.successors.get(slot.key, slot) for slot in in_use)
        return [slot for slot in routed if slot.profile.pins_visitors]

    def _has_exclusive_redis_sessions(self, slot: Slot) -> bool:
        """Return whether some of the sessions in Redis can be served only by this slot."""
        other = self._other(slot)
        is_behind_owner = other.profile.pins_visitors and bool(other.prefixes)
        return slot.profile.in_redis and (is_behind_owner or slot.key in self.successors)

    def _count_exclusive_redis_loss(self, leaving: Slot) -> None:
        """Count the Redis sessions as lost if some of them can be served only by `leaving`."""
        if self._has_exclusive_redis_sessions(leaving) and not leaving.is_vacant:
            self._count_redis_loss()

    # Adding steps, together with the nginx reloads and the session losses that they cause.

    def _add(self, action: Action, slots: Iterable[Slot], is_optional: bool = False) -> None:
        """Add a step, unless it has no slots."""
        if not (slots := tuple(slots)):
            return
        is_export = action == "start" and any(slot.loads_exported for slot in slots)
        leaves_redis = is_export or action == "move_out"
        owners = (*self._in_memory(), *self._redis_slots()) if leaves_redis else ()
        # A removed server may have moved sessions into Redis, and may still forward their requests.
        # It can't follow these sessions into the memory of another server.
        has_removed = any(each.state == "removed" for loaded in self.loaded for each in loaded)
        strands = leaves_redis and (has_removed or self.site.may_have_outdated_cookies)
        self._append(
            Step(action, slots, strands_sessions=strands, is_optional=is_optional, owners=owners)
        )
        # A slot that is started or checked is only a candidate. Its state changes with "accept".
        if action not in ("start", "check", "try_redis"):
            self.slots |= {slot.key: slot for slot in slots}
        if action in ("accept", "stop"):
            self.paused -= keys_of(slots)

    def _append(self, step: Step) -> None:
        self.plan.steps.append(replace(step, cuts_off_redis=self.plan.gives_up_redis))

    def _start(self, slots: Sequence[Slot], is_optional: bool = False) -> None:
        if slots:
            self._route_ahead_of_export(slots)
            self._hold([self.slots[slot.key] for slot in slots], slots)
            self._add("start", slots, is_optional)

    def _share(self, slots: Iterable[Slot]) -> None:
        able = list(filter(self._can_hand_over, slots))
        self._add("share", able)
        for slot in able:
            self._note_sharing(slot)

    def _stop(self, slots: Sequence[Slot], is_final: bool = False) -> None:
        # An optional stop leaves a slot running if the slot has sessions that it can't hand over.
        is_optional = is_final and self.goal.draining in ("keep", "move")
        for slot in slots:
            if not (is_optional and slot.is_shared):
                self._count_loss(f"on {slot}", slot.loss())
                self._count_exclusive_redis_loss(slot)
                if slot.staying:
                    self.plan.cut_off.append(slot)
            self._note_stop(slot)
        if slots or is_final:
            self._route(drains=bool(slots), is_final=is_final)
        self._add("stop", [self.slots[slot.key] for slot in slots], is_optional)

    def _hold(self, slots: Sequence[Slot], next_states: Sequence[Slot]) -> None:
        """Keep all requests away from slots that are about to restart."""
        others = [slot for slot in self._serving() if slot not in slots]
        is_routed = any(slot in self._in_use(slot.server) for slot in slots)
        if leaving := [slot.server for slot in self._serving() if slot in slots]:
            self._add("probe", others)
            if 0 < len(others) < self.goal.keep:
                self.plan.refusal = (
                    f"{leaving[0]} needs a restart, which would leave fewer than {self.goal.keep} "
                    "app servers available. Start another one first, or lower rolling_keep."
                )
        if others:
            self._leave_redis_to_others(slots, next_states)
        served_elsewhere = {each.profile for each in others if not each.profile.pins_visitors}
        waiting = [
            slot
            for slot in slots
            if slot in self._in_use(slot.server)
            if slot.profile not in served_elsewhere or self._has_exclusive_redis_sessions(slot)
        ]
        self.plan.held += [slot for slot in waiting if slot.key not in self.paused]
        for old, new in zip(slots, next_states, strict=True):
            self._count_loss(f"on {old}", 0 if new.takes_saved else self._loss(old, new.profile))
            if not new.profile.in_redis and not new.loads_exported:
                self._count_exclusive_redis_loss(old)
        if self.goal.migrates == "compatible" and self.plan.slots("accept") and not is_routed:
            # Skip the reload, because it would send visitors to the new release too early. The
            # first server already runs that release in order to migrate the database. The cutover
            # must wait until the other servers are updated and the watch can begin. Skipping is
            # safe, because the restarting slots get no requests.
            return
        # Wait for open requests to finish only if no requests are held. During a hold, waiting for
        # one visitor's long download would delay all held requests.
        self._route(slots, drains=not (waiting or self.paused) and any(slot.runs for slot in slots))

    def _leave_redis_to_others(self, slots: Sequence[Slot], next_states: Sequence[Slot]) -> None:
        """Take slots out of rotation before they stop using Redis, if other slots still use Redis.

        Holding a slot's requests during the restart would not be enough:
        1. The slot restarts without Redis.
        2. The run is killed before the next nginx reload.
        3. The hold expires, and nginx still lists the slot as a backend that uses Redis.
        4. Visitors with a session in Redis reach the slot, which can't find their sessions.
        """
        in_use = (slot for server in self.site.servers for slot in self._in_use(server.name))
        if not any(slot.profile.in_redis and slot.answers for slot in in_use if slot not in slots):
            return
        for old, new in zip(slots, next_states, strict=True):
            if old.profile.in_redis and not new.profile.in_redis and not new.loads_exported:
                out, gone = replace(old, answers=False), Slot(old.server, old.name)
                self._note(out if old.state == "active" else gone)

    def _count_loss(self, where: str, sessions: int | None) -> None:
        if sessions != 0:
            self.plan.losses[where] = sessions

    def _count_redis_loss(self) -> None:
        self._count_loss(IN_REDIS, self.site.sessions_in_redis)
        gets_sessions = any(
            slot.state == "active" and slot.profile.in_redis and slot.id not in self.stale_ids
            for slot in self.site.slots
        )
        self.plan.gives_up_redis = gets_sessions or IN_REDIS in self.plan.losses

    # The nginx backends.

    def _route(
        self, held: Sequence[Slot] = (), drains: bool = False, is_final: bool = False
    ) -> None:
        """Add a reload if the backends have changed.

        With `is_final` (the cutover, or a clean-up after it), the step is added even if the
        backends are unchanged, because the step also installs the rest of nginx's configuration.
        """
        backends = [each for server in self.site.servers for each in self._backends(server, held)]
        routed = (*backends, *self._removed_backends(is_final))
        if self._slots_in_state("active") and (is_final or self.loaded != {routed}):
            revisions = tuple(slot.revision for slot in self._slots_in_state("active"))
            strands = self.has_uncountable_loss or self._strands_sessions(routed)
            hides = any(hides_redis_sessions(loaded, routed) for loaded in self.loaded)
            if hides or self._leaves_redis_on_absent_servers(routed):
                self._count_redis_loss()
            self._append(Step("route", (), routed, drains, is_final, revisions, strands))
            self.loaded = {routed}

    def _leaves_redis_on_absent_servers(self, routed: Sequence[Backend]) -> bool:
        """Return whether `routed` has no way to Redis, which only absent servers have used."""
        hosts = {each.host for loaded in self.loaded for each in loaded if each.profile.in_redis}
        has_redis = any(each.profile.in_redis for each in routed)
        return bool(hosts) and hosts.isdisjoint(self.site.present_hosts) and not has_redis

    def _strands_sessions(self, routed: Sequence[Backend]) -> bool:
        """Return whether `routed` lacks a route that leads to a removed or skipped server now."""
        present = self.site.present_hosts
        remaining = {(each.id, each.prefixes) for each in routed}
        return any(
            (each.id, each.prefixes) not in remaining
            for backends in self.loaded
            for each in backends
            if each.host not in present and each.profile.pins_visitors and each.state != STANDBY
            if each.state != "removed" or not 0 <= each.until < self.site.now
        )

    def _backends(self, server: Server, held: Sequence[Slot]) -> Iterator[Backend]:
        for slot in self._in_use(server.name):
            is_unfit = not slot.answers or slot.id in self.stale_ids
            is_out = slot.state == "active" and is_unfit and self._serving()
            is_held = slot in held or slot.key in self.paused
            routed = self.successors.get(slot.key, slot)
            yield Backend(
                routed.id,
                f"{server.host}:{slot.port}",
                routed.profile,
                "out" if is_out else slot.state,
                slot.until,
                self.goal.lock_id if is_held else "",
                routed.families,
                slot.prefixes,
            )
            if slot.is_shared:
                other = self._other(slot)
                yield Backend(other.id, f"{server.host}:{other.port}", other.profile, STANDBY)
        if not self._in_use(server.name):
            # Without a placeholder backend, ip_hash would reassign the other servers' visitors.
            identity = sha256(server.host.encode()).hexdigest()[:ID_LENGTH]
            yield Backend(identity, f"{server.host}:{self.goal.ports[0]}", Profile.NONE, "out")

    def _removed_backends(self, is_final: bool) -> Iterator[Backend]:
        """Yield the backends of servers that have left the inventory, but still keep visitors."""
        hosts = {server.host for server in self.site.servers}
        found = {each.id: each for backends in self.site.loaded for each in backends}
        for each in found.values():
            if each.host in hosts or not each.profile.pins_visitors or each.state == STANDBY:
                continue
            if each.state != "removed":
                self._count_loss(f"on {each.host} when linger ends", None)
                each = replace(each, state="removed", until=AFTER_LINGER)
            if (prefixes := self._prefixes_after_removal(each)) != each.prefixes:
                # Some sessions on the removed server may be reachable only by prefix.
                self._count_loss(f"on {each.host}", None)
                each = replace(each, prefixes=prefixes)
            if is_final and self.goal.draining == "stop":
                self._count_loss(f"on {each.host}", None)
            elif each.until == AFTER_LINGER or each.until >= self.site.now:
                yield each

    def _prefixes_after_removal(self, removed: Backend) -> str:
        """Return the prefixes that nginx can still route to a server that has been removed."""
        if any(slot.profile.in_redis for slot in self._slots_in_state("active")):
            # The ID of a session in Redis can begin with any prefix.
            return ""
        taken = "".join(slot.prefixes for slot in self.slots.values())
        return "".join(p for p in self._owned(removed.host, removed.prefixes) if p not in taken)

    # Tracking the state that the slots have after the steps added so far.

    def _note(self, slot: Slot) -> None:
        self.slots[slot.key] = slot

    def _drop_foreign_prefixes(self) -> None:
        """Leave each slot only the prefixes and families that its server owns."""
        for server in self.site.servers:
            for slot in server.slots:
                prefixes = self._owned(server.host, slot.prefixes)
                families = valid_families(self.site, server.host, slot)
                self._note(replace(slot, prefixes=prefixes, families=families))
        for each in (backend for backends in self.site.loaded for backend in backends):
            if each.prefixes != self._owned(each.host, each.prefixes):
                self._count_loss(f"on {each.host}", None)
                self.has_uncountable_loss = True

    def _owned(self, host: str, prefixes: str) -> str:
        return "".join(each for each in prefixes if self.hosts_by_prefix.get(each) == host)

    def _note_sharing(self, slot: Slot) -> None:
        """Record a handover, during which both slots can serve every session of their server."""
        pair = (slot, self._other(slot))
        families = families_of(name for each in pair for name in (each.id, *each.families))
        prefixes = merged_prefixes(*(each.prefixes for each in pair))
        counts = [each.sessions or 0 for each in pair]
        sessions = max(counts) if slot.is_shared else sum(counts)
        worst = min(pair, key=lambda each: (not each.redis_fault, each.is_fault_doubtful))
        obstacle = pair[0].redis_obstacle or pair[1].redis_obstacle
        for each in pair:
            joined = replace(
                each, is_shared=True, families=families, prefixes=prefixes, sessions=sessions
            )
            joined = replace(
                joined, redis_fault=worst.redis_fault, is_fault_doubtful=worst.is_fault_doubtful
            )
            self._note(replace(joined, redis_obstacle=obstacle))

    def _note_stop(self, slot: Slot) -> Slot:
        """Record that a slot stops, and return the empty slot."""
        if slot.is_shared:
            self._note(replace(self._other(slot), is_shared=False))
        self._note(Slot(slot.server, slot.name))
        return self.slots[slot.key]

    def _other(self, slot: Slot) -> Slot:
        return self.slots[Slot(slot.server, other_slot(slot.name)).key]

    def _slots_in_state(self, state: State, server: str = "") -> list[Slot]:
        """Return the slots that are in `state`, on `server` or else on all servers."""
        return [s for s in self.slots.values() if s.state == state and server in ("", s.server)]

    def _in_use(self, server: str) -> list[Slot]:
        """Return a server's active slot, and also its draining slot if that needs a backend."""
        active = self._slots_in_state("active", server)
        draining = [
            s for s in self._slots_in_state("draining", server) if s.id not in self.stale_ids
        ]
        return active + [slot for slot in draining if active and _needs_backend(slot, active[0])]

    def _serving(self) -> list[Slot]:
        return [
            slot
            for slot in self._slots_in_state("active")
            if slot.answers and slot.key not in self.paused and slot.id not in self.stale_ids
        ]

    def _runs_as(self, new: Slot) -> bool:
        old = self.slots[new.key]
        is_same = (old.revision, old.profile, old.port) == (new.revision, new.profile, new.port)
        return old.runs and is_same and old.id not in self.stale_ids

    def _loss(self, slot: Slot, next_profile: Profile) -> int | None:
        """Return how many in-memory sessions end if a slot restarts with `next_profile`."""
        # If the slot's sessions have already failed to move to another JVM during this run, assume
        # that none of them would survive a restart.
        return slot.loss() if slot.key in self.goal.staying else slot.loss(next_profile)

    def _survives_restart(self, slot: Slot) -> bool:
        """Return whether a slot's sessions are expected to work as before after a restart."""
        if slot.profile.in_redis and slot.key in self.goal.staying:
            return False
        has_doubt = slot.sessions != 0 and bool(slot.unchecked or slot.reason_to_stay)
        return slot.unsaveable is not None and not has_doubt and not self._loss(slot, slot.profile)

    def _had_redis(self) -> bool:
        """Return whether any slot used Redis before the plan, including on skipped servers."""
        present = self.site.present_hosts
        absent = [
            each for loaded in self.site.loaded for each in loaded if each.host not in present
        ]
        profiles = [*(each.profile for each in absent), *(slot.profile for slot in self.site.slots)]
        return any(profile.in_redis for profile in profiles)


def _needs_backend(draining: Slot, active: Slot) -> bool:
    if draining.is_shared:
        return False
    if draining.profile.in_redis:
        return not active.profile.in_redis
    return draining.profile.pins_visitors and draining.runs


def _running(slot: Slot) -> Slot:
    runs = slot.state != "empty"
    return replace(slot, is_suspended=False, runs=runs, answers=runs)
