"""Tracks the properties that the app's JVMs have reported, before and during a run."""

from collections.abc import Sequence

from roles.agent.slots.facts import SlotFacts
from roles.agent.slots.reported import ReportedProperties
from roles.lb.backends import Backend
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf
from session_cluster.shared.cluster.reported_settings import with_reported
from session_cluster.shared.cluster.settings import Settings


class Reports:
    """The hosts' facts, updated with the replies of the slots that this run starts or accepts."""

    def __init__(self, cluster: Cluster, facts: FactsOf) -> None:
        self._cluster, self._facts = cluster, facts
        self._started_by_revision: dict[str, ReportedProperties] = {}
        self._accepted_by_slot_id: dict[str, ReportedProperties] = {}
        self._last_activated: ReportedProperties | None = None

    def note_start(self, revision: str, reported: ReportedProperties) -> None:
        self._started_by_revision[revision] = reported

    def note_acceptance(self, slot_id: str, is_active: bool, reported: ReportedProperties) -> None:
        self._accepted_by_slot_id[slot_id] = reported
        if is_active:
            self._last_activated = reported

    @property
    def current(self) -> ReportedProperties:
        """The report of the release that gets the new visitors."""
        return self._last_activated or next(iter(self._active_in_facts), ReportedProperties())

    @property
    def settings(self) -> Settings:
        """The settings with that release's paths and cookie properties."""
        return with_reported(self._cluster.settings, self.current)

    def of_revision(self, revision: str) -> ReportedProperties:
        if revision in self._started_by_revision:
            return self._started_by_revision[revision]
        running = (slot.reported for slot in self._slots if slot.revision == revision)
        return next(running, ReportedProperties())

    def behind(self, backends: Sequence[Backend], is_final: bool) -> list[ReportedProperties]:
        """Return the reports of all JVMs that may get requests from nginx with these backends."""
        known = {slot.id: slot.reported for slot in self._slots} | self._accepted_by_slot_id
        reports = [known[each.id] for each in backends if each.id in known]
        active = {each.id for each in backends if each.state == "active"}
        # A JVM that has not started yet is unknown, so keep what the running ones need.
        is_complete = is_final and active and active <= known.keys()
        return reports if is_complete else [*reports, *self._active_in_facts]

    @property
    def _slots(self) -> list[SlotFacts]:
        slots = (slot for server in self._cluster.app for slot in self._facts(server).slots)
        return [slot for slot in slots if slot.state != "empty"]

    @property
    def _active_in_facts(self) -> list[ReportedProperties]:
        return [slot.reported for slot in self._slots if slot.state == "active"]
