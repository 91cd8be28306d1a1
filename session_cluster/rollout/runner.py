"""Executes the steps of a rollout plan. If a step fails, planning.py makes a new plan.

Each step either reloads nginx or acts on slots. If no plan can reach the goal after a failure, the
runner raises StepError. recovery.py then starts a recovery, which is a second rollout that restores
a working site.
"""

from collections.abc import Callable, Collection, Iterable
from functools import cached_property, partial
from time import time
from typing import TYPE_CHECKING

from gevent import spawn
from gevent.pool import Group
from pyinfra import logger

from roles.agent.slots.reasons import Code
from roles.agent.steps.slot import Actions
from roles.engine.member import Member
from roles.lb.steps import Routing
from session_cluster.features.adoption import steps as adoption
from session_cluster.rollout.capacity import capacity_refusal
from session_cluster.rollout.goals import sessions_to_rehearse
from session_cluster.rollout.into_redis import IntoRedis
from session_cluster.rollout.load_balancers import LoadBalancers
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.out_of_redis import OutOfRedis, list_sessions
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.advice import refusals_as_failures
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.losses import renamed_cookie
from session_cluster.rollout.plan.model import (
    Goal,
    Method,
    Plan,
    Problem,
    Site,
    Slot,
    Step,
    StepError,
    keys_of,
    problems_of,
)
from session_cluster.rollout.planning import (
    Planning,
    may_decline,
    rehearsed_slots,
    would_end_sessions,
)
from session_cluster.rollout.progress import Progress, SlotAction
from session_cluster.rollout.proof.start_pages import start_pages_of
from session_cluster.rollout.routing import Router
from session_cluster.rollout.slots import SlotController
from session_cluster.rollout.start_page_check import StartPageCheck
from session_cluster.shared.catalog import PATCH
from session_cluster.shared.run.run import Run

if TYPE_CHECKING:
    from session_cluster.rollout.checks import Checks

COOKIE_RENAMED = "the release has renamed the session cookie"


class Runner:
    """One rollout. The constructor makes the plan, and `roll_out` executes it."""

    planning_type = Planning
    visit_failure = "The start page failed on {}."

    def __init__(self, run: Run, goal: Goal, is_recovery: bool = False) -> None:
        self.run, self.is_recovery = run, is_recovery
        # `goal` changes if a migration turns out to be breaking.
        self.planned_migration = goal.migrates
        self.rehearses = sessions_to_rehearse(run.settings, run.command) > 0 and not is_recovery
        self.progress = Progress(run)
        self.observer = Observer(run, is_recovery)
        self.slots = SlotController(run, is_recovery)
        self.router = Router(run, is_recovery)
        self.lbs = LoadBalancers(run.cluster, run, self.progress)
        self._out_of_redis = OutOfRedis(self.slots, partial(list_sessions, run), self.progress)
        self.into_redis = IntoRedis(run, self.slots)
        # Checks through nginx that the site's start pages still work after the cutover, which also
        # installs `nginx_site`. A restored release may lack a page, and `patch` has its own checks.
        self.start_pages: StartPageCheck | None = None
        if not (is_recovery or run.command.rolls_back or run.command is PATCH):
            pages = partial(start_pages_of, run)
            self.start_pages = StartPageCheck(pages, self.observer, self.progress)
        # The Unix time at which the sessions of a swap began to move.
        self._move_began = 0.0
        # The keys of the slots whose restart has begun under this plan. Their old JVMs can no
        # longer serve test requests, although `self.site` may still show them as running.
        self._restarted = set[str]()
        self.planning = self.planning_type(
            run=run,
            goal=goal,
            is_recovery=is_recovery,
            observer=self.observer,
            lbs=self.lbs,
            list_sessions=self._out_of_redis.list_sessions,
            capacity_refusal=partial(capacity_refusal, run),
            on_new_plan=lambda site, plan: self.checks.returning.follow(site, plan),
        )

    @property
    def site(self) -> Site:
        return self.planning.site

    @property
    def goal(self) -> Goal:
        return self.planning.goal

    @property
    def plan(self) -> Plan:
        return self.planning.plan

    def old_site_lines(self) -> list[str]:
        return [*adoption.announced_old_apps(self.run), *adoption.announced_open_ports(self.run)]

    def old_site_losses(self) -> Iterable[str]:
        return adoption.lost_with_old_apps(self.run)

    def own_recovery(self, error: StepError) -> Iterable[str] | None:
        """Recover from a failure and describe the result; None leaves that to `Recovery`."""
        return None

    @cached_property
    def checks(self) -> "Checks":
        # Import the checks only when they are needed, because their HTTP client is slow to import.
        from session_cluster.rollout.checks import Checks

        return Checks(self.run)

    def roll_out(self) -> None:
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
            if step.action is Action.WATCH_MOVED and not self._has_moved_sessions:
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
                self.planning.after_refusal(step, problems)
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
                self.checks.visitors.forget()
                self.planning.after_failure(step, problems)
                self._restarted.clear()
                self.revert_unfinished()
                done = 0
        self.progress.plan_completed(self.plan)

    # Executing the steps. The methods of `Actions` run on the app servers.

    def _take(self, step: Step) -> list[Problem]:
        if step.action.has(Trait.MOVES):
            self._move_began = time()
        match step.action:
            case Action.ROUTE:
                if self.plan.begins_linger(step):
                    self.router.begin_linger(step, self.plan)
                problems = self.lbs.load(self.routing(step))
                self.progress.nginx_reloaded(self.observer.process_of)
                return problems
            case Action.PROBE:
                return self._act(Actions.probe, step.slots)
            case Action.SUSPEND:
                self._prepare_restart(step)
                return self._act(Actions.suspend, step.slots)
            case Action.START:
                self._prepare_restart(step)
                return self._start(step)
            case Action.CHECK:
                return self._check(step)
            case Action.ACCEPT:
                return self._accept(step)
            case Action.RECHECK:
                return self._recheck(step)
            case Action.HAND_OVER:
                return self._hand_over(step)
            case Action.TRY_LOGIN:
                return self._try_login(step)
            case Action.STAND_BY:
                return self._act(Actions.stand_by, step.slots)
            case Action.TRY_REDIS:
                return refusals_as_failures(step, self._act(Actions.try_redis, step.slots))
            case Action.TRY_MOVE:
                return self._try_move(step)
            case Action.MOVE:
                return self.into_redis.move(
                    step, may_stop=not self.planning.would_end_without(step)
                )
            case Action.ASSIGN:
                return self._act(Actions.assign, step.slots)
            case Action.MOVE_OUT:
                return self._out_of_redis.move(step)
            case Action.DRAIN:
                return self._act(Actions.drain, step.slots)
            case Action.WATCH:
                with_visitors = self.plan.lingering + self.plan.emptied
                return self.checks.watch(step.slots, self.plan.replaced, with_visitors)
            case Action.WATCH_MOVED:
                return self.checks.watch_moved(step.slots, self._emptied(), self._move_began)
            case Action.STOP:
                return self._stop(step)
            case Action.REVERT:
                return self._act(Actions.revert, step.slots)
        raise AssertionError(f"No plan has the step {step.action}.")

    def _act(
        self, action: SlotAction, slots: Iterable[Slot], declining: Collection[str] = ()
    ) -> list[Problem]:
        """Run an action on several slots concurrently.

        For the slots whose key is in `declining`, the action fails rather than end sessions.
        """

        def act(slot: Slot) -> Problem | None:
            return self.slots.act(
                action, self.router.timed(slot), must_keep_sessions=slot.key in declining
            )

        return problems_of(act, slots)

    def _declining(self, step: Step) -> set[str]:
        return keys_of(
            s for s in step.slots if may_decline(step, s, self.site, self.plan, self.goal)
        )

    def revert_unfinished(self) -> None:
        """Restore the last healthy state of each slot whose restart never finished.

        A failure is only a warning, because the release being deployed may fix the cause.
        """
        if self.plan.slots(Action.REVERT):
            first = self.plan.steps[0]
            self.progress.step_begins(first, self.plan)
            for problem in self._take(first):
                logger.warning(f"    {problem.host} is not back: {problem.reason}")
            self.planning.plan_again()

    def _prepare_restart(self, step: Step) -> None:
        """Test the old release while it still runs, to prepare the checks after the restart."""
        visitors, is_breaking = self.checks.visitors, self.goal.migrates == "breaking"
        # Find out whether the old release works before the migration, so that an existing fault
        # isn't blamed on the migration. Skip the test if a new JVM has already started, and so may
        # have migrated the database.
        if self.goal.migrates and not self.progress.record.started:
            for slot in filter(
                self._still_answers, self.plan.replaced + self.plan.slots(Action.RECHECK)
            ):
                visitors.try_before_migration(slot, is_breaking)
        self._restarted |= keys_of(step.slots)
        if self._checks_old_releases and not self.progress.record.started:
            self.checks.look_at_old_releases(self._old_releases())
        # Create test sessions on the old release, which the new release must then read. A recovery
        # skips this, because the restored release needn't read the failed release's sessions.
        if not self.is_recovery:
            starting = step.slots if step.action is Action.START else self.plan.slots(Action.START)
            Group().map(visitors.prepare, starting)

    def _start(self, step: Step) -> list[Problem]:
        declining = self._declining(step) | self.planning.unannounced_restarts

        def start(slot: Slot) -> Problem | None:
            must_keep_sessions = slot.key in declining
            if not slot.loads_exported:
                return self.slots.act(
                    Actions.start, self.router.timed(slot), must_keep_sessions=must_keep_sessions
                )
            return self._out_of_redis.restart(step, slot, must_keep_sessions)

        problems = problems_of(start, step.slots)
        self.into_redis.observe(step.slots)
        return problems

    @property
    def _checks_old_releases(self) -> bool:
        return self.run.command.installs_jar and not self.is_recovery

    def _old_releases(self) -> list[Slot]:
        """Return the slots that still serve visitors with another revision than the desired one."""
        routed = {each.id for each in self.site.backends if each.state in ("active", "draining")}
        desired = {revision for revision, _ in self.goal.revisions.values()}
        slots = filter(self._still_answers, self.site.slots)
        return [slot for slot in slots if slot.id in routed and slot.revision not in {"", *desired}]

    def _still_answers(self, slot: Slot) -> bool:
        return slot.answers and slot.key not in self._restarted

    def _check(self, step: Step) -> list[Problem]:
        blue_green = [s for s in self.plan.methods.get(Method.BLUE_GREEN, []) if s in step.slots]
        unreached = spawn(self.lbs.unreached, blue_green)
        rehearsed = rehearsed_slots(self.site, self.plan) if self.rehearses else []
        rehearses = bool(rehearsed) and step.slots[0].state == "active"
        old = next(filter(self._still_answers, rehearsed), None)
        # A JVM whose sessions have moved into Redis would forward the checks to the other release.
        emptied = (slot for slot in self.plan.methods.get(Method.RUNNING, []) if slot in step.slots)
        problems = self._act(Actions.pause_move, filter(self._may_forward, emptied))
        problems = problems or self._check_cookie(step)
        problems = problems or self.checks.check(
            step.slots, keys_of(self.plan.held), rehearses, old
        )
        if rehearses and self.plan.mixes_releases:
            problems = problems or self.checks.check_mixed_releases(step.slots[0])
        problems = problems or unreached.get() or self._check_shared_session(step)
        return problems or self._check_old_releases(step)

    def _check_cookie(self, step: Step) -> list[Problem]:
        """The journey notices a renamed cookie only if it has a session, so compare the names."""
        if self.goal.may_end_sessions:
            return []
        cookies = self.progress.record.candidate_cookies
        reasons = ((slot, renamed_cookie(self.site, slot, cookies)) for slot in step.slots)
        problems = [Problem(slot.server, reason) for slot, reason in reasons if reason]
        if problems and self.goal.migrates == "breaking":
            # The old release may not fit the migrated database, so the run can only report this.
            self.progress.record.note_uncounted_loss(COOKIE_RENAMED, is_accident=True)
            return []
        return problems

    def _may_forward(self, slot: Slot) -> bool:
        others = (each for each in self.site.slots if each.server == slot.server)
        return slot.profile.saves_sessions and any(each.profile.in_redis for each in others)

    def _check_old_releases(self, step: Step) -> list[Problem]:
        """Check that the first new JVM doesn't harm the JVMs that still serve the visitors.

        After a migration, the step "recheck" does that, and moves all visitors instead of failing.
        """
        is_first = step.slots[0] == self.plan.slots(Action.CHECK)[0]
        if not (self._checks_old_releases and is_first) or self.goal.migrates:
            return []
        return self.checks.check_old_releases(step.slots[0], self._old_releases())

    def _check_shared_session(self, step: Step) -> list[Problem]:
        """Check that one session in Redis works on all updated servers.

        A rollback or a recovery is urgent, and skips this check.
        """
        slots = self._updated_in_redis(step)
        is_deploy = bool(self.goal.revisions) and self.goal.draining == "keep"
        if not is_deploy or len(slots) < 2 or step.slots[0] not in slots:
            return []
        return self.checks.check_shared_session(slots)

    def _try_move(self, step: Step) -> list[Problem]:
        def try_move() -> list[Problem]:
            return refusals_as_failures(step, self._act(Actions.try_move, step.slots))

        # Pick a slot that may have real sessions, and check that a test session from that slot
        # works after moving into Redis. If no slot has sessions to lose, skip this check.
        giver = next((slot for slot in step.slots if slot.sessions.count != 0), None)
        if giver is None:
            return try_move()
        return self.checks.check_moved_session(giver, self._updated_in_redis(step), try_move)

    def _updated_in_redis(self, step: Step) -> list[Slot]:
        """Return the slots that use Redis and run the desired release and settings at `step`.

        This includes newly started slots that the step "accept" hasn't recorded as healthy yet.
        """
        so_far = Plan(self.plan.steps[: self.plan.steps.index(step) + 1])
        slots = {
            s.server: s for s in self.site.slots + so_far.slots(Action.CHECK) if s.state == "active"
        }
        return [
            slot
            for slot in slots.values()
            if slot.answers and slot.profile.in_redis
            if (slot.revision, slot.profile) == self.goal.revisions.get(slot.server)
        ]

    def _accept(self, step: Step) -> list[Problem]:
        # "accept" records the new JVM as healthy. If the slot has restarted to switch to Redis,
        # this step first moves the old JVM's saved sessions from disk into Redis. A failed move
        # normally fails the step. A recovery gives up those sessions instead, because it must end
        # with a running app.
        declining = set() if self.is_recovery else keys_of(step.slots)
        moving = [slot for slot in step.slots if slot.takes_saved and slot.key in declining]
        problems = self.into_redis.refusals(moving)
        problems = problems or self._act(Actions.accept, step.slots, declining)
        return refusals_as_failures(step, problems)

    def _recheck(self, step: Step) -> list[Problem]:
        errors = ((slot, self.checks.visitors.harm_by_migration(slot)) for slot in step.slots)
        return [Problem(slot.server, error) for slot, error in errors if error]

    def _active_before(self, step: Step) -> dict[str, Slot]:
        earlier = Plan(self.plan.steps[: self.plan.steps.index(step)])
        return {slot.server: slot for slot in self.planning.final_slots(earlier)}

    def _try_login(self, step: Step) -> list[Problem]:
        """Test on each server that the old JVM's visitors can do without it; return the refusals.

        The servers take turns, because test visitors with the same login could log each other out.
        """
        active = self._active_before(step)

        def try_login(old: Slot) -> Problem | None:
            problem = self.checks.try_login(old, active[old.server])
            if problem and problem.ends_logins:
                # The restart at the end of `linger` would end the real logins too.
                return self.slots.act(Actions.withdraw, old) or problem
            return problem or self.slots.act(Actions.require_no_sessions, old)

        return list(filter(None, map(try_login, step.slots)))

    def _hand_over(self, step: Step) -> list[Problem]:
        """Hand in-memory sessions over to the active slots; return the failures and refusals.

        On each server, the `giver` is the old JVM, which still has sessions. The receiver is the
        active JVM, which gets the new visitors. A test visitor's session is copied first, and must
        work on the receiver.

        Concurrent tests could fail, because test visitors with the same login could log each other
        out. So the servers are tested one at a time. Servers that have the same old and new
        revision share one test.
        """
        receivers = self._active_before(step)
        # For each pair of revisions: why the moved test session failed, or None if it worked.
        verdicts: dict[tuple[str, str], str | None] = {}

        def revisions(giver: Slot) -> tuple[str, str]:
            return giver.revision, receivers[giver.server].revision

        def conclude(giver: Slot) -> Problem | None:
            if reason := verdicts[revisions(giver)]:
                refusal = Problem(giver.server, reason, is_refusal=True)
                return self.slots.act(Actions.withdraw, giver) or refusal
            return self.slots.act(Actions.share, giver)

        def test_and_hand_over(giver: Slot) -> Problem | None:
            offer = partial(self.slots.act, Actions.offer, giver)
            result = self.checks.try_handover(giver, receivers[giver.server], offer)
            if isinstance(result, Problem):
                return result
            verdicts[revisions(giver)] = result
            return conclude(giver)

        def reuse_test_result(giver: Slot) -> Problem | None:
            return self.slots.act(Actions.offer, giver) or conclude(giver)

        problems, already_tested = [], []
        for giver in step.slots:
            if revisions(giver) in verdicts:
                already_tested.append(giver)
            elif problem := test_and_hand_over(giver):
                problems.append(problem)
        return problems + problems_of(reuse_test_result, already_tested)

    def _stop(self, step: Step) -> list[Problem]:
        """Stop the step's slots, and return the failures.

        A slot may decline to stop because it still has sessions. What happens then depends on the
        first case that applies:

        - The step is optional: the slot keeps running.
        - Only open requests keep the sessions from moving to the other JVM: the stop is forced. The
          sessions then move when the slot has stopped.
        - This rollout is a recovery: the stop is forced.
        - Any other case raises StepError.
        """
        problems = self._act(Actions.stop, step.slots, self._declining(step))
        declined = {each.host: each for each in problems if each.is_refusal}
        must_stop = []
        for slot in step.slots:
            if not (problem := declined.get(slot.server)):
                continue
            count, reason = problem.staying, problem.reason
            if step.is_optional:
                logger.warning(
                    f"    {slot} keeps running for {count} of the sessions, because {reason}. "
                    f"The host stops it when it has none left. {Limit.LONG_DRAINING}"
                )
            elif problem.code is Code.OPEN_REQUESTS or self.is_recovery:
                logger.warning(
                    f"    {slot} is needed, so {count} visitors wait for its stop. "
                    f"{Limit.LONG_DRAINING}"
                )
                must_stop.append(slot)
            else:
                raise would_end_sessions(step, problem, self.site)
        others = [each for each in problems if not each.is_refusal]
        return others or self._act(Actions.stop, must_stop)

    def _check_sessions(self, check: Callable[[Step], None], step: Step) -> None:
        try:
            check(step)
        except StepError:
            self.progress.step_failed()
            raise

    @property
    def _has_moved_sessions(self) -> bool:
        record = self.progress.record
        return record.has_uncounted_moves or any(record.moved_sessions.values())

    def _emptied(self) -> list[Slot]:
        """Return the old JVMs of a swap, as they were when the plan was made."""
        return [slot for slot in self.site.slots if slot.key in keys_of(self.plan.emptied)]

    def _check_start_pages(self, step: Step) -> None:
        if self.start_pages and (step.is_final or step.action is Action.WATCH):
            will_watch = step.is_final and bool(self.plan.slots(Action.WATCH))
            self.start_pages.check(self._outage, will_watch)

    def _outage(self) -> str | None:
        """Test whether an outage explains a failing start page; return a description, or None.

        This repeats the journey on every server. If all servers fail, the database or Redis is
        probably down. The release is an unlikely cause, because it passed the journey before the
        cutover. nginx can't be the cause, because the journey bypasses nginx.
        """
        errors = Group().map(
            self.checks.visitors.find_journey_error, self.planning.final_slots(self.plan)
        )
        if not errors or not all(errors):
            return None
        return f"the journey fails now too, as in an outage of the database or Redis ({errors[0]})"

    # Queries about the plan, for callers.

    def routing(self, step: Step) -> Routing:
        return self.router.routing(step, self.planning.old_apps, self.goal.migrates == "breaking")

    def changes(self, member: Member) -> bool:
        """Return whether the plan has something to do on a host."""
        return any(self._step_changes(step, member) for step in self.plan.steps)

    def _step_changes(self, step: Step, member: Member) -> bool:
        if step.action is Action.ROUTE:
            return member in self.lbs.outdated(self.routing(step))
        is_read_only = step.action.has(Trait.ASKS)
        return not is_read_only and any(slot.server == member.name for slot in step.slots)
