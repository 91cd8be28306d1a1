"""Decides the steps of every rollout, as a pure function of the hosts' state.

After each step, and so wherever a run may die:
1. Whatever nginx can send to is running, is held, or has a fallback.
2. No visitor reaches an unchecked revision.
3. No session ends unless the plan has counted it.
4. A session that has ended never returns.
5. No visitor reaches the previous revision while a run carries out a breaking migration.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from session_cluster.rollout.model import AFTER_LINGER, Goal, Plan, Site, Slot
from session_cluster.rollout.plan_steps import PlanSteps
from session_cluster.rollout.slot_states import running


def plan_rollout(site: Site, goal: Goal) -> Plan:
    planner = Planner(site, goal)
    planner.revert_unfinished()
    planner.free_slots()
    if goal.suspends:
        slots = planner.in_use(goal.suspends)
        planner.hold(slots, slots)
        planner.add("suspend", slots)
    else:
        planner.add("check", planner.in_use(goal.resumes))
        planner.update_servers()
        planner.finish_draining()
    return planner.plan


class Planner(PlanSteps):
    """The stages of a rollout."""

    def revert_unfinished(self) -> None:
        unfinished = [slot for slot in self.slots.values() if slot.is_suspended]
        self.add("revert", [running(slot) for slot in unfinished])

    def free_slots(self) -> None:
        """Stop the draining slots that are in the way, if their visitors can do without them."""
        # A reboot would end the handover, and its sessions.
        patched = self.having("draining", self.goal.suspends) if self.goal.suspends else []
        self._stop([slot for slot in patched if slot.is_shared])
        # The one that has crashed makes way instead.
        for slot in filter(self.stands_in, self._in_the_way()):
            crashed = self.other(slot)
            self.add("accept", [replace(slot, state="active", until=0)])
            self._stop([crashed])
        for slot in filter(self.is_vacant, self._in_the_way()):
            self.slots[str(slot)] = replace(slot, sessions=0, can_share=False)
        self._share(filter(self.must_hand_over, self._in_the_way()))
        self._stop(list(filter(self.can_make_way, self._in_the_way())))

    def _in_the_way(self) -> list[Slot]:
        return list(filter(self.is_in_the_way, self.having("draining")))

    def _share(self, slots: Iterable[Slot]) -> None:
        able = [slot for slot in slots if self.can_hand_over(slot)]
        self.add("share", able)
        for slot in able:
            self.join(slot)

    def update_servers(self) -> None:
        if self.goal.migrates == "breaking":
            self._pause_previous()
        targets = [slot for server in self.site.servers if (slot := self.target(server))]
        for number, batch in enumerate(self._batches(targets)):
            starting = [slot for slot in batch if not self.runs_as(slot)]
            for slot in batch:
                self.plan.methods.setdefault(self.method(slot), []).append(slot)
                before = self.having("active", slot.server)
                self.plan.replaced += [
                    replace(old, runs=old.runs and str(old) not in self.paused)
                    for old in before
                    if old.revision not in ("", slot.revision)
                ]
            self._start(starting)
            self.add("check", batch)
            for old in [
                each for slot in batch for each in self.slots.values() if each.server == slot.server
            ]:
                if old.state != "empty":
                    self.slots[str(old)] = replace(old, state="draining", until=0)
            self.add("accept", batch)
            if self.goal.migrates == "compatible" and number == 0:
                running = {slot.revision: slot for slot in self._previous() if slot.answers}
                self.add("recheck", running.values())

    def _previous(self) -> list[Slot]:
        """Return the slots that have another revision than their server should run."""
        return [
            slot
            for slot in self.slots.values()
            if slot.state != "empty" and slot.server in self.goal.revisions
            if slot.revision != self.goal.revisions[slot.server][0]
        ]

    def _pause_previous(self) -> None:
        previous = self._previous()
        in_use = [slot for slot in previous if slot in self.in_use(slot.server)]
        self.paused = set(map(str, in_use))
        self.plan.held += in_use
        self._route()
        self.add("suspend", in_use)
        self.add("stop", [self.vacate(slot) for slot in previous if slot not in in_use])

    def finish_draining(self) -> None:
        if self.goal.draining != "keep":
            self._share(self.having("draining"))
        elif not self.goal.lingers:
            # With a time, a slot has had its chance in an earlier run.
            self._share(slot for slot in self.having("draining") if not slot.until)
        moving, stopping = [], []
        is_forced = self.goal.draining == "force" or bool(self.paused)
        for slot in self.having("draining"):
            if self.stands_in(slot):
                continue
            # A server has no active slot if its first deploy has ended just before that step.
            revision = (self.having("active", slot.server) or [slot])[0].revision
            must_move = self.goal.draining in ("move", "force") or str(slot) in self.paused
            moves = must_move and slot.revision != revision
            is_lost = moves and slot.store == "sticky" and slot.unsaveable is None
            if is_lost or self.goal.draining == "stop" or slot not in self.in_use(slot.server):
                stopping.append(slot)
            elif moves and (is_forced or self.survives_restart(slot)):
                moving.append(running(replace(slot, revision=revision, until=0)))
            elif moves:
                self.plan.unmoved.append(slot)
        watched = self._watched()
        replaced = {str(slot) for slot in self.plan.replaced if slot.runs}
        standby = [slot for slot in stopping if watched and slot.runs and str(slot) in replaced]
        stopping = [slot for slot in stopping if slot not in standby]
        if moving:
            self._start(moving, is_optional=not is_forced)
            self.add("check", moving)
            self.add("accept", moving)
        untimed = [s for s in self.having("draining") if not s.until and s not in stopping]
        self.slots |= {str(slot): replace(slot, until=AFTER_LINGER) for slot in untimed}
        self._stop(stopping, is_final=True)
        # Only now may a host end them: no load balancer takes them for active any more.
        self.add("drain", [self.slots[str(slot)] for slot in untimed])
        if watched:
            self.add("watch", [self.slots[str(slot)] for slot in watched])
            emptied = [self.vacate(slot) for slot in standby]
            # Load balancers know only those that share sessions in memory.
            if any(slot.is_shared for slot in standby):
                self._route(is_final=True)
            self.add("stop", emptied, is_optional=True)
        if self.had_redis and all(slot.store != "clustered" for slot in self.slots.values()):
            self._count("in Redis", self.site.sessions_in_redis)

    def _watched(self) -> list[Slot]:
        """Return the slots with a new revision, also from a run that ended before its watch had."""
        if not self.goal.watches:
            return []
        active = self.having("active")
        others = [self.other(slot) for slot in active if slot.unwatched_since]
        self.plan.replaced += [slot for slot in others if slot.answers]
        accepted = set(map(str, self.plan.slots("accept") if self.plan.replaced else ()))
        return [slot for slot in active if slot.unwatched_since or str(slot) in accepted]

    def _batches(self, targets: list[Slot]) -> Iterator[list[Slot]]:
        """Yield the slots that aren't in rotation, all at once, and then the others."""
        if targets and (self.goal.migrates or not self.having("active")):
            # Servers must not migrate or fill the database at the same time.
            targets.sort(key=lambda slot: self.slots[str(slot)] in self.serving())
            yield [targets.pop(0)]
        waiting = [slot for slot in targets if self.slots[str(slot)] in self.serving()]
        if spare := [slot for slot in targets if slot not in waiting]:
            yield spare
        while waiting:
            size = max(1, min(self.goal.batch, len(self.serving()) - self.goal.keep))
            yield waiting[:size]
            del waiting[:size]
