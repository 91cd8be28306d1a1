"""Carries out a step on the app servers."""

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING

from gevent.pool import Group

from session_cluster.rollout.model import Goal, Plan, Site, Slot, Step
from session_cluster.rollout.problems import Problem, problems_of
from session_cluster.rollout.slot_actions import SlotActions

if TYPE_CHECKING:
    from session_cluster.rollout.checks import Checks


def rehearsed_slots(site: Site, plan: Plan) -> list[Slot]:
    """Return the slots whose sessions in Redis a plan hands over to another revision."""
    started = {slot.server: slot for slot in plan.slots("start") if slot.state == "active"}
    return [
        old
        for server in site.servers
        for old in server.slots
        if old.state == "active" and (new := started.get(server.name))
        if old.store == new.store == "clustered" and old.revision not in ("", new.revision)
    ]


def _could_drain(slot: Slot, site: Site, plan: Plan) -> bool:
    """Return whether a slot restarts in place although a second JVM is possible."""
    server = next(each for each in site.servers if each.name == slot.server)
    has_choice = bool(server.drawback) and any(each.state == "empty" for each in server.slots)
    return has_choice and slot in plan.methods.get("in place", [])


def may_decline(step: Step, slot: Slot, site: Site, plan: Plan, goal: Goal) -> bool:
    """Return whether a slot's start or stop should fail rather than end sessions."""
    if step.action == "stop":
        is_counted = f"on {slot}" in plan.losses or goal.draining == "stop"
        return step.is_optional or not is_counted
    return step.is_optional or (goal.migrates != "breaking" and _could_drain(slot, site, plan))


@dataclass
class Servers:
    """The app servers of one rollout. The checks are made on first use: most runs need none."""

    actions: SlotActions
    make_checks: Callable[[], "Checks"]
    rehearses: bool
    is_recovery: bool
    # As in the goal.
    migrates: str = ""
    # The slots that have stopped since the plan was made.
    restarted: set[str] = field(default_factory=set)

    @cached_property
    def checks(self) -> "Checks":
        return self.make_checks()

    def prepare_restart(self, step: Step, plan: Plan) -> None:
        # Once a release has started, the database may have changed.
        if self.migrates and not self.checks.progress.record.started:
            self._try_previous(plan)
        self.restarted.update(map(str, step.slots))
        starting = step.slots if step.action == "start" else plan.slots("start")
        # A restored revision needn't read the sessions of the one that failed.
        Group().map(self.checks.visitors.prepare, () if self.is_recovery else starting)

    def _try_previous(self, plan: Plan) -> None:
        for slot in (*plan.replaced, *plan.slots("recheck")):
            if slot.answers and str(slot) not in self.restarted:
                self.checks.visitors.try_before_migration(slot, self.migrates == "breaking")

    def act(
        self, action: str, slots: Iterable[Slot], can_drain: Collection[str] = ()
    ) -> list[Problem]:
        """Run an action on several slots at once; `can_drain` names those that have the choice."""
        return problems_of(
            lambda slot: self.actions.act(action, slot, can_drain=str(slot) in can_drain), slots
        )

    def check(self, step: Step, site: Site, plan: Plan) -> list[Problem]:
        older = rehearsed_slots(site, plan) if self.rehearses else []
        rehearses = bool(older) and step.slots[0].state == "active"
        old = next((s for s in older if s.answers and str(s) not in self.restarted), None)
        return self.checks.check(step.slots, set(map(str, plan.held)), rehearses, old)

    def share(self, step: Step, site: Site, plan: Plan) -> list[Problem]:
        # Not at the top: most runs need no HTTP client, which takes long to load.
        from session_cluster.rollout.handing_over import hand_over

        earlier = plan.steps[: plan.steps.index(step)]
        accepted = [slot for each in earlier if each.action == "accept" for slot in each.slots]
        slots = [*(slot for server in site.servers for slot in server.slots), *accepted]
        receivers = {slot.server: slot for slot in slots if slot.state == "active"}
        return hand_over(step.slots, receivers, self.actions, self.checks.visitors)

    def recheck(self, step: Step) -> list[Problem]:
        errors = ((slot, self.checks.visitors.harm_by_migration(slot)) for slot in step.slots)
        return [Problem(slot.server, error) for slot, error in errors if error]
