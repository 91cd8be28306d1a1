"""Appends steps to a plan, together with the nginx reloads and the losses that they cause."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from session_cluster.rollout.plan import backends
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.id_prefixes import hides_redis_sessions
from session_cluster.rollout.plan.model import (
    IN_REDIS,
    Place,
    Plan,
    Site,
    Slot,
    Step,
    Where,
    keys_of,
)
from session_cluster.rollout.plan.projection import Projection


class Draft:
    """A plan in the making. `future` is the slots' state after the steps added so far."""

    def __init__(self, future: Projection) -> None:
        self.future, self.plan = future, Plan()
        # The distinct backend lists that the load balancers have after the steps added so far. If
        # all load balancers agree, the set contains one list.
        self._loaded = set(future.site.loaded)
        # Whether a reload may end sessions that no host will report.
        self._has_uncountable_loss = False
        # The slots that the next reload bypasses.
        self._bypassed: list[Slot] = []
        for each in future.site.backends:
            if each.prefixes != future.owned_prefixes(each.host, each.prefixes):
                self.note_uncountable_loss(Place(Where.HOST, each.host))

    def add(self, action: Action, slots: Iterable[Slot], is_optional: bool = False) -> None:
        """Add a step, unless it has no slots."""
        if not (slots := tuple(slots)):
            return
        is_export = action is Action.START and any(slot.loads_exported for slot in slots)
        step, future = Step(action, slots, is_optional=is_optional), self.future
        if is_export or action is Action.MOVE_OUT:
            # A removed server may have moved sessions into Redis, and may still forward their
            # requests. It can't follow these sessions into the memory of another server.
            has_removed = any(each.state == "removed" for loaded in self._loaded for each in loaded)
            strands = has_removed or future.site.may_have_outdated_cookies
            owners = (*future.in_memory(), *future.routed_to_redis())
            step = replace(step, strands_sessions=strands, owners=owners)
        self._append(step)
        if action in (Action.MOVE, Action.MOVE_OUT):
            self.plan.evicted += filter(future.goal.evicts, slots)
        # A slot that is started or checked is only a candidate. Its state changes with "accept".
        if not action.has(Trait.CANDIDATE):
            future.slots |= {slot.key: slot for slot in slots}
        if action in (Action.ACCEPT, Action.STOP):
            future.paused -= keys_of(slots)

    def bypass(self, slots: Sequence[Slot]) -> None:
        """Let the next reload send the slots' visitors to the active slots, without sessions."""
        for slot in slots:
            self.future.note_bypass(slot)
        self._bypassed += slots

    def route(
        self, held: Sequence[Slot] = (), drains: bool = False, is_final: bool = False
    ) -> None:
        """Add a reload if the backends have changed.

        With `is_final` (the cutover, or a clean-up after it), the step is added even if the
        backends are unchanged, because the step also installs the rest of nginx's configuration.
        """
        future, site = self.future, self.future.site
        own = (each for s in site.servers for each in backends.backends_of(future, s, held))
        removed, losses = backends.removed_backends(future, is_final)
        self.plan.losses |= dict.fromkeys(losses)
        after, before = (*own, *removed), [each for loaded in self._loaded for each in loaded]
        if future.active() and (is_final or self._loaded != {after}):
            revisions = tuple(slot.revision for slot in future.active())
            strands = self._has_uncountable_loss or backends.strands_sessions(site, before, after)
            hides = any(hides_redis_sessions(loaded, after) for loaded in self._loaded)
            if hides or backends.leaves_redis_behind(site, before, after):
                self.count_redis_loss()
            step = Step(
                Action.ROUTE,
                backends=after,
                drains=drains,
                is_final=is_final,
                revisions=revisions,
                strands_sessions=strands,
            )
            self._append(step)
            self._loaded = {after}
        if self._bypassed:
            self._append(Step(Action.STAND_BY, tuple(self._bypassed)))
            self._bypassed = []

    def stop(
        self, slots: Sequence[Slot], is_final: bool = False, watched: Sequence[Slot] = ()
    ) -> None:
        """Take the slots' routes away, watch the slots in `watched`, and then stop `slots`."""
        # An optional stop leaves a slot running if the slot has sessions that it can't hand over.
        goal = self.future.goal
        optional = [slot for slot in slots if is_final and not goal.evicts(slot)]
        evicted = [s for s in slots if s.is_shared and (s.ends_unmovable or goal.evicts(s))]
        self.plan.evicted += evicted
        for slot in slots:
            if not (slot in optional and slot.is_shared):
                self.count_loss(slot.place, self.future.loss_in_stop(slot))
                self.count_exclusive_redis_loss(slot)
                if slot.sessions.staying:
                    self.plan.cut_off.append(slot)
            self.future.note_stop(slot)
        if slots or is_final:
            self.route(drains=bool(slots), is_final=is_final)
        self.add(Action.WATCH_MOVED, watched)
        stopped = self.future.slots
        forced = (slot for slot in slots if slot not in optional)
        self.add(
            Action.STOP, (replace(stopped[s.key], ends_unmovable=s in evicted) for s in forced)
        )
        self.add(Action.STOP, [stopped[slot.key] for slot in optional], is_optional=True)

    def projected_site(self) -> Site:
        """Return the site as it will be after the steps added so far."""
        future = self.future
        servers = (
            replace(server, slots=tuple(future.slots[slot.key] for slot in server.slots))
            for server in future.site.servers
        )
        return replace(future.site, servers=tuple(servers), loaded=tuple(self._loaded))

    def _append(self, step: Step) -> None:
        self.plan.steps.append(replace(step, cuts_off_redis=self.plan.gives_up_redis))

    def count_loss(self, where: Place, sessions: int | None) -> None:
        if sessions != 0:
            self.plan.losses[where] = sessions

    def note_uncountable_loss(self, where: Place) -> None:
        self.count_loss(where, None)
        self._has_uncountable_loss = True

    def count_redis_loss(self) -> None:
        self.count_loss(IN_REDIS, self.future.site.sessions_in_redis)
        active = (slot for slot in self.future.site.slots if slot.state == "active")
        gets_sessions = any(
            s.profile.in_redis and s.id not in self.future.stale_ids for s in active
        )
        self.plan.gives_up_redis = gets_sessions or IN_REDIS in self.plan.losses

    def count_exclusive_redis_loss(self, leaving: Slot) -> None:
        """Count the Redis sessions as lost if some of them can be served only by `leaving`."""
        if self.future.has_exclusive_redis_sessions(leaving) and not leaving.is_vacant:
            self.count_redis_loss()
