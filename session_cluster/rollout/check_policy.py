"""Decides which checks a step of a rollout needs, and on which slots. checks.py runs them."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING

from gevent import spawn
from gevent.pool import Group
from pyinfra import logger

from roles.agent.steps.slot import Actions
from session_cluster.rollout.current_plan import CurrentPlan, rehearsed_slots
from session_cluster.rollout.load_balancers import LoadBalancers
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.losses import renamed_cookie
from session_cluster.rollout.plan.model import (
    Goal,
    Method,
    Plan,
    Problem,
    Site,
    Slot,
    Step,
    keys_of,
    problems_of,
)
from session_cluster.rollout.slots import SlotController
from session_cluster.rollout.unreadable_sessions import let_unreadable_end
from session_cluster.shared.run.record import RunRecord
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.accepted_loss import (
    faults_so_far,
    is_logout_accepted,
    way_to_accept_logout,
)

if TYPE_CHECKING:
    from session_cluster.rollout.checks import Checks

COOKIE_RENAMED = "the release has renamed the session cookie"
OLD_RELEASE_CANNOT_READ = "the previous release can't read some sessions of the new one"


@dataclass(eq=False, kw_only=True)
class CheckPolicy:
    """Chooses the checks of one rollout from its current plan."""

    run: Run
    is_recovery: bool
    rehearses: bool
    current: CurrentPlan
    checks: "Checks"
    slots: SlotController
    lbs: LoadBalancers
    record: RunRecord
    # The keys of the slots whose restart has begun under this plan. Their old JVMs can no longer
    # serve test requests, although `self.site` may still show them as running.
    _restarted: set[str] = field(default_factory=set)

    def prepare_restart(self, step: Step) -> None:
        """Test the old release while it still runs, to prepare the checks after the restart."""
        tester, is_breaking = self.checks.tester, self.goal.migrates == "breaking"
        # Find out whether the old release works before the migration, so that an existing fault
        # isn't blamed on the migration. Skip the test if a new JVM has already started, and so may
        # have migrated the database.
        if self.goal.migrates and not self.record.started:
            for slot in filter(
                self._still_answers, self.plan.replaced + self.plan.slots(Action.RECHECK)
            ):
                tester.try_before_migration(slot, is_breaking)
        self._restarted |= keys_of(step.slots)
        if self._checks_old_releases and not self.record.started:
            self.checks.look_at_old_releases(self._old_releases())
        # Create test sessions on the old release, which the new release must then read. A recovery
        # skips this, because the restored release needn't read the failed release's sessions.
        if not self.is_recovery:
            starting = step.slots if step.action is Action.START else self.plan.slots(Action.START)
            Group().map(tester.prepare, starting)

    def check(self, step: Step) -> list[Problem]:
        blue_green = [s for s in self.plan.methods.get(Method.BLUE_GREEN, []) if s in step.slots]
        unreached = spawn(self.lbs.unreached, blue_green)
        rehearsed = rehearsed_slots(self.site, self.plan) if self.rehearses else []
        rehearses = bool(rehearsed) and step.slots[0].state == "active"
        old = next(filter(self._still_answers, rehearsed), None)
        # A JVM whose sessions have moved into Redis would forward the checks to the other release.
        emptied = (slot for slot in self.plan.methods.get(Method.RUNNING, []) if slot in step.slots)
        pause_move = partial(self.slots.act, Actions.pause_move)
        problems = problems_of(pause_move, filter(self._may_forward, emptied))
        problems = problems or self._check_cookie(step)
        problems = problems or self.checks.check(
            step.slots, keys_of(self.plan.held), rehearses, old
        )
        if rehearses and self.plan.mixes_releases:
            problems = problems or self.checks.check_mixed_releases(step.slots[0])
        problems = problems or unreached.get() or self._check_shared_session(step)
        return problems or self._check_old_releases(step) or self._prepare_for_unreadable(step)

    def _prepare_for_unreadable(self, step: Step) -> list[Problem]:
        """Prepare the JVMs for the sessions that they can't read, before they get visitors."""
        if self.is_recovery or self.run.command.rolls_back:
            restored = [slot for slot in step.slots if slot.profile.in_redis]
            if restored and self.record.breaks_old_release:
                self.record.note_uncounted_loss(OLD_RELEASE_CANNOT_READ)
            # Going back is too urgent to stop for this.
            for problem in let_unreadable_end(self.run, [], restored):
                logger.warning(f"    {problem.host}: {problem.reason}")
            return []
        if self.record.breaks_old_release and self.plan.mixes_releases:
            # `check_mixed_releases` has passed, so the operator has accepted that.
            self.record.note_uncounted_loss(OLD_RELEASE_CANNOT_READ)
        elif not self.record.may_end_unreadable:
            return []
        return let_unreadable_end(self.run, faults_so_far(self.run), self._old_releases())

    def _check_cookie(self, step: Step) -> list[Problem]:
        """The journey notices a renamed cookie only if it has a session, so compare the names."""
        cookies = self.record.candidate_cookies
        reasons = ((slot, renamed_cookie(self.site, slot, cookies)) for slot in step.slots)
        problems = [Problem(slot.server, reason) for slot, reason in reasons if reason]
        if not problems:
            return []
        if self.is_recovery or self.run.command.rolls_back or is_logout_accepted(self.run):
            self.record.note_uncounted_loss(COOKIE_RENAMED)
            return []
        if self.goal.migrates == "breaking":
            # The old release may not fit the migrated database, so the run can only report this.
            self.record.note_uncounted_loss(COOKIE_RENAMED, is_accident=True)
            return []
        return [replace(each, lines=(way_to_accept_logout(self.run),)) for each in problems]

    def _check_shared_session(self, step: Step) -> list[Problem]:
        """Check that one session in Redis works on all updated servers.

        A rollback or a recovery is urgent, and skips this check.
        """
        slots = self._updated_in_redis(step)
        is_deploy = bool(self.goal.revisions) and self.goal.draining == "keep"
        if not is_deploy or len(slots) < 2 or step.slots[0] not in slots:
            return []
        return self.checks.check_shared_session(slots)

    def _check_old_releases(self, step: Step) -> list[Problem]:
        """Check that the first new JVM doesn't harm the JVMs that still serve the visitors.

        After a migration, the step "recheck" does that, and moves all visitors instead of failing.
        """
        is_first = step.slots[0] == self.plan.slots(Action.CHECK)[0]
        if not (self._checks_old_releases and is_first) or self.goal.migrates:
            return []
        return self.checks.check_old_releases(step.slots[0], self._old_releases())

    def recheck(self, step: Step) -> list[Problem]:
        errors = ((slot, self.checks.tester.harm_by_migration(slot)) for slot in step.slots)
        return [Problem(slot.server, error) for slot, error in errors if error]

    def check_move(self, step: Step, try_move: Callable[[], list[Problem]]) -> list[Problem]:
        # Pick a slot that may have real sessions, and check that a test session from that slot
        # works after moving into Redis. If no slot has sessions to lose, skip this check.
        giver = next((slot for slot in step.slots if slot.sessions.count != 0), None)
        if giver is None:
            return try_move()
        return self.checks.check_moved_session(giver, self._updated_in_redis(step), try_move)

    def watch(self, step: Step) -> list[Problem]:
        with_visitors = self.plan.lingering + self.plan.emptied
        is_repeated = bool(self.plan.slots(Action.WATCH_MOVED))
        return self.checks.watch(
            step.slots, self.plan.replaced, with_visitors, is_repeated=is_repeated
        )

    def watch_moved(self, step: Step, move_began: float) -> list[Problem]:
        # The old JVMs of the swap, as they were when the plan was made.
        emptied = [slot for slot in self.site.slots if slot.key in keys_of(self.plan.emptied)]
        return self.checks.watch_moved(step.slots, emptied, move_began)

    def find_outage(self) -> str | None:
        """Test whether an outage explains a failing start page; return a description, or None.

        This repeats the journey on every server. If all servers fail, the database or Redis is
        probably down. The release is an unlikely cause, because it passed the journey before the
        cutover. nginx can't be the cause, because the journey bypasses nginx.
        """
        errors = Group().map(
            self.checks.tester.find_journey_error, self.current.final_slots(self.plan)
        )
        if not errors or not all(errors):
            return None
        return f"the journey fails now too, as in an outage of the database or Redis ({errors[0]})"

    def forget(self) -> None:
        """Discard what was prepared for the current plan, because a step has failed."""
        self.checks.tester.forget()
        self._restarted.clear()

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

    def _may_forward(self, slot: Slot) -> bool:
        others = (each for each in self.site.slots if each.server == slot.server)
        return slot.profile.saves_sessions and any(each.profile.in_redis for each in others)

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

    @property
    def site(self) -> Site:
        return self.current.site

    @property
    def goal(self) -> Goal:
        return self.current.goal

    @property
    def plan(self) -> Plan:
        return self.current.plan
