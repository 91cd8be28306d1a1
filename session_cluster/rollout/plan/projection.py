"""Tracks the state that the slots will have after the steps planned so far."""

from dataclasses import replace

from roles.agent.slots.names import families_of, merged_prefixes, other_slot
from session_cluster.rollout.plan.id_prefixes import (
    hosts_by_prefix,
    ids_without_share,
    stale_slot_ids,
    valid_families,
)
from session_cluster.rollout.plan.model import Goal, Site, Slot


class Projection:
    """The slots' projected state. `site` keeps the state from before the rollout."""

    def __init__(self, site: Site, goal: Goal) -> None:
        self.site, self.goal = site, goal
        self.slots: dict[str, Slot] = {}
        # The slots that are stopped for a migration, with their sessions saved and requests held.
        self.paused = set[str]()
        # The slots that restart in place from `clustered` to `sticky`, as they will be after the
        # restart. nginx is configured with this future state before the restart begins.
        self.successors: dict[str, Slot] = {}
        self.stale_ids = stale_slot_ids(site)
        self.ids_to_replace = self.stale_ids | ids_without_share(site)
        self._hosts_by_prefix = hosts_by_prefix(site)
        for server in site.servers:
            for slot in server.slots:
                prefixes = self.owned_prefixes(server.host, slot.prefixes)
                families = valid_families(site, server.host, slot)
                self.note(replace(slot, prefixes=prefixes, families=families))
        for slot in self.active():
            if slot.server in goal.failing:
                self.note(replace(slot, listens=False, answers=False))
        for slot in self.draining():
            if slot.is_shared:
                self.note_sharing(slot)

    def note(self, slot: Slot) -> None:
        self.slots[slot.key] = slot

    def note_sharing(self, slot: Slot) -> None:
        """Record a handover, during which both slots can serve every session of their server."""
        pair = (slot, self.other(slot))
        families = families_of(name for each in pair for name in (each.id, *each.families))
        prefixes = merged_prefixes(*(each.prefixes for each in pair))
        counts = [each.sessions.count or 0 for each in pair]
        count = max(counts) if slot.is_shared else sum(counts)
        fits = [each.redis_fitness for each in pair]
        worst = min(fits, key=lambda fit: (not fit.fault, fit.is_doubtful))
        worst = replace(worst, obstacle=fits[0].obstacle or fits[1].obstacle)
        for each, own in zip(pair, fits, strict=True):
            fitness = replace(worst, is_tested=own.is_tested, kilobytes=own.kilobytes)
            joined = replace(each.receiving(), is_shared=True, families=families, prefixes=prefixes)
            self.note(replace(joined.with_session_count(count), redis_fitness=fitness))

    def note_bypass(self, slot: Slot) -> None:
        """Record that the active slot gets a draining slot's visitors, who stay on their server."""
        pair = (replace(slot, is_bypassed=True), self.other(slot))
        families = families_of(name for each in pair for name in (each.id, *each.families))
        prefixes = merged_prefixes(*(each.prefixes for each in pair))
        for each in pair:
            self.note(replace(each, families=families, prefixes=prefixes))

    def note_stop(self, slot: Slot) -> Slot:
        """Record that a slot stops, and return the empty slot."""
        if slot.is_shared:
            self.note(replace(self.other(slot), is_shared=False))
        self.note(Slot(slot.server, slot.name))
        return self.slots[slot.key]

    def other(self, slot: Slot) -> Slot:
        return self.slots[Slot(slot.server, other_slot(slot.name)).key]

    def active(self, server: str = "") -> list[Slot]:
        """Return the active slot of `server`, or else those of all servers."""
        return [s for s in self.slots.values() if s.state == "active" and server in ("", s.server)]

    def draining(self) -> list[Slot]:
        return [slot for slot in self.slots.values() if slot.state == "draining"]

    def in_use(self, server: str = "") -> list[Slot]:
        """Return each active slot, followed by its draining slot if that needs a backend."""
        pairs = ((active, self.other(active)) for active in self.active(server))
        return [slot for pair in pairs for slot in pair if self._needs_backend(slot, pair[0])]

    def _needs_backend(self, slot: Slot, active: Slot) -> bool:
        if slot.state != "draining":
            return slot is active
        if slot.is_shared or slot.is_bypassed or slot.id in self.stale_ids:
            return False
        if slot.profile.in_redis:
            return not active.profile.in_redis
        return slot.profile.pins_visitors and slot.runs

    def is_up(self, slot: Slot) -> bool:
        return slot.answers and slot.key not in self.paused

    def in_rotation(self) -> list[Slot]:
        """Return the slots that get new visitors, who may have to wait for a migration."""
        return [s for s in self.active() if s.answers and s.id not in self.stale_ids]

    def serving(self) -> list[Slot]:
        """Return the slots that can take new visitors."""
        return [slot for slot in self.in_rotation() if slot.key not in self.paused]

    def in_redis(self) -> list[Slot]:
        """Return the slots that serve visitors from Redis."""
        return [slot for slot in self.in_use() if slot.profile.in_redis and slot.listens]

    def routed_to_redis(self) -> list[Slot]:
        """Return the Redis slots that have routes, which a draining slot keeps while it is down."""
        slots = (slot for slot in self.in_use() if slot.profile.in_redis)
        return [slot for slot in slots if slot.listens or slot.state == "draining"]

    def in_memory(self) -> list[Slot]:
        """Return the slots that nginx treats as having their sessions in memory."""
        routed = (self.successors.get(slot.key, slot) for slot in self.in_use())
        return [slot for slot in routed if slot.profile.pins_visitors]

    def outdated(self) -> list[Slot]:
        """Return the slots whose revision differs from their server's desired revision."""
        desired = self.goal.revisions
        slots = (s for s in self.slots.values() if s.state != "empty" and s.server in desired)
        return [slot for slot in slots if slot.revision != desired[slot.server][0]]

    def runs_as(self, new: Slot) -> bool:
        old = self.slots[new.key]
        is_same = (old.revision, old.profile, old.port) == (new.revision, new.profile, new.port)
        return old.runs and is_same and old.id not in self.ids_to_replace

    def can_send_to_active(self, draining: Slot) -> bool:
        """Return whether both JVMs of a server are free to begin a move of sessions."""
        other = self.other(draining)
        is_free = other.state == "active" and not draining.is_shared
        return is_free and self.is_up(draining) and self.is_up(other)

    def loss_in_restart(self, old: Slot, new: Slot) -> int | None:
        """Return how many in-memory sessions end if `old` restarts as `new`."""
        if new.takes_saved:
            return old.loss(old.profile) if new.ends_unmovable else 0
        # If the slot's sessions have already failed to move to another JVM during this run, assume
        # that none of them would survive a restart. An evicted slot keeps those that do.
        has_failed = old.key in self.goal.staying and not self.goal.evicts(old)
        return old.loss() if has_failed else old.loss(new.profile)

    def loss_in_stop(self, slot: Slot) -> int | None:
        """Return how many in-memory sessions end if `slot` stops."""
        # A refused move into Redis has taken some of the sessions.
        has_moved_some = slot.key in self.goal.staying and self.other(slot).profile.in_redis
        return None if has_moved_some and slot.loss() and self.goal.evicts(slot) else slot.loss()

    def survives_restart(self, slot: Slot) -> bool:
        """Return whether a slot's sessions are expected to work as before after a restart."""
        if slot.profile.in_redis and slot.key in self.goal.staying:
            return False
        sessions = slot.sessions
        has_doubt = sessions.count != 0 and bool(sessions.unchecked or sessions.reason_to_stay)
        return not (sessions.unsaveable is None or has_doubt or self.loss_in_restart(slot, slot))

    def has_exclusive_redis_sessions(self, slot: Slot) -> bool:
        """Return whether some of the sessions in Redis can be served only by this slot."""
        other = self.other(slot)
        is_behind_owner = other.profile.pins_visitors and bool(other.prefixes)
        return slot.profile.in_redis and (is_behind_owner or slot.key in self.successors)

    def owned_prefixes(self, host: str, prefixes: str) -> str:
        return "".join(each for each in prefixes if self._hosts_by_prefix.get(each) == host)
