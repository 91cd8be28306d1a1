"""Decides the steps of every rollout, as a pure function of the hosts' state.

After each step, and so wherever a run may die:
1. Whatever nginx can send to is running, is held, or has a fallback.
2. No visitor reaches an unchecked revision.
3. No session ends unless the plan has counted it.
4. A session that has ended never returns.
5. No visitor reaches the previous revision while a run carries out a breaking migration.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from roles.agent.hold.backends import STANDBY
from roles.lb.backends import Backend
from session_cluster.rollout.draining import DrainingSlots
from session_cluster.rollout.site import AFTER_LINGER, Action, Goal, Plan, Site, Slot, Step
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


class Planner(DrainingSlots):
    """Collects steps, and applies each to the slots."""

    def __init__(self, site: Site, goal: Goal) -> None:
        super().__init__(site, goal)
        self.plan = Plan()
        self.loaded = set(site.loaded)
        present = {server.host for server in site.servers if server.slots}
        absent = {each.store for lb in site.loaded for each in lb if each.host not in present}
        self.had_redis = "clustered" in absent | {slot.store for slot in self.slots.values()}

    def add(self, action: Action, slots: Iterable[Slot]) -> None:
        if supplied := tuple(slots):
            self.plan.steps.append(Step(action, supplied))
            if action not in ("start", "check"):
                self.slots |= {str(slot): slot for slot in supplied}
            if action in ("accept", "stop"):
                self.paused -= set(map(str, supplied))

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
        for slot in self.having("draining"):
            if self.stands_in(slot):
                continue
            # A server has no active slot if its first deploy has ended just before that step.
            revision = (self.having("active", slot.server) or [slot])[0].revision
            must_move = self.goal.draining == "move" or str(slot) in self.paused
            moves = must_move and slot.revision != revision
            is_lost = moves and slot.store == "sticky" and slot.unsaveable is None
            if is_lost or self.goal.draining == "stop" or slot not in self.in_use(slot.server):
                stopping.append(slot)
            elif moves:
                moving.append(running(replace(slot, revision=revision, until=0)))
        watches = self.goal.watches and bool(self.plan.replaced)
        replaced = {str(slot) for slot in self.plan.replaced if slot.runs}
        standby = [slot for slot in stopping if watches and slot.runs and str(slot) in replaced]
        stopping = [slot for slot in stopping if slot not in standby]
        if moving:
            self._start(moving)
            self.add("check", moving)
            self.add("accept", moving)
        untimed = [s for s in self.having("draining") if not s.until and s not in stopping]
        self.slots |= {str(slot): replace(slot, until=AFTER_LINGER) for slot in untimed}
        self._stop(stopping, is_final=True)
        # Only now may a host end them: no load balancer takes them for active any more.
        self.add("drain", [self.slots[str(slot)] for slot in untimed])
        if watches:
            accepted = set(map(str, self.plan.slots("accept")))
            self.add("watch", [slot for slot in self.having("active") if str(slot) in accepted])
            emptied = [self.vacate(slot) for slot in standby]
            # Load balancers know only those that share sessions in memory.
            if any(slot.is_shared for slot in standby):
                self._route(is_final=True)
            self.add("stop", emptied)
        if self.had_redis and all(slot.store != "clustered" for slot in self.slots.values()):
            self._count("in Redis", self.site.sessions_in_redis)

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

    def _start(self, slots: Sequence[Slot]) -> None:
        if slots:
            self.hold([self.slots[str(slot)] for slot in slots], slots)
            self.add("start", slots)

    def hold(self, slots: Sequence[Slot], next_states: Sequence[Slot]) -> None:
        """Keep all requests away from slots that are about to restart."""
        others = [slot for slot in self.serving() if slot not in slots]
        is_routed = any(slot in self.in_use(slot.server) for slot in slots)
        if leaving := [slot.server for slot in self.serving() if slot in slots]:
            self.add("probe", others)
            if 0 < len(others) < self.goal.keep:
                self.plan.refusal = (
                    f"{leaving[0]} needs a restart, which would leave fewer than {self.goal.keep} "
                    "app servers available. Start another one first, or lower rolling_keep."
                )
        if others:
            self._leave_redis_to_others(slots, next_states)
        waiting = [
            slot
            for slot in slots
            if slot in self.in_use(slot.server)
            and (slot.store == "sticky" or slot.store not in {other.store for other in others})
        ]
        self.plan.held += [slot for slot in waiting if str(slot) not in self.paused]
        for old, new in zip(slots, next_states, strict=True):
            self._count(f"on {old}", old.loss(new.store))
        if self.goal.migrates == "compatible" and self.plan.slots("accept") and not is_routed:
            # The server that has migrated gets no visitors before the others do, and the watch.
            return
        # Nobody who is held should also wait for other visitors' downloads.
        self._route(slots, drains=not (waiting or self.paused) and any(slot.runs for slot in slots))

    def _leave_redis_to_others(self, slots: Sequence[Slot], next_states: Sequence[Slot]) -> None:
        """Take slots that change their store out of nginx: a hold would end if the run died."""
        staying = (
            s for each in self.site.servers for s in self.in_use(each.name) if s not in slots
        )
        if any(slot.store == "clustered" and slot.answers for slot in staying):
            for old, new in zip(slots, next_states, strict=True):
                if old.store == "clustered" != new.store:
                    out, gone = replace(old, answers=False), Slot(old.server, old.name)
                    self.slots[str(old)] = out if old.state == "active" else gone

    def _stop(self, slots: Sequence[Slot], is_final: bool = False) -> None:
        for slot in slots:
            self._count(f"on {slot}", slot.loss())
            self.vacate(slot)
        if slots or is_final:
            self._route(drains=bool(slots), is_final=is_final)
        self.add("stop", [self.slots[str(slot)] for slot in slots])

    def _count(self, where: str, sessions: int | None) -> None:
        if sessions != 0:
            self.plan.losses[where] = sessions

    def _route(
        self, held: Sequence[Slot] = (), drains: bool = False, is_final: bool = False
    ) -> None:
        backends = [each for server in self.site.servers for each in self.backends(server, held)]
        routed = (*backends, *self._removed(is_final))
        if self.having("active") and (is_final or self.loaded != {routed}):
            revisions = tuple(slot.revision for slot in self.having("active"))
            self.plan.steps.append(Step("route", (), routed, drains, is_final, revisions))
            self.loaded = {routed}

    def _removed(self, is_final: bool) -> Iterator[Backend]:
        """Yield the slots of servers that have left the inventory, while they keep visitors."""
        hosts = {server.host for server in self.site.servers}
        found = {each.id: each for backends in self.site.loaded for each in backends}
        for each in found.values():
            if each.host in hosts or each.store != "sticky" or each.state == STANDBY:
                continue
            if each.state != "removed":
                self._count(f"on {each.host} when linger ends", None)
                each = replace(each, state="removed", until=AFTER_LINGER)
            if is_final and self.goal.draining == "stop":
                self._count(f"on {each.host}", None)
            elif not 0 <= each.until < self.site.now:
                yield each
