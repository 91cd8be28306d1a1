"""Carries out the planner's steps. After a failure it reads the hosts again, and plans anew."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import cached_property
from math import ceil
from time import monotonic, time
from typing import TYPE_CHECKING, TypeVar

from gevent.pool import Group
from pyinfra import logger

from roles.engine.member import Member
from roles.engine.steps.run import FAILED, PHASE
from roles.lb import steps as lb
from roles.lb.backends import Backend
from session_cluster.adoption.state import is_done, keeps_visitors, old_backends
from session_cluster.adoption.steps import announced_old_apps
from session_cluster.reports.record import record_of
from session_cluster.rollout.announcement import phase_title, rehearsed_slots, step_title
from session_cluster.rollout.front import static_for
from session_cluster.rollout.linger import linger_after
from session_cluster.rollout.observing import observe, proxied_app
from session_cluster.rollout.planner import plan_rollout
from session_cluster.rollout.site import AFTER_LINGER, Goal, Plan, Slot, Step
from session_cluster.rollout.slot_actions import Problem, act
from session_cluster.run.run import Run

if TYPE_CHECKING:
    from session_cluster.rollout.checks import Checks

# In seconds.
REACH_TIMEOUT = 30
Item = TypeVar("Item")
Timed = TypeVar("Timed", Slot, Backend)


class StepError(Exception):
    """A step has failed on some hosts."""

    def __init__(self, step: Step, problems: list[Problem]) -> None:
        self.step, self.problems = step, problems


def _each(work: Callable[[Item], Problem | None], items: Iterable[Item]) -> list[Problem]:
    return [problem for problem in Group().map(work, items) if problem]


class Runner:
    """A rollout; a recovery undoes one that has failed."""

    def __init__(self, run: Run, goal: Goal, is_recovery: bool = False) -> None:
        self.run, self.goal, self.is_recovery = run, goal, is_recovery
        self.how = "restore" if is_recovery else "deploy" if run.work == "deploy" else "rollback"
        self.obstacles: dict[str, str] = {}
        self.linger_ends = 0
        self.plan = self._plan()

    def _plan(self) -> Plan:
        self.site = observe(self.run, self.obstacles, self.is_recovery)
        facts = self.run.facts
        self.loaded = {each: lb.loaded_fingerprint(facts(each)) for each in self.run.cluster.lb}
        self.restarted = set[str]()
        plan = plan_rollout(self.site, self.goal)
        if self.goal.migrates == "breaking" and is_done(self.run) and keeps_visitors(self.run):
            plan.refusal = (
                "The app from before the adoption still has visitors, and may fail after this "
                "release's migration. Wait until it has stopped, or stop it with their sessions: "
                "`session-cluster drain --data allow_session_loss=true`."
            )
        return plan

    def _plan_again(self) -> None:
        read_again(self.run)
        known, self.plan = self.plan.losses, self._plan()
        for where in self.plan.losses.keys() - known.keys():
            logger.warning(f"    Sessions that end {where}: {self.plan.losses[where] or 'all'}.")

    @cached_property
    def checks(self) -> "Checks":
        # Most runs start nothing, and the HTTP client takes long to load.
        from session_cluster.rollout.checks import Checks

        return Checks(self.run)

    def changes(self, member: Member) -> bool:
        return any(
            member in self._outdated(step)
            if step.action == "route"
            else step.action not in ("probe", "recheck", "watch")
            and member.name in {slot.server for slot in step.slots}
            for step in self.plan.steps
        )

    def _announce(self, step: Step) -> None:
        phase = phase_title(step, self.plan)
        record_of(self.run).begin_phase(phase)
        logger.info(step_title(step), extra={PHASE: phase})

    def revert_unfinished(self) -> None:
        """Restart suspended slots. If one fails, the release that follows may be its repair."""
        if slots := self.plan.slots("revert"):
            self._announce(self.plan.steps[0])
            for problem in _each(lambda slot: act(self.run, "revert", slot, self.how), slots):
                logger.warning(f"    {problem.host} is not back: {problem.reason}")
            self._plan_again()

    def old_site_sentences(self) -> Iterator[str]:
        """Yield what the plan says about a site that was set up by hand."""
        return announced_old_apps(self.run)

    def roll_out(self) -> None:
        """Do all that the plan has announced; raises StepError."""
        self.carry_out()

    def carry_out(self) -> None:
        """Reach the goal; raises StepError."""
        self.revert_unfinished()
        for step in self.plan.steps:
            self._announce(step)
            if not (problems := self._carry_out(step)):
                continue
            logger.info("That step has failed.", extra={PHASE: FAILED})
            record_of(self.run).fail_phase()
            self.checks.forget()
            if step.action == "recheck":
                self._leave_previous(problems[0])
            elif not self._change_method(problems):
                raise StepError(step, problems)
            self._plan_again()
            if self.plan.refusal:
                raise StepError(step, [Problem(problems[0].host, self.plan.refusal)])
            return self.carry_out()
        if "in Redis" in self.plan.losses:
            record_of(self.run).lost_sessions.append(self.plan.losses["in Redis"])

    def _leave_previous(self, problem: Problem) -> None:
        logger.warning(
            f"    The previous release on {problem.host} fails after the migration: "
            f"{problem.reason}. All visitors move to the new one now."
        )
        self.goal = replace(self.goal, migrates="breaking")

    def _change_method(self, problems: list[Problem]) -> bool:
        """Let failed servers try the other method once; return whether all can."""
        blue_green = {slot.server for slot in self.plan.methods.get("blue-green", [])}
        found = {
            each.host: each.obstacle
            for each in problems
            if each.obstacle is not None and bool(each.obstacle) == (each.host in blue_green)
        }
        if self.run.settings.restarts != "auto" or len(found) < len({p.host for p in problems}):
            return False
        for name, obstacle in found.items():
            drains = "drains its sessions instead: the release can't load them"
            logger.info(f"{name} {f'restarts in place: {obstacle}' if obstacle else drains}.")
        self.obstacles |= found
        return True

    def _act(self, step: Step, slot: Slot) -> Problem | None:
        server = next(each for each in self.site.servers if each.name == slot.server)
        has_choice = bool(server.drawback) and any(each.state == "empty" for each in server.slots)
        is_in_place = slot in self.plan.methods.get("in place", [])
        can_drain = has_choice and is_in_place and self.goal.migrates != "breaking"
        return act(self.run, step.action, self._timed(slot), self.how, can_drain=can_drain)

    def _carry_out(self, step: Step) -> list[Problem]:
        if step.action == "route":
            seconds = linger_after(step, self.run.settings, bool(self.plan.slots("watch")))
            self.linger_ends = int(time()) + seconds
            return _each(lambda member: self._load(member, step), self._outdated(step))
        if step.action == "watch":
            return self.checks.watch(step.slots, self.plan.replaced, self.how)
        if step.action == "check":
            return self._check(step)
        if step.action == "recheck":
            errors = ((slot, self.checks.failed_journey(slot)) for slot in step.slots)
            return [Problem(slot.server, error) for slot, error in errors if error]
        if step.action in ("suspend", "start"):
            self.restarted.update(map(str, step.slots))
            starting = step.slots if step.action == "start" else self.plan.slots("start")
            # A restored revision needn't read the sessions of the one that failed.
            Group().map(self.checks.prepare, () if self.is_recovery else starting)
        return _each(lambda slot: self._act(step, slot), step.slots)

    def _timed(self, each: Timed) -> Timed:
        return replace(each, until=self.linger_ends) if each.until == AFTER_LINGER else each

    def routing(self, step: Step) -> lb.Routing:
        backends = [self._timed(each) for each in step.backends]
        backends += old_backends(self.run) if keeps_visitors(self.run) else []
        is_final = step.is_final and not self.is_recovery
        app = proxied_app(self.run, is_final)
        holds_long = self.goal.migrates == "breaking" and any(each.held_by for each in backends)
        lbs, static = self.run.cluster.lb, static_for(self.run, step.revisions)
        return lb.Routing(lbs, backends, app, step.drains, is_final, holds_long, static)

    def _outdated(self, step: Step) -> list[Member]:
        routing = self.routing(step)
        return [m for m, has in self.loaded.items() if has != lb.fingerprint(self.run, m, routing)]

    def _load(self, member: Member, step: Step) -> Problem | None:
        result = lb.load(self.run, member, self.routing(step))
        if not result.succeeded:
            return Problem(member.name, "".join(result.lines[:1]), tuple(result.lines[1:]))
        self.loaded[member] = lb.fingerprint(self.run, member, self.routing(step))
        for line in result.lines:
            self.run.host(member).log(line)
        return None

    def _check(self, step: Step) -> list[Problem]:
        began = monotonic()
        reaching = Group().imap(lambda member: self._unreached(member, step), self.run.cluster.lb)
        failures = self.checks.visit(step.slots, {str(slot) for slot in self.plan.held})
        older = [] if self.is_recovery else rehearsed_slots(self.run, self.site, self.plan)
        if older and step.slots[0].state == "active":
            old = next((s for s in older if s.answers and str(s) not in self.restarted), None)
            failures = self.checks.rehearse(step.slots[0], old, failures)

        def with_log(slot: Slot) -> Problem:
            # After a rehearsal, the log may quote visitors' sessions.
            is_private = self.checks.has_rehearsed
            seconds = ceil(monotonic() - began) + 1
            log = None if is_private else act(self.run, "log", slot, self.how, seconds)
            return Problem(slot.server, failures[slot], log.lines if log else ())

        return _each(with_log, failures) or [problem for found in reaching for problem in found]

    def _unreached(self, member: Member, step: Step) -> list[Problem]:
        """Test the second port, which another firewall may block."""
        slots = [slot for slot in self.plan.methods.get("blue-green", []) if slot in step.slots]
        places = {f"{self.run.cluster.member(s.server).address}/{s.port}": s for s in slots}
        if not places:
            return []
        result = self.run.ask(member, "connections", {"endpoints": " ".join(places)}, REACH_TIMEOUT)
        return [
            Problem(slot.server, reason, obstacle=reason)
            for place, slot in places.items()
            for reason in [
                f"{member.name} does not reach port {slot.port}; open it between the hosts"
            ]
            if f"open {place}" not in result.lines
        ]


def read_again(run: Run) -> None:
    """Read the hosts that a rollout changes; one that can't be read keeps its last facts."""
    Group().map(run.refresh, {*run.cluster.app, *run.cluster.lb})
