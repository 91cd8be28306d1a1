"""Runs an adoption: the first deploy to a hand-made site, as a blue-green release.

The adoption is provisional until the watch has ended. If the command dies before then, the hosts
restore the old site by themselves.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from time import monotonic
from typing import TypeVar

from gevent import sleep
from gevent.pool import Group
from pyinfra import logger

from roles.app.revisions import ORIGINAL
from roles.engine.errors import HostError, RefusedError
from roles.engine.member import Member
from roles.engine.steps.run import PHASE
from roles.lb.backends import ADOPTED, Backend
from roles.lb.steps import Routing
from session_cluster.features.adoption import state
from session_cluster.features.adoption.actions import act
from session_cluster.features.adoption.comparison import SiteComparison
from session_cluster.features.adoption.old_apps import OLD_APP_UNCOUNTED, OldAppEndpoint
from session_cluster.features.adoption.old_upstream import read_old_upstreams
from session_cluster.features.adoption.questions import comparison_requests_for
from session_cluster.features.adoption.switch import (
    OldApps,
    announced_adoption,
    announced_files,
    lost_by_adoption,
    old_apps_of,
    restore_old_site,
)
from session_cluster.rollout.current_plan import CurrentPlan
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import (
    Goal,
    Method,
    Place,
    Plan,
    Problem,
    Slot,
    Step,
    StepError,
    Where,
)
from session_cluster.rollout.proof.asking import ask_site
from session_cluster.rollout.rollout import Rollout
from session_cluster.rollout.start_page_check import problems_with
from session_cluster.rollout.watch.witness import Watched
from session_cluster.shared.cluster.reported_settings import with_reported
from session_cluster.shared.run.run import Run
from session_cluster.shared.startup.invocation import command_for
from session_cluster.shared.visits.visitor import Visitor

Result = TypeVar("Result")


class CurrentAdoptionPlan(CurrentPlan):
    """Adds the old site's losses to each plan."""

    def _read_old_apps(self) -> Sequence[Backend]:
        return ()

    @cached_property
    def old_upstreams(self) -> tuple[dict[Member, Sequence[str]], list[str]]:
        """See `read_old_upstreams`. They are read only once, because the cutover removes them."""
        return read_old_upstreams(self.run) if state.keeps_visitors(self.run) else ({}, [])

    @cached_property
    def outside_losses(self) -> list[str]:
        return self.old_upstreams[1]

    def _make_plan(self) -> Plan:
        self.old_site = old_apps_of(self.run)
        plan = super()._make_plan()
        plan.losses |= dict.fromkeys(lost_by_adoption(self.run.settings, self.old_site))
        # Make sure that the plan includes the watch. If an interrupted deploy has already started
        # the new JVMs, the planner finds them up to date and omits the watch. The adoption would
        # then be confirmed without any error monitoring.
        if self.goal.watches and not plan.slots(Action.WATCH):
            plan.steps.append(Step(Action.WATCH, self.final_slots(plan)))
        return plan


class AdoptingRollout(Rollout):
    """A rollout in which the old site serves visitors until all new JVMs have passed the checks."""

    current_plan_type = CurrentAdoptionPlan
    current: CurrentAdoptionPlan
    visit_failure = "The new site differs from the old one on {}."

    def __init__(self, run: Run, goal: Goal) -> None:
        self._cluster = run.cluster
        # The settings, with the app's paths as soon as a new JVM has reported them.
        self._settings = run.reports.settings
        self._has_cut_over = False
        self._probe: Visitor | None = None
        super().__init__(run, goal)
        self._old_upstreams, _ = self.current.old_upstreams
        # Disable the base class's check of the start pages, because `_compare` covers these pages.
        self.start_pages = None

    @property
    def old_site(self) -> OldApps:
        return self.current.old_site

    @property
    def _in_memory(self) -> bool:
        return not self._cluster.settings.session_profile.in_redis

    @property
    def _hosts(self) -> list[Member]:
        with_old_apps = (each.member for each in self.old_site.apps)
        return list(dict.fromkeys([*self._cluster.lb, *self._cluster.app, *with_old_apps]))

    def old_site_losses(self) -> Iterable[str]:
        return ()

    def old_site_lines(self) -> list[str]:
        files = announced_files(self._cluster, self.run.facts)
        return [*files, *announced_adoption(self.run.settings, self.old_site)]

    def changes(self, member: Member) -> bool:
        return member in self._hosts

    def routing(self, step: Step) -> Routing:
        old = self.old_site
        # After reloading nginx, wait for open requests to finish (`drains`), so that stopping the
        # old app doesn't abort them.
        #
        # Skip the wait if an old app must stop before its replacement starts (`old.stopping`).
        # nginx delays new requests during that restart, and waiting would prolong the delay.
        routing = replace(super().routing(step), drains=not old.stopping)
        if all(each.member in old.stopping for each in old.apps):
            return routing
        backends = [*routing.backends, *old.backends]
        return replace(routing, backends=backends, old_upstreams=self._old_upstreams)

    def execute(self) -> None:
        """Roll out provisionally, then confirm the adoption on all hosts; raises StepError."""
        last = self.plan.steps[-1]
        try:
            act(self.run, "begin", self._hosts)
            self._ask_old_site()
            self._create_probe_session()
            super().execute()
            # Confirm on the load balancers last. The old app must remain available for as long as a
            # load balancer may roll back to it.
            act(self.run, "confirm", [each for each in self._hosts if each not in self._cluster.lb])
            act(self.run, "confirm", self._cluster.lb)
        except RefusedError as error:
            on_host = (
                error
                if isinstance(error, HostError)
                else HostError(self._hosts[0].name, str(error))
            )
            problem = Problem(on_host.host, on_host.reason)
            raise StepError(replace(last, action=Action.ACCEPT), [problem]) from None
        if Place(Where.UNLISTED_APP) in self.plan.losses:
            self.progress.record.note_uncounted_loss(OLD_APP_UNCOUNTED)
        Group().map(self.run.refresh, self._hosts)
        rollback_command = command_for("rollback", "--data", f"release={ORIGINAL}")
        logger.info(f"The old site's files are kept. To bring it back: {rollback_command}")

    def _take(self, step: Step) -> list[Problem]:
        if step.action is Action.ROUTE and not (step.is_final or self._has_cut_over):
            return []
        if step.action is Action.WATCH:
            still_running = [] if self.old_site.stopping else list(self.old_site.apps)
            return self.checks.watch(step.slots, old=list(map(_watched, still_running[:1])))
        if step.action is Action.START and (problems := self._stop_conflicting_old_apps(step)):
            return problems
        if step.action is Action.ROUTE:
            self._has_cut_over = True
            if self.current.outside_losses:
                self.progress.record.note_uncounted_loss(OLD_APP_UNCOUNTED)
        problems = super()._take(step)
        if step.action is Action.START and not problems:
            self._follow_report(step.slots[0])
        if step.is_final and self._comparisons and not problems:
            self._compare()
        return problems or (self._check_probe_session(step) if step.action is Action.CHECK else [])

    def _ask_old_site(self) -> None:
        self._comparisons = self._new_comparisons()
        self._on_each(lambda comparison: comparison.ask_old_site(), "Ask the old site")

    def _follow_report(self, started: Slot) -> None:
        """Ask the old site again, if the new JVM has shown that the pages are at other paths."""
        reported = self.run.reports.of_revision(started.revision)
        before, self._settings = self._settings, with_reported(self.run.settings, reported)
        if self._has_cut_over:
            # The old app has had to stop first. Only expect the 404s at Actuator's real path.
            for comparison in self._comparisons:
                comparison.settings = self._settings
            return
        if self._settings.actuator != before.actuator:
            self._ask_old_site()
        if self._settings.journey != before.journey:
            self._create_probe_session()

    def _new_comparisons(self) -> list[SiteComparison]:
        settings, facts, ask = self._settings, self.run.facts, partial(ask_site, self.run)
        addresses = [each.url_address for each in self._cluster.members]
        return [
            SiteComparison(
                settings, lb, comparison_requests_for(settings, facts(lb), addresses), ask, sleep
            )
            for lb in self._cluster.lb
        ]

    def _on_each(self, work: Callable[[SiteComparison], Result], title: str) -> list[Result]:
        """Call `work` for all load balancers in parallel; raises RefusedError."""

        def on(comparison: SiteComparison) -> Result | RefusedError:
            try:
                return work(comparison)
            except RefusedError as error:
                return error

        self.progress.phase_begins(title)
        results = []
        for result in Group().map(on, self._comparisons):
            if isinstance(result, RefusedError):
                raise result
            results.append(result)
        return results

    def _compare(self) -> None:
        """Raise StepError if the new site differs from the old one."""
        began, title = monotonic(), "Compare the new site with the old one"
        differences = self._on_each(lambda comparison: comparison.differences(), title)
        found = {each.lb: own for each, own in zip(self._comparisons, differences, strict=True)}
        problems = problems_with(found, self._cluster.settings.accepted_differences)
        for each in self._comparisons:
            has_passed = each.lb.name not in (problem.host for problem in problems)
            self.progress.record.note_check(each.lb.name, "comparison", began, has_passed)
        if problems:
            self.progress.step_failed()
            raise StepError(Step(Action.VISIT), problems)
        for each in self._comparisons:
            self.progress.say(each.lb.name, each.summary(accepted=len(found[each.lb])))
        self._comparisons = []

    def _stop_conflicting_old_apps(self, start: Step) -> list[Problem]:
        """Stop the old apps that can't run alongside the JVMs that this step starts.

        If no new JVM serves yet, first make nginx delay incoming requests.
        """
        starting = {slot.server for slot in start.slots}
        members = [each for each in self.old_site.stopping if each.name in starting]
        if members and not self._has_cut_over:
            held = tuple(map(self._held, start.slots))
            self._has_cut_over = True
            if problems := super()._take(Step(Action.ROUTE, backends=held)):
                return problems
        act(self.run, "stop_old", members)
        if self._in_memory and members:
            self.progress.record.note_uncounted_loss(OLD_APP_UNCOUNTED)
        return []

    def _held(self, slot: Slot) -> Backend:
        address = f"{self._cluster.member(slot.server).url_address}:{slot.port}"
        return Backend(slot.id, address, slot.profile, held_by=self.goal.lock_id)

    def _create_probe_session(self) -> None:
        if self.old_site.apps and not self._in_memory:
            first = next(iter(self.old_site.apps))
            self._probe, tried = _watched(first).visits(self.run).new_session()
            if tried.failed:
                message = f"no test session from the old app: {tried.failed}"
                self.progress.say(first.member.name, [message])

    def _check_probe_session(self, check: Step) -> list[Problem]:
        probe, self._probe, slot = self._probe, None, check.slots[0]
        if not (error := probe and self.checks.tester.unreadable(slot, probe)):
            return []
        reason = (
            f"sessions: a session of the old app can't be read ({error}). If that app keeps them "
            'in memory, adopt it with session_profile = "sticky". Otherwise give the new one the '
            "same Redis (redis_address) and session_namespace"
        )
        return [Problem(slot.server, reason)]

    def own_recovery(self, error: StepError) -> Iterator[str]:
        """Bring the old site back, and describe the result."""
        logger.info("- Bring the old site back", extra={PHASE: "Bring the old site back"})
        single_jvm_hosts = [m for m in self.old_site.stopping if self.observer.facts(m).old_stopped]
        try:
            restore_old_site(self.run, self._hosts, single_jvm_hosts)
        except RefusedError as again:
            yield f"The old site is not back yet ({again}). The hosts go on trying by themselves."
            return
        yield "The old site serves as before."
        if error.problems[0].retry_with is Method.IN_PLACE:
            yield 'To stop the old app before the new one starts, set restarts = "in_place".'


def _watched(app: OldAppEndpoint) -> Watched:
    return Watched(Member(app.member.name, app.address), ADOPTED, app.port)
