"""The slots as they will be after the steps that are planned so far, and what follows from that."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from hashlib import sha256

from roles.agent.hold.backends import STANDBY
from roles.agent.slots.names import FAMILY_LENGTH, families_of, other_slot
from roles.lb.backends import ID_LENGTH, Backend
from session_cluster.rollout.model import Goal, Server, Site, Slot


class SlotStates:
    """Answers the planner's questions: which slots serve, and where a revision should run."""

    def __init__(self, site: Site, goal: Goal) -> None:
        self.site, self.goal = site, goal
        self.slots = {str(slot): slot for server in site.servers for slot in server.slots}
        for slot in self.having("active"):
            if slot.server in goal.failing:
                self.slots[str(slot)] = replace(slot, answers=False)
        # The slots that are stopped for a migration, with their sessions saved and requests held.
        self.paused = set[str]()
        for slot in self.having("draining"):
            if slot.is_shared:
                self.join(slot)

    def other(self, slot: Slot) -> Slot:
        return self.slots[str(Slot(slot.server, other_slot(slot.name)))]

    def join(self, slot: Slot) -> None:
        """Note that both slots of a server serve the sessions of both."""
        pair = (slot, self.other(slot))
        families = families_of(each for s in pair for each in (s.id, *s.families))
        counts = [each.sessions or 0 for each in pair]
        sessions = max(counts) if slot.is_shared else sum(counts)
        for each in pair:
            joined = replace(each, is_shared=True, families=families, sessions=sessions)
            self.slots[str(each)] = joined

    def vacate(self, slot: Slot) -> Slot:
        """Note that a slot stops; return it as it is then."""
        if slot.is_shared:
            other = self.other(slot)
            self.slots[str(other)] = replace(other, is_shared=False)
        self.slots[str(slot)] = Slot(slot.server, slot.name)
        return self.slots[str(slot)]

    def having(self, state: str, server: str = "") -> list[Slot]:
        return [s for s in self.slots.values() if s.state == state and server in ("", s.server)]

    def in_use(self, server: str) -> list[Slot]:
        """Return a server's active slot, and a draining one if only that has some sessions."""
        active = self.having("active", server) if server else []
        return active + [
            slot
            for each in active
            for slot in self.having("draining", server)
            if not slot.is_shared
            if (slot.store == "sticky" and slot.runs) or slot.store == "clustered" != each.store
        ]

    def serving(self) -> list[Slot]:
        return [s for s in self.having("active") if s.answers and str(s) not in self.paused]

    def target(self, server: Server) -> Slot | None:
        """Return the slot that becomes a server's active one; None if nothing needs to change."""
        if server.name not in self.goal.revisions:
            return None
        slots = [self.slots[str(slot)] for slot in server.slots]
        active, other = sorted(slots, key=lambda slot: slot.state != "active")
        in_place, blue_green = self._updated(active, other), self._updated(other, active)
        if self.runs_as(in_place):
            return None
        if self.runs_as(blue_green) and other.answers:
            return blue_green
        if server.obstacle or len(self.goal.ports) == 1 or active.state == "empty":
            return in_place
        if str(active) in self.paused and active.store == in_place.store:
            return in_place
        costs = self._cost(active, in_place), self._cost(other, blue_green)
        prefers_one_jvm = bool(server.drawback) or not active.runs
        return in_place if costs[0] < costs[1] or (prefers_one_jvm and not costs[0]) else blue_green

    def _updated(self, slot: Slot, other: Slot) -> Slot:
        revision, store = self.goal.revisions[slot.server]
        free = [port for port in self.goal.ports if port != other.port] or [slot.port]
        port = slot.port if slot.port in free else free[0]
        new = running(
            replace(slot, state="active", revision=revision, store=store, port=port, until=0)
        )
        if self.runs_as(new):
            return new
        # Whether a new JVM can take sessions shows only when it runs.
        new = replace(
            new, can_share=store == "sticky", reason_to_stay="", is_vacant=False, unwatched_since=0
        )
        if store == slot.store and len(slot.id) == ID_LENGTH:
            return new
        # With a new ID, cookies of the slot's earlier sessions lead nowhere.
        seed = f"{self.goal.run} {self.site.now} {slot} {slot.id}"
        family = other.id[:FAMILY_LENGTH] if store == other.store == "sticky" else ""
        digest = sha256(seed.encode()).hexdigest()
        ids = ((family + digest[start:])[:ID_LENGTH] for start in range(ID_LENGTH))
        identity = next(each for each in ids if each != other.id)
        return replace(new, id=identity, families=(), sessions=0, unsaveable=0, unchecked=0)

    def runs_as(self, new: Slot) -> bool:
        old = self.slots[str(new)]
        return old.runs and (old.revision, old.store, old.port) == (
            new.revision,
            new.store,
            new.port,
        )

    def loss(self, slot: Slot, store: str) -> int | None:
        """Return how many sessions in memory end if a slot restarts with a store."""
        # What one release has refused, the next is unlikely to take.
        return slot.loss("" if str(slot) in self.goal.staying else store)

    def survives_restart(self, slot: Slot) -> bool:
        """Return whether its sessions work as before after a restart, as far as is known."""
        has_doubt = slot.sessions != 0 and bool(slot.unchecked or slot.reason_to_stay)
        return slot.unsaveable is not None and not has_doubt and not self.loss(slot, slot.store)

    def _cost(self, old: Slot, new: Slot) -> float:
        """Return the sessions that a restart ends; more may begin until then."""
        if old not in self.in_use(old.server) or (
            old.store == new.store and self.survives_restart(old)
        ):
            return 0
        loss = (
            self.site.sessions_in_redis if old.store == "clustered" else self.loss(old, new.store)
        )
        return float("inf") if loss is None else loss + 1

    def method(self, new: Slot) -> str:
        if not self.having("active", new.server):
            return "first"
        if self.runs_as(new):
            return "running"
        return "in place" if self.slots[str(new)].state == "active" else "blue-green"

    def backends(self, server: Server, held: Sequence[Slot]) -> Iterator[Backend]:
        for slot in self.in_use(server.name):
            is_out = slot.state == "active" and not slot.answers and self.serving()
            is_held = slot in held or str(slot) in self.paused
            state, held_by = "out" if is_out else slot.state, self.goal.run * is_held
            address = f"{server.host}:{slot.port}"
            yield Backend(slot.id, address, slot.store, state, slot.until, held_by, slot.families)
            if slot.is_shared:
                other = self.other(slot)
                yield Backend(other.id, f"{server.host}:{other.port}", other.store, STANDBY)
        if not self.in_use(server.name):
            # Without it, ip_hash would move the other servers' visitors.
            identity = sha256(server.host.encode()).hexdigest()[:ID_LENGTH]
            yield Backend(identity, f"{server.host}:{self.goal.ports[0]}", "none", "out")


def running(slot: Slot) -> Slot:
    runs = slot.state != "empty"
    return replace(slot, is_suspended=False, runs=runs, answers=runs)
