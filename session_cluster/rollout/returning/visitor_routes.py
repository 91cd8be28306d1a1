"""Tracks which slots a test visitor can reach during a rollout, and how."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from roles.engine.member import Member
from roles.engine.replies import NoReply
from roles.lb.backends import Backend
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Site, Slot, Step
from session_cluster.rollout.watch.witness import Watched, look_at
from session_cluster.shared.comparison.front import desired_front, running_front
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.through_nginx import VisitsThroughNginx
from session_cluster.shared.visits.visits import Visits

# The request timeout during a rollback, until the cutover. It is short, because the faulty release
# may hang, and test requests to that release must not delay the rollback.
ROLLBACK_SECONDS = 5


@dataclass
class Routes:
    """The slots and nginx's backends, kept up to date without reading the hosts again."""

    run: Run
    # The load balancers through which the test visitors send their requests.
    lbs: Sequence[Member] = ()
    has_cut_over: bool = False
    _slots: dict[str, Slot] = field(default_factory=dict)
    _backends: Sequence[Backend] = ()

    def read(self, site: Site) -> None:
        self._slots = {slot.key: slot for slot in site.slots}
        # nginx's files may still name the hold of an interrupted run. That hold ends by itself once
        # the slot is back.
        self._backends = [
            each if each.held_by == self.run.lease.id else replace(each, held_by="")
            for each in next(filter(None, site.loaded), ())
        ]

    def choose_load_balancers(self) -> None:
        """Choose the load balancers that already serve the configured host names and ports.

        On any other load balancer, the test visitor's login might reach a different site.
        """
        settings, facts = self.run.settings, self.run.facts
        self.lbs = [
            lb
            for lb in self.run.cluster.lb
            if facts(lb).sends_to
            if running_front(settings.paths, facts(lb)) == desired_front(settings)
        ]

    def note(self, step: Step) -> None:
        if step.action is Action.ROUTE:
            self._backends = step.backends
            self.has_cut_over |= step.is_final
        elif step.action in (Action.START, Action.ACCEPT, Action.ASSIGN, Action.STOP):
            self._slots |= {slot.key: slot for slot in step.slots}

    @property
    def timeout(self) -> int:
        """The seconds that a visitor waits for a response."""
        is_urgent = self.run.command.rolls_back and not self.has_cut_over
        return ROLLBACK_SECONDS if is_urgent else self.run.settings.session_gate_timeout

    @property
    def servers_in_round_robin(self) -> int:
        return sum(each.profile.in_redis and each.in_rotation for each in self._backends)

    def is_routed(self, slot: Slot) -> bool:
        """Return whether nginx currently routes a slot's existing sessions to that slot."""
        keeps_sessions = slot.profile.in_redis or slot.profile.pins_visitors
        # After an interrupted swap in place, nginx lists a slot that uses Redis under the ID of its
        # other profile. That routing works for both.
        address = f"{self._server(slot).url_address}:{slot.port}"
        return keeps_sessions and any(
            each.id == slot.id or (slot.profile.in_redis and each.address == address)
            for each in self._backends
            if each.state in ("active", "draining") and not each.held_by
        )

    def may_delay_requests_for(self, slot: Slot) -> bool:
        """Return whether a request with a session from this slot may have to wait for a restart."""
        held = [each for each in self._backends if each.held_by]
        if slot.profile.in_redis:
            is_mixed = any(each.profile.pins_visitors for each in self._backends)
            return bool(held) and (is_mixed or not self.servers_in_round_robin)
        return any(each.host == self._server(slot).url_address for each in held)

    def active_slot_near(self, slot: Slot) -> Slot:
        """Return a slot that gets new visitors, if possible on the same server."""
        ids = {each.id for each in self._backends if each.in_rotation}
        active = (each for each in self._slots.values() if each.id in ids)
        return max(active, key=lambda each: each.server == slot.server, default=slot)

    def slots_with_sessions_of(self, slot: Slot) -> list[Slot]:
        """Return the running slots that may know a test session that was created on `slot`.

        The test visitor logs out on each of these slots. A leftover login would count towards the
        app's limit of sessions per user.
        """
        running = [each for each in self._slots.values() if each.runs]
        if slot.profile.in_redis:
            return [each for each in running if each.profile.in_redis or each.prefixes]
        # An in-memory session normally stays on its server, but can reach another server:
        # 1. A deploy moves the session from app1's memory into Redis.
        # 2. A rollback divides the sessions in Redis among the servers, and app2 gets this session.
        # The slots that receive sessions in step 2 have a non-empty `prefixes`.
        return [each for each in running if each.server == slot.server or each.prefixes]

    def known_process(self, slot: Slot) -> int:
        slots = self.run.facts(self._server(slot)).slots
        return next(each.process for each in slots if each.name == slot.name)

    def current_process(self, slot: Slot) -> int | None:
        """Query the host for a slot's process ID; None if the host doesn't respond."""
        snapshot = look_at(self.run, Watched(self._server(slot), slot.name, slot.port))
        return None if isinstance(snapshot, NoReply) else snapshot.process

    def direct(self, slot: Slot) -> Visits:
        return Visits(self.run, self._server(slot), slot.port, revision=slot.revision)

    def for_new_visitors(self, slot: Slot) -> Visits:
        """Return a client for a test visitor who has no session yet.

        The visitor's session is created where `slot` keeps its sessions: in Redis, or in the slot's
        memory.
        """
        if slot.profile.in_redis and not self.servers_in_round_robin:
            # Bypass nginx, which currently sends no new visitors to any slot that uses Redis.
            return self.direct(slot)
        slot_id = slot.id if slot.profile.pins_visitors else ""
        return VisitsThroughNginx(self.run, self.lbs[0], self._server(slot), slot.revision, slot_id)

    def for_returning_visitors(self, slot: Slot) -> list[Visits]:
        """Return a client for each load balancer. nginx routes the requests by their cookies."""
        return [VisitsThroughNginx(self.run, lb, self._server(slot)) for lb in self.lbs]

    def _server(self, slot: Slot) -> Member:
        return self.run.cluster.member(slot.server)
