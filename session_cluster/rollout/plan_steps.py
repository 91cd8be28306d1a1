"""Adds steps to a plan, with the reloads of nginx and the lost sessions that they bring."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from roles.agent.hold.backends import STANDBY
from roles.lb.backends import Backend
from session_cluster.rollout.draining import DrainingSlots
from session_cluster.rollout.model import AFTER_LINGER, Action, Goal, Plan, Site, Slot, Step


class PlanSteps(DrainingSlots):
    """Collects steps, and applies each to the slots."""

    def __init__(self, site: Site, goal: Goal) -> None:
        super().__init__(site, goal)
        self.plan = Plan()
        self.loaded = set(site.loaded)
        present = {server.host for server in site.servers if server.slots}
        absent = {each.store for lb in site.loaded for each in lb if each.host not in present}
        self.had_redis = "clustered" in absent | {slot.store for slot in self.slots.values()}

    def add(self, action: Action, slots: Iterable[Slot], is_optional: bool = False) -> None:
        if supplied := tuple(slots):
            self.plan.steps.append(Step(action, supplied, is_optional=is_optional))
            if action not in ("start", "check"):
                self.slots |= {str(slot): slot for slot in supplied}
            if action in ("accept", "stop"):
                self.paused -= set(map(str, supplied))

    def _start(self, slots: Sequence[Slot], is_optional: bool = False) -> None:
        if slots:
            self.hold([self.slots[str(slot)] for slot in slots], slots)
            self.add("start", slots, is_optional)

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
            self._count(f"on {old}", self.loss(old, new.store))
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
        # Unless the slot is needed, it keeps running for the sessions that it can't hand over.
        is_optional = is_final and self.goal.draining in ("keep", "move")
        for slot in slots:
            if not (is_optional and slot.is_shared):
                self._count(f"on {slot}", slot.loss())
                self.plan.cut_off += [slot] if slot.staying else []
            self.vacate(slot)
        if slots or is_final:
            self._route(drains=bool(slots), is_final=is_final)
        self.add("stop", [self.slots[str(slot)] for slot in slots], is_optional)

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
