"""Defines `Rollout`, which builds the objects of one rollout and follows its plan.

If a step fails, current_plan.py makes a new plan. If no plan can reach the goal, the rollout
raises StepError. recovery.py then starts a recovery, which is a second rollout that restores a
working site.
"""

from collections.abc import Callable, Iterable
from functools import cached_property, partial
from typing import TYPE_CHECKING

from pyinfra import logger

from roles.engine.member import Member
from roles.lb.steps import Routing
from session_cluster.features.adoption import steps as adoption
from session_cluster.rollout.capacity import capacity_refusal
from session_cluster.rollout.check_policy import CheckPolicy
from session_cluster.rollout.current_plan import CurrentPlan
from session_cluster.rollout.goals import sessions_to_rehearse
from session_cluster.rollout.handover import Handover
from session_cluster.rollout.into_redis import IntoRedis
from session_cluster.rollout.load_balancers import LoadBalancers
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.out_of_redis import OutOfRedis, list_sessions
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.model import Goal, Plan, Problem, Site, Step, StepError
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.proof.start_pages import start_pages_of
from session_cluster.rollout.routing import Router
from session_cluster.rollout.runner import Runner
from session_cluster.rollout.slots import SlotController
from session_cluster.rollout.start_page_check import StartPageCheck
from session_cluster.shared.catalog import PATCH
from session_cluster.shared.run.run import Run

if TYPE_CHECKING:
    from session_cluster.rollout.checks import Checks


class Rollout:
    """One rollout. The constructor makes the plan, and `execute` carries it out."""

    current_plan_type = CurrentPlan
    visit_failure = "The start page failed on {}."

    def __init__(self, run: Run, goal: Goal, is_recovery: bool = False) -> None:
        self.run, self.is_recovery = run, is_recovery
        # `goal` changes if a migration turns out to be breaking.
        self.planned_migration = goal.migrates
        self.progress = Progress(run)
        self.observer = Observer(run, is_recovery)
        self.slots = SlotController(run, is_recovery)
        self.router = Router(run, is_recovery)
        self.lbs = LoadBalancers(run.cluster, run, self.progress)
        self.out_of_redis = OutOfRedis(self.slots, partial(list_sessions, run), self.progress)
        self.into_redis = IntoRedis(run, self.slots, run.redis_history)
        # Checks through nginx that the site's start pages still work after the cutover, which also
        # installs `nginx_site`. A restored release may lack a page, and `patch` has its own checks.
        self.start_pages: StartPageCheck | None = None
        if not (is_recovery or run.command.rolls_back or run.command is PATCH):
            pages = partial(start_pages_of, run)
            self.start_pages = StartPageCheck(pages, self.observer, self.progress)
        self.current = self.current_plan_type(
            run=run,
            goal=goal,
            is_recovery=is_recovery,
            observer=self.observer,
            router=self.router,
            lbs=self.lbs,
            list_sessions=self.out_of_redis.list_sessions,
            capacity_refusal=partial(capacity_refusal, run),
            on_new_plan=lambda site, plan: self.checks.returning.follow(site, plan),
        )

    @cached_property
    def checks(self) -> "Checks":
        # The checks' HTTP client is slow to import, and a rollout that is only planned needs none.
        from session_cluster.rollout.checks import Checks

        return Checks(self.run, self.progress, self.slots.log)

    @cached_property
    def check_policy(self) -> CheckPolicy:
        copies = sessions_to_rehearse(self.run.settings, self.run.command)
        return CheckPolicy(
            run=self.run,
            is_recovery=self.is_recovery,
            rehearses=copies > 0 and not self.is_recovery,
            current=self.current,
            checks=self.checks,
            slots=self.slots,
            lbs=self.lbs,
            record=self.progress.record,
        )

    @cached_property
    def runner(self) -> Runner:
        return Runner(
            is_recovery=self.is_recovery,
            current=self.current,
            observer=self.observer,
            progress=self.progress,
            slots=self.slots,
            router=self.router,
            routing=self.routing,
            lbs=self.lbs,
            into_redis=self.into_redis,
            out_of_redis=self.out_of_redis,
            handover=Handover(self.current, self.checks, self.slots),
            check_policy=self.check_policy,
        )

    def execute(self) -> None:
        """Execute the plan until the goal is reached; raises StepError."""
        if self.start_pages:
            self.start_pages.look_before()
        self.into_redis.observe_running_slots()
        self.revert_unfinished()
        returning = self.checks.returning
        returning.arrive(self.site, self.plan)
        done = 0
        while done < len(self.plan.steps):
            step = self.plan.steps[done]
            if step.action is Action.WATCH_MOVED and not self._needs_second_watch:
                done += 1
                continue
            self.progress.step_begins(step, self.plan)
            self._check_sessions(returning.before, step)
            problems = self._take(step)
            if not problems:
                returning.note(step)
                self._check_start_pages(step)
                self._check_sessions(returning.after, step)
                done += 1
            elif step.action.has(Trait.REFUSABLE):
                # A server may refuse to move its sessions. Make a new plan without that move. The
                # new plan still begins with the completed steps, so `done` remains valid.
                self.current.after_refusal(step, problems)
                # If the step succeeded on some servers, the new plan still lists the step for those
                # servers. Advance `done`, so that they don't repeat the step.
                #
                # The exception is "assign", which divides the sessions in Redis among all servers.
                # One refusal removes that whole step, so `done` already points to the next step.
                if len(problems) < len(step.slots) and step.action is not Action.ASSIGN:
                    returning.note(self.plan.steps[done])
                    done += 1
            else:
                self.progress.step_failed()
                self.check_policy.forget()
                self.current.after_failure(step, problems)
                self.revert_unfinished()
                done = 0
        self.progress.plan_completed(self.plan)

    def revert_unfinished(self) -> None:
        """Restore the last healthy state of each slot whose restart never finished.

        A failure is only a warning, because the release being deployed may fix the cause.
        """
        if self.plan.slots(Action.REVERT):
            first = self.plan.steps[0]
            self.progress.step_begins(first, self.plan)
            for problem in self._take(first):
                logger.warning(f"    {problem.host} is not back: {problem.reason}")
            self.current.plan_again()

    def _take(self, step: Step) -> list[Problem]:
        return self.runner.take(step)

    def _check_sessions(self, check: Callable[[Step], None], step: Step) -> None:
        try:
            check(step)
        except StepError:
            self.progress.step_failed()
            raise

    @property
    def _needs_second_watch(self) -> bool:
        record = self.progress.record
        has_moved_sessions = record.has_uncounted_moves or any(record.moved_sessions.values())
        return has_moved_sessions or self.checks.owes_watch

    def _check_start_pages(self, step: Step) -> None:
        if self.start_pages and (step.is_final or step.action is Action.WATCH):
            will_watch = step.is_final and bool(self.plan.slots(Action.WATCH))
            self.start_pages.check(self.check_policy.find_outage, will_watch)

    # Queries about the plan, for callers.

    @property
    def site(self) -> Site:
        return self.current.site

    @property
    def goal(self) -> Goal:
        return self.current.goal

    @property
    def plan(self) -> Plan:
        return self.current.plan

    def routing(self, step: Step) -> Routing:
        return self.router.routing(step, self.current.old_apps, self.goal.migrates == "breaking")

    def changes(self, member: Member) -> bool:
        """Return whether the plan has something to do on a host."""
        return any(self._step_changes(step, member) for step in self.plan.steps)

    def _step_changes(self, step: Step, member: Member) -> bool:
        if step.action is Action.ROUTE:
            return member in self.lbs.outdated(self.routing(step))
        is_read_only = step.action.has(Trait.ASKS)
        return not is_read_only and any(slot.server == member.name for slot in step.slots)

    # An adoption overrides these.

    def old_site_lines(self) -> list[str]:
        return [*adoption.announced_old_apps(self.run), *adoption.announced_open_ports(self.run)]

    def old_site_losses(self) -> Iterable[str]:
        return adoption.lost_with_old_apps(self.run)

    def own_recovery(self, error: StepError) -> Iterable[str] | None:
        """Recover from a failure and describe the result; None leaves that to `Recovery`."""
        return None
