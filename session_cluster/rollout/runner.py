"""Executes the steps of a rollout plan, and plans again if a step fails.

Each step either reloads nginx or acts on slots. If no plan can reach the goal after a failure, the
runner raises StepError. recovery.py then starts a recovery, which is a second rollout that restores
a working site.
"""

from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import replace
from functools import cached_property, partial
from time import time
from typing import TYPE_CHECKING

from gevent import spawn
from gevent.pool import Group
from pyinfra import logger

from roles.agent.slots.reasons import Code
from roles.agent.steps.slot import Actions
from roles.engine.member import Member
from roles.lb.backends import Backend
from roles.lb.steps import Routing
from roles.profile import Profile
from session_cluster.rollout.extensions import extensions
from session_cluster.rollout.goals import sessions_to_rehearse, with_serializer_known
from session_cluster.rollout.into_redis import IntoRedis
from session_cluster.rollout.load_balancers import LoadBalancers, Router
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.out_of_redis import OutOfRedis, list_sessions
from session_cluster.rollout.plan.advice import (
    RELEASE_FIX_FIRST,
    breaks_new_visitors,
    stop_draining_command,
    unfit_for_redis,
)
from session_cluster.rollout.plan.id_prefixes import (
    depends_on_cookie_deletion,
    reason_against_routing,
)
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.model import (
    REFUSABLE,
    Goal,
    Plan,
    Problem,
    Site,
    Slot,
    Step,
    StepError,
    keys_of,
    listed,
    problems_of,
)
from session_cluster.rollout.plan.planner import plan_rollout
from session_cluster.rollout.possible_waits import possible_waits, waiting_slots
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.proof.start_pages import start_pages_of
from session_cluster.rollout.slots import SlotAction, SlotController
from session_cluster.rollout.start_page_check import StartPageCheck
from session_cluster.shared.run.run import Run

if TYPE_CHECKING:
    from session_cluster.rollout.checks import Checks

OLD_APP_HAS_VISITORS = (
    "The app from before the adoption still has visitors, and may fail after this release's "
    "migration. Wait until it has stopped, or stop it with their sessions: {drain}."
)
WOULD_END_SESSIONS = (
    "the draining slot can't hand its sessions over, because {}. The run stops, since going on "
    "would end them. Wait until that slot has stopped, or stop it with its sessions: {drain}. "
    f"{Limit.END_AT_STOP}"
)
NO_SLOT_IS_FREE = (
    "it can't load the active slot's sessions, and the other slot is still draining. Wait until "
    "that has stopped, or stop it with its sessions: {drain}. "
    f"{Limit.STAY}"
)
UNANNOUNCED_WAIT = (
    "requests for {slots} would have to wait for a restart, and the plan has not said so. Run the "
    'command again to get a new plan, or set restarts = "in_place"'
)


def runner_of(run: Run, goal: Goal, is_recovery: bool = False) -> "Runner":
    replacements = (each.runner(run, goal, is_recovery) for each in extensions() if each.runner)
    return next(replacements, None) or Runner(run, goal, is_recovery=is_recovery)


class Runner:
    """One rollout. The constructor makes the plan, and `roll_out` executes it.

    `read_old_apps` returns the backends of apps that the kit didn't start, and that keep visitors.
    """

    visit_failure = "The start page failed on {}."

    def __init__(
        self,
        run: Run,
        goal: Goal,
        read_old_apps: Callable[[], Sequence[Backend]] = list,
        is_recovery: bool = False,
    ) -> None:
        self.run, self.goal = run, goal
        # `goal` changes if a migration turns out to be breaking.
        self.planned_migration = goal.migrates
        self.read_old_apps, self.is_recovery = read_old_apps, is_recovery
        self.rehearses = sessions_to_rehearse(run.settings, run.command) > 0 and not is_recovery
        self.progress = Progress(run)
        self.observer = Observer(run, is_recovery)
        self.slots = SlotController(run, is_recovery)
        self.router = Router(run, is_recovery)
        self.lbs = LoadBalancers(run.cluster, run, self.progress)
        self._out_of_redis = OutOfRedis(self.slots, partial(list_sessions, run), self.progress)
        self.into_redis = IntoRedis(run, self.slots)
        # Checks through nginx that the site's start pages still work after the cutover. The purpose
        # is to roll back a faulty deploy, so other commands and recoveries skip the check.
        self.start_pages: StartPageCheck | None = None
        if run.command.installs_jar and not is_recovery:
            pages = partial(start_pages_of, run)
            self.start_pages = StartPageCheck(pages, self.observer, self.progress)
        # The keys of the slots whose restart was added after the plan had been printed. These
        # restarts must fail rather than lose sessions, because the printed plan didn't warn the
        # user of that loss.
        self._unannounced_restarts = set[str]()
        # The Unix time at which the sessions of a swap began to move.
        self._move_began = 0.0
        self.plan = self._make_plan()
        self._first_plan = self.site, self.goal, self.plan

    @cached_property
    def announced_waits(self) -> set[str]:
        """The keys of the slots whose requests may wait for a restart, as the first plan says."""
        possible = (slot for each in possible_waits(*self._first_plan) for slot in each.slots)
        return keys_of([*self._first_plan[2].held, *possible])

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
            if step.action == "watch_moved" and not self._has_moved_sessions:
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
            elif step.action in REFUSABLE:
                # A server may refuse to move its sessions. Make a new plan without that move. The
                # new plan still begins with the completed steps, so `done` remains valid.
                self._replan_after_refusal(step, problems)
                # If the step succeeded on some servers, the new plan still lists the step for those
                # servers. Advance `done`, so that they don't repeat the step.
                #
                # The exception is "assign", which divides the sessions in Redis among all servers.
                # One refusal removes that whole step, so `done` already points to the next step.
                if len(problems) < len(step.slots) and step.action != "assign":
                    returning.note(self.plan.steps[done])
                    done += 1
            else:
                self._replan_after_failure(step, problems)
                self.revert_unfinished()
                done = 0
        self.progress.plan_completed(self.plan)

    # Executing the steps. The methods of `Actions` run on the app servers.

    def _take(self, step: Step) -> list[Problem]:
        if step.action in ("move", "move_out"):
            self._move_began = time()
        match step.action:
            case "route":
                if self.plan.begins_linger(step):
                    self.router.begin_linger(step, self.plan)
                return self.lbs.load(self.routing(step))
            case "probe":
                return self._act(Actions.probe, step.slots)
            case "suspend":
                self._prepare_restart(step)
                return self._act(Actions.suspend, step.slots)
            case "start":
                self._prepare_restart(step)
                return self._start(step)
            case "check":
                return self._check(step)
            case "accept":
                return self._accept(step)
            case "recheck":
                return self._recheck(step)
            case "share":
                return self._hand_over(step)
            case "try_redis":
                return _refusals_as_failures(step, self._act(Actions.try_redis, step.slots))
            case "try_move":
                return self._try_move(step)
            case "move":
                return self.into_redis.move(step, may_stop=not self._would_end_without(step))
            case "assign":
                return self._act(Actions.assign, step.slots)
            case "move_out":
                return self._out_of_redis.move(step)
            case "drain":
                return self._act(Actions.drain, step.slots)
            case "watch":
                with_visitors = self.plan.lingering + self.plan.emptied
                return self.checks.watch(step.slots, self.plan.replaced, with_visitors)
            case "watch_moved":
                return self.checks.watch_moved(step.slots, self._emptied(), self._move_began)
            case "stop":
                return self._stop(step)
            case "revert":
                return self._act(Actions.revert, step.slots)
        raise AssertionError(f"No plan has the step {step.action}.")

    def _act(
        self, action: SlotAction, slots: Iterable[Slot], declining: Collection[str] = ()
    ) -> list[Problem]:
        """Run an action on several slots concurrently.

        For the slots whose key is in `declining`, the action fails rather than end sessions.
        """

        def act(slot: Slot) -> Problem | None:
            return self.slots.act(action, self.router.timed(slot), can_drain=slot.key in declining)

        return problems_of(act, slots)

    def _declining(self, step: Step) -> set[str]:
        return keys_of(
            s for s in step.slots if may_decline(step, s, self.site, self.plan, self.goal)
        )

    def revert_unfinished(self) -> None:
        """Restore the last healthy state of each slot whose restart never finished.

        A failure is only a warning, because the release being deployed may fix the cause.
        """
        if self.plan.slots("revert"):
            first = self.plan.steps[0]
            self.progress.step_begins(first, self.plan)
            for problem in self._take(first):
                logger.warning(f"    {problem.host} is not back: {problem.reason}")
            self._plan_again()

    def _prepare_restart(self, step: Step) -> None:
        """Test the old release while it still runs, to prepare the checks after the restart."""
        visitors, is_breaking = self.checks.visitors, self.goal.migrates == "breaking"
        # Find out whether the old release works before the migration, so that an existing fault
        # isn't blamed on the migration. Skip the test if a new JVM has already started, and so may
        # have migrated the database.
        if self.goal.migrates and not self.progress.record.started:
            for slot in filter(
                self._still_answers, self.plan.replaced + self.plan.slots("recheck")
            ):
                visitors.try_before_migration(slot, is_breaking)
        self._restarted |= keys_of(step.slots)
        if self._checks_old_releases and not self.progress.record.started:
            self.checks.look_at_old_releases(self._old_releases())
        # Create test sessions on the old release, which the new release must then read. A recovery
        # skips this, because the restored release needn't read the failed release's sessions.
        if not self.is_recovery:
            starting = step.slots if step.action == "start" else self.plan.slots("start")
            Group().map(visitors.prepare, starting)

    def _start(self, step: Step) -> list[Problem]:
        declining = self._declining(step) | self._unannounced_restarts

        def start(slot: Slot) -> Problem | None:
            can_drain = slot.key in declining
            if not slot.loads_exported:
                return self.slots.act(Actions.start, self.router.timed(slot), can_drain=can_drain)
            return self._out_of_redis.restart(step, slot, can_drain)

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
        blue_green = [s for s in self.plan.methods.get("blue-green", []) if s in step.slots]
        unreached = spawn(self.lbs.unreached, blue_green)
        rehearsed = rehearsed_slots(self.site, self.plan) if self.rehearses else []
        rehearses = bool(rehearsed) and step.slots[0].state == "active"
        old = next(filter(self._still_answers, rehearsed), None)
        # A JVM whose sessions have moved into Redis would forward the checks to the other release.
        emptied = (slot for slot in self.plan.methods.get("running", []) if slot in step.slots)
        problems = self._act(Actions.pause_move, filter(self._may_forward, emptied))
        problems = problems or self.checks.check(
            step.slots, keys_of(self.plan.held), rehearses, old
        )
        problems = problems or unreached.get() or self._check_shared_session(step)
        return problems or self._check_old_releases(step)

    def _may_forward(self, slot: Slot) -> bool:
        others = (each for each in self.site.slots if each.server == slot.server)
        return slot.profile.saves_sessions and any(each.profile.in_redis for each in others)

    def _check_old_releases(self, step: Step) -> list[Problem]:
        """Check that the first new JVM doesn't harm the JVMs that still serve the visitors.

        After a migration, the step "recheck" does that, and moves all visitors instead of failing.
        """
        is_first = step.slots[0] == self.plan.slots("check")[0]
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
            return _refusals_as_failures(step, self._act(Actions.try_move, step.slots))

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
            s.server: s for s in self.site.slots + so_far.slots("check") if s.state == "active"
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
        return _refusals_as_failures(step, problems)

    def _recheck(self, step: Step) -> list[Problem]:
        errors = ((slot, self.checks.visitors.harm_by_migration(slot)) for slot in step.slots)
        return [Problem(slot.server, error) for slot, error in errors if error]

    def _hand_over(self, step: Step) -> list[Problem]:
        """Hand in-memory sessions over to the active slots; return the failures and refusals.

        On each server, the `giver` is the old JVM, which still has sessions. The receiver is the
        active JVM, which gets the new visitors. A test visitor's session is copied first, and must
        work on the receiver.

        Concurrent tests could fail, because test visitors with the same login could log each other
        out. So the servers are tested one at a time. Servers that have the same old and new
        revision share one test.
        """
        earlier = Plan(self.plan.steps[: self.plan.steps.index(step)])
        receivers = {slot.server: slot for slot in self.final_slots(earlier)}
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
                raise _would_end_sessions(step, problem, self.site)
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
        if self.start_pages and (step.is_final or step.action == "watch"):
            will_watch = step.is_final and bool(self.plan.slots("watch"))
            self.start_pages.check(self._outage, will_watch)

    def _outage(self) -> str | None:
        """Test whether an outage explains a failing start page; return a description, or None.

        This repeats the journey on every server. If all servers fail, the database or Redis is
        probably down. The release is an unlikely cause, because it passed the journey before the
        cutover. nginx can't be the cause, because the journey bypasses nginx.
        """
        errors = Group().map(self.checks.visitors.find_journey_error, self.final_slots(self.plan))
        if not errors or not all(errors):
            return None
        return f"the journey fails now too, as in an outage of the database or Redis ({errors[0]})"

    # Making the first plan, and planning again after a failed step.

    def _make_plan(self) -> Plan:
        self.site, self._old_apps = self.observer.site(), self.read_old_apps()
        self.lbs.read()
        # The keys of the slots whose restart has begun under this plan. Their old JVMs can no
        # longer serve test requests, although `self.site` may still show them as running.
        self._restarted = set[str]()
        plan = plan_rollout(self.site, self.goal)
        # Inspecting sessions runs the app's code, so inspect only the servers that will change.
        if plan.changed_servers:
            self.observer.inspect(plan.changed_servers)
            self.site = self.observer.site()
            plan = plan_rollout(self.site, self.goal)
        if plan.swapping and not self.is_recovery:
            self.goal = with_serializer_known(self.goal, self.run)
            plan = plan_rollout(self.site, self.goal)
        if plan.moves_out_of_redis:
            found = self._out_of_redis.list_sessions()
            reason = found.failure or reason_against_routing(found.ids, len(self.site.servers))
            may_misroute = (
                depends_on_cookie_deletion(found.ids - found.test_ids, len(self.site.servers))
                and not self.router.can_delete_redis_cookie()
            )
            self.site = replace(
                self.site, reason_to_stay_in_redis=reason, may_have_outdated_cookies=may_misroute
            )
            plan = plan_rollout(self.site, self.goal)
        if self.goal.migrates == "breaking" and self._old_apps:
            plan.refusal = OLD_APP_HAS_VISITORS.format(drain=_drain_command(self.site))
        return plan

    def _plan_again(self) -> None:
        self.observer.read_again()
        self._continue_with(self._make_plan())

    def _continue_with(self, plan: Plan) -> None:
        if not (self.is_recovery or plan.refusal):
            self._refuse_unannounced_waits(plan)
        announced_losses, self.plan = self.plan.losses, plan
        self.checks.returning.follow(self.site, plan)
        for where in self.plan.losses.keys() - announced_losses.keys():
            count = self.plan.losses[where] or "all"
            logger.warning(f"    Sessions that end {where}: {count}. {Limit.END}")

    def _refuse_unannounced_waits(self, plan: Plan) -> None:
        waiting = [slot for slot in waiting_slots(plan) if slot.key not in keys_of(self.plan.held)]
        if unannounced := [slot for slot in waiting if slot.key not in self.announced_waits]:
            reason = UNANNOUNCED_WAIT.format(slots=listed(unannounced))
            raise StepError(Step("wait"), [Problem(unannounced[0].server, reason)])

    @property
    def _may_end_sessions(self) -> bool:
        return self.is_recovery or self.goal.draining == "stop"

    def _would_end_without(self, step: Step) -> bool:
        """Return whether the rollout would end the sessions that `step` doesn't move."""
        if not self._may_end_sessions:
            return False
        plan = plan_rollout(self.site, self.goal.after_refusal(step.action, keys_of(step.slots)))
        return bool(plan.losses.keys() - self.plan.losses.keys())

    def _replan_after_refusal(self, step: Step, problems: list[Problem]) -> None:
        """Plan again after some hosts have refused to move sessions; raises StepError.

        Don't read the hosts again in this method. A plan based on their current state would omit
        the completed steps, but `roll_out` continues at the same index. Such a plan could also omit
        the pending "watch" step, which monitors errors after the cutover.
        """
        if failures := [each for each in problems if not each.is_refusal]:
            raise StepError(step, failures)
        self._record_refusal(step, problems)
        plan = plan_rollout(self.site, self.goal)
        if plan.losses.keys() - self.plan.losses.keys() and not self._may_end_sessions:
            raise _would_end_sessions(step, problems[0], self.site)
        reasons = {each.host: each.reason for each in problems}
        draining = keys_of(plan.lingering + plan.unmoved)
        limit = Limit.STAY if step.action == "share" else Limit.DRAIN_AFTER_SWAP
        for slot in (each for each in step.slots if each.server in reasons):
            because = f"{reasons[slot.server]}. {limit}"
            if step.action == "assign":
                logger.warning(f"    The sessions drain in Redis, because on {slot} {because}")
            else:
                verb = "drains instead" if slot.key in draining else "keeps its sessions"
                logger.warning(f"    {slot} {verb}, because {because}")
        held = [slot for slot in plan.held if slot.key not in keys_of(self.plan.held)]
        self._continue_with(plan)
        if held:
            logger.warning(f"    So requests for {listed(held)} wait for a restart.")
            if not self._may_end_sessions:
                self._unannounced_restarts |= keys_of(held)

    def _replan_after_failure(self, step: Step, problems: list[Problem]) -> None:
        """Read the hosts again, and plan around a failed step; raises StepError if that fails."""
        self.progress.step_failed()
        self.checks.visitors.forget()
        first = problems[0]
        cannot_load = all(each.retry_with == "blue-green" for each in problems)
        if step.action == "recheck":
            self._treat_migration_as_breaking(first)
        elif cannot_load and step.is_optional:
            self._leave_draining(step, problems)
        elif cannot_load and self._unannounced_restarts & keys_of(step.slots):
            reason = NO_SLOT_IS_FREE.format(drain=_drain_command(self.site))
            raise StepError(step, [Problem(first.host, reason)])
        elif not self._change_method(problems):
            raise StepError(step, problems)
        self._plan_again()
        if self.plan.refusal:
            raise StepError(step, [Problem(first.host, self.plan.refusal)])

    def _treat_migration_as_breaking(self, problem: Problem) -> None:
        logger.warning(
            f"    The previous release on {problem.host} fails after the migration: "
            f"{problem.reason}. All visitors move to the new one now."
        )
        self.goal = replace(self.goal, migrates="breaking")

    def _leave_draining(self, step: Step, problems: list[Problem]) -> None:
        self._record_refusal(step, problems)
        for each in problems:
            logger.warning(
                f"    The draining slot of {each.host} keeps its release, because the active "
                f"one can't load its sessions. {Limit.STAY}"
            )

    def _record_refusal(self, step: Step, problems: list[Problem]) -> None:
        hosts = {each.host for each in problems}
        staying = keys_of(slot for slot in step.slots if slot.server in hosts)
        self.goal = self.goal.after_refusal(step.action, staying)

    def _change_method(self, problems: list[Problem]) -> bool:
        """Switch each failed server from blue-green to a restart in place, or the reverse.

        Return False, and change nothing, unless all failed servers can switch.
        """
        blue_green = {slot.server for slot in self.plan.methods.get("blue-green", [])}
        obstacles = {}
        for each in problems:
            other_method = "in place" if each.host in blue_green else "blue-green"
            if each.retry_with == other_method:
                obstacles[each.host] = each.obstacle
        if obstacles.keys() != {each.host for each in problems}:
            return False
        if not self.observer.learn(obstacles):
            return False
        for name, obstacle in obstacles.items():
            if obstacle:
                logger.info(f"{name} restarts in place: {obstacle}.")
            else:
                logger.info(
                    f"{name} drains its sessions instead: the release can't load them. {Limit.STAY}"
                )
        return True

    # Queries about the plan, for callers.

    def routing(self, step: Step) -> Routing:
        return self.router.routing(step, self._old_apps, self.goal.migrates == "breaking")

    def final_slots(self, plan: Plan) -> tuple[Slot, ...]:
        """Return each server's active slot after a plan."""
        slots = self.site.slots + plan.slots("accept")
        return tuple({slot.server: slot for slot in slots if slot.state == "active"}.values())

    def changes(self, member: Member) -> bool:
        """Return whether the plan has something to do on a host."""
        return any(self._step_changes(step, member) for step in self.plan.steps)

    def _step_changes(self, step: Step, member: Member) -> bool:
        if step.action == "route":
            return member in self.lbs.outdated(self.routing(step))
        is_read_only = step.action in ("probe", "recheck", "watch_moved")
        return not is_read_only and any(slot.server == member.name for slot in step.slots)


def _refusals_as_failures(step: Step, problems: list[Problem]) -> list[Problem]:
    """If a slot has refused a swap to `clustered`, report a failure with advice."""
    slots = {slot.server: slot for slot in step.slots}
    return [
        Problem(each.host, _swap_refusal(slots[each.host], each)) if each.is_refusal else each
        for each in problems
    ]


def _swap_refusal(slot: Slot, problem: Problem) -> str:
    # The old JVM serializes the sessions for the test and for the move, so a fix of a class in the
    # new release comes too late. A fix of the app's serializer doesn't.
    reason, fitness = problem.reason, slot.redis_fitness
    # A reason that equals the inspection's finding comes from Java's serialization too.
    if problem.code is Code.CLASS_OBSTACLE or reason == fitness.fault:
        reason = f"{reason}. {RELEASE_FIX_FIRST}"
    if problem.breaks_new_visitors:
        return breaks_new_visitors(reason, bool(fitness.fault) and fitness.is_doubtful)
    return unfit_for_redis(slot, reason)


def _would_end_sessions(step: Step, problem: Problem, site: Site) -> StepError:
    reason = WOULD_END_SESSIONS.format(problem.reason, drain=_drain_command(site))
    return StepError(step, [Problem(problem.host, reason)])


def _drain_command(site: Site) -> str:
    profiles = (slot.profile for slot in site.slots if slot.state == "active")
    return stop_draining_command(next(profiles, Profile.STICKY))


def may_decline(step: Step, slot: Slot, site: Site, plan: Plan, goal: Goal) -> bool:
    """Return whether a slot's start or stop should fail rather than end sessions."""
    if step.is_optional:
        return True
    if step.action == "stop":
        return f"on {slot}" not in plan.losses and goal.draining != "stop"
    if slot.loads_exported:
        # This restart moves sessions from Redis into the JVM's memory. If some sessions can't move,
        # a deploy must fail, whereas a rollback accepts the loss.
        return goal.draining == "keep"  # True in a deploy, and false in a rollback.
    # A restart in place loses sessions if the new release can't load them. Let such a restart fail
    # if blue-green is available as a fallback. With blue-green, the old JVM can keep serving its
    # sessions.
    server = next(each for each in site.servers if each.name == slot.server)
    # `drawback` is set if blue-green is possible but is only the second choice. For example, both
    # JVMs would write to the same log file.
    has_choice = bool(server.drawback) and any(each.state == "empty" for each in server.slots)
    return has_choice and slot in plan.methods.get("in place", []) and goal.migrates != "breaking"


def rehearsed_slots(site: Site, plan: Plan) -> list[Slot]:
    """Return the active slots that get another release or other settings, and keep using Redis.

    The new JVM will have to read these slots' sessions. A rehearsal tests this beforehand, on
    copies of the sessions.
    """
    started = {slot.server: slot for slot in plan.slots("start") if slot.state == "active"}
    return [
        old
        for old in site.slots
        if old.state == "active" and (new := started.get(old.server))
        if old.profile.in_redis and new.profile.in_redis and old.revision not in ("", new.revision)
    ]
