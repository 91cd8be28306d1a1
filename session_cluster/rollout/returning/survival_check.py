"""Checks that a run keeps the sessions that it promised to keep.

A returning visitor is a test visitor who gets a session before the rollout, and reuses that session
through nginx between the rollout's steps. An unexpected loss of the session fails the run. There is
one returning visitor for each place that stores sessions. A place is either Redis or the memory of
one slot.

returning_visitor.py sends the requests, and promises.py decides which sessions must survive.
"""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import cache, partial
from time import monotonic

from gevent.pool import Group

from roles.engine.steps.interruption import at_interruption
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.model import (
    Plan,
    Problem,
    Site,
    Slot,
    Step,
    StepError,
    keys_of,
    problems_of,
)
from session_cluster.rollout.returning.promises import (
    ANNOUNCED,
    NO_REAL_SESSIONS,
    keeps_sessions_of,
    may_serve_sessions,
    reason_to_tolerate_loss,
)
from session_cluster.rollout.returning.returning_visitor import (
    ReturningVisitor,
    UncheckableError,
    place_of,
)
from session_cluster.rollout.returning.slots_at_risk import slots_at_risk
from session_cluster.rollout.returning.visitor_routes import Routes
from session_cluster.shared.run.redis_history import STARTED_EMPTY
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.accepted_loss import is_logout_accepted, way_to_accept_logout
from session_cluster.shared.visits.followed_session import RETURNING
from session_cluster.shared.visits.walk import SERVER_FAULT, StepFailedError

# Reasons that complete the message "Sessions were not checked: …".
NOTHING_TO_KEEP = "no slot was serving sessions that the plan keeps"
NOT_READY = "a JVM with sessions to keep was not ready before the change"
NOT_ROUTED = "nginx was sending no visitors to a JVM with sessions to keep"
IN_MAINTENANCE = "maintenance mode turns the test visitor away"
NO_USABLE_LB = "nginx was not serving the site with the configured names and ports"
ONE_LOGIN = (
    "another test login has ended the test visitor's session, as the app limits the sessions per "
    "user"
)
MADE_ROOM = (
    "another test visitor's journey failed, so the returning visitor logged out to rule out a "
    "conflict between their logins"
)
TIMED_OUT = "the test session was idle for longer than its timeout"
OTHER_JOURNEY = "the two releases have different journeys"
LOST_EARLIER = "the running release lost the test session before the run had changed its slot"
ENDED_EARLY = "the run ended before the test visitor could return"

UNREADABLE = "sessions in Redis that the release can't read end at their next request"
CANNOT_UNDO = "going back would not restore the sessions"


class SurvivalCheck:
    """Follows the returning visitors of one run. Their results go into the run's record.

    After a failure, the run executes further steps to recover. The test sessions aren't checked
    between those steps, because the checks would delay the recovery.
    """

    def __init__(self, run: Run) -> None:
        self._run, self._routes, self._record = run, Routes(run), run.record
        self._results = self._record.returning
        self._site, self._plan = Site((), (), 0), Plan()
        self._sessions: list[ReturningVisitor] = []
        self._has_arrived = False
        # The steps executed since `arrive` created the sessions.
        self._done: list[Step] = []
        # The slots whose test session must be replaced, because it ended through no fault of the
        # rollout.
        self._to_renew: list[Slot] = []
        # The losses that don't stop the rollout, but fail the run at its end.
        self._losses: list[Problem] = []
        self._is_visiting = False

    # The public methods, in the order in which a run calls them.

    def arrive(self, site: Site, plan: Plan) -> None:
        """Create a test session in each place whose sessions the plan promises to keep.

        Once a slot has served a test visitor, a further call before `finish` only switches to
        `plan`.
        """
        self.follow(site, plan)
        if self._has_arrived or self._run.failure:
            return
        self._done = []
        self._routes.choose_load_balancers()
        kept = [slot for slot in site.slots if keeps_sessions_of(slot, site, plan)]
        routed = [slot for slot in kept if slot.answers and self._routes.is_routed(slot)]
        # All slots that use Redis share one key in the dict `slots`, so the last of them wins. Sort
        # the active slots last, so that an active slot creates the test session in Redis.
        routed.sort(key=lambda slot: slot.state == "active")
        slots = {place_of(slot): slot for slot in routed}
        missed = {
            place_of(slot): NOT_ROUTED if slot.answers else NOT_READY
            for slot in kept
            if place_of(slot) not in slots and may_serve_sessions(slot, site)
        }
        # A rollout may first have to restore a slot that was suspended when Redis changed.
        self._has_arrived = bool(slots)
        if self._results.gaps.get("") == NOTHING_TO_KEEP:
            del self._results.gaps[""]
        self._results.gaps.update(missed.items())
        if not slots and not missed:
            self._results.gaps[""] = NOTHING_TO_KEEP
        elif reason := self._reason_to_skip():
            self._results.gaps[""] = reason
        else:
            self._get_sessions(slots.values())

    def follow(self, site: Site, plan: Plan) -> None:
        """Switch to a new plan, which may keep fewer sessions than the previous plan."""
        if site is not self._site:
            self._routes.read(site)
        self._site, self._plan = site, plan
        if self._may_end_sessions:
            self._record.excused_slots |= slots_at_risk(site, plan)
            self._record.may_leave_redis |= plan.gives_up_redis
        for session in self._sessions:
            # If the new plan drops a slot's sessions, accept the loss of that slot's test session.
            # But the test session must still survive if an earlier step may have moved it.
            is_unmoved = not any(
                step.action in (Action.HAND_OVER, Action.MOVE) or step.owners
                for step in session.steps
            )
            if is_unmoved and not keeps_sessions_of(session.slot, site, plan):
                session.excuse = ANNOUNCED

    def tolerate_loss_in_redis(self) -> None:
        """Call this if the run has announced that Redis starts empty."""
        self._run.redis_history.expect_loss(STARTED_EMPTY)
        if self._may_end_sessions:
            self._excuse_loss_in_redis(ANNOUNCED)
        elif self._site.sessions_in_redis == 0:
            self._excuse_loss_in_redis(NO_REAL_SESSIONS)

    def accept_unreadable_sessions(self) -> None:
        """Call this if the operator has accepted that the release can't read sessions in Redis."""
        self._record.may_end_unreadable = True
        self._record.note_uncounted_loss(UNREADABLE)
        self._excuse_loss_in_redis(ANNOUNCED)

    def before(self, step: Step) -> None:
        """Check that the sessions still work right before a step; raises StepError."""
        if step.action.has(Trait.RISKS_SESSIONS) and not self._run.failure:
            self._check(each for each in self._sessions if not each.is_confirmed)
            self._renew_sessions()
        # Most steps are recorded after they succeed. But "suspend" and "start" may stop the old JVM
        # and then fail. Record these two in advance, so that later checks know of the restart.
        if step.action in (Action.SUSPEND, Action.START):
            self.note(step)

    def note(self, step: Step) -> None:
        """Record a step, and decide for each test session whether its loss is now acceptable."""
        self._routes.note(step)
        self._done.append(step)
        for each in self._sessions:
            each.steps.append(step)
            if step.action is Action.START and step.owners and not each.excuse:
                each.excuse = self._loss_reason_after_export(step)
            if each.excuse or each.slot.profile.in_redis:
                continue
            each.excuse = reason_to_tolerate_loss(
                each.slot,
                self._site,
                self._plan,
                self._done,
                is_carried=each.is_carried,
                may_end=self._may_end_sessions,
                is_token=each.has_only_a_token,
            )
            # If the app server has reported that restarting this slot lost sessions, the user
            # already knows of the loss. Accept that the test session may be among the lost ones.
            if self._record.lost_by_candidate.get(each.slot.key):
                each.excuse = ANNOUNCED

    def after(self, step: Step) -> None:
        """Check that the sessions have survived a step; raises StepError. Call `note` first."""
        if step.action.has(Trait.RISKS_SESSIONS) and not self._run.failure:
            self._check(self._sessions, can_undo=step.action is Action.ROUTE)
            if step is self._plan.cutover and self._plan.methods:
                self._results.has_passed_cutover = any(e.is_confirmed for e in self._sessions)

    def finish(self) -> list[Problem]:
        """Check the sessions a last time and end them; return the losses that fail the run."""
        for session in self._sessions:
            if self._routes.may_delay_requests_for(session.slot):
                self._give_up(session, ENDED_EARLY)
        losses = self._losses + self._losses_of(self._sessions, is_last=True)
        self._results.survived |= {each.place for each in self._sessions}
        Group().map(self._end, self._sessions)
        self._has_arrived, self._to_renew, self._losses = False, [], []
        return losses

    def log_out(self) -> None:
        """Log the returning visitors out when a run ends early.

        This works even after the run has released its deploy lock.
        """
        sessions, self._sessions = self._sessions, []
        self._results.gaps |= {each.place: ENDED_EARLY for each in sessions}
        Group().map(ReturningVisitor.log_out, sessions)

    def free_test_user(self) -> bool:
        """Log the returning visitors out; return whether any of them had a session.

        All test visitors log in as the same user. If the app allows only one session per user, a
        returning visitor's session blocks the logins of other test visitors, such as those of the
        health checks. This method is called when another test visitor's login fails.
        """
        if self._is_visiting or not self._sessions:
            return False
        Group().map(partial(self._renew_later, reason=MADE_ROOM), self._sessions)
        return True

    # Getting and ending sessions.

    def _reason_to_skip(self) -> str:
        lbs = self._routes.lbs
        if self._run.settings.maintenance or any(self._run.facts(lb).maintenance for lb in lbs):
            return IN_MAINTENANCE
        return "" if lbs else NO_USABLE_LB

    @contextmanager
    def _visiting(self) -> Iterator[None]:
        """Disable `free_test_user` while this class creates or checks its own test sessions."""
        self._is_visiting = True
        try:
            yield
        finally:
            self._is_visiting = False

    def _get_sessions(self, slots: Iterable[Slot]) -> None:
        with self._visiting():
            sessions = list(filter(None, Group().map(self._get_session, slots)))
            self._sessions = self._sessions + sessions
            # Verify the sessions only after all logins, because a login may end another visitor's
            # session.
            Group().map(self._calibrate, sessions)

    def _get_session(self, slot: Slot) -> ReturningVisitor | None:
        try:
            return ReturningVisitor(self._routes, slot)
        except UncheckableError as error:
            self._results.gaps[place_of(slot)] = str(error)
            return None

    def _calibrate(self, session: ReturningVisitor) -> None:
        try:
            session.calibrate()
        except UncheckableError as error:
            self._give_up(session, str(error))

    def _renew_sessions(self) -> None:
        # Two refused logins at once can queue the same slot twice.
        due, self._to_renew = dict.fromkeys(self._to_renew), []
        slots = list(filter(self._routes.is_routed, due))
        # A test session created before the cutover still tests the cutover. So remove the
        # "Sessions were not checked" warning that `_renew_later` added.
        if not self._routes.has_cut_over:
            for slot in slots:
                del self._results.gaps[place_of(slot)]
        self._get_sessions(slots)

    def _renew_later(self, session: ReturningVisitor, reason: str) -> None:
        """Abandon a test session, and schedule a replacement for `_renew_sessions` to create.

        There is no replacement if the session's slot has already restarted.
        """
        if not session.has_restarted:
            self._to_renew.append(session.slot)
        self._give_up(session, reason)

    def _give_up(self, session: ReturningVisitor, reason: str) -> None:
        self._results.gaps[session.place] = reason
        self._end(session)

    def _end(self, session: ReturningVisitor) -> None:
        # Build a new list, because callers are iterating over the old list.
        self._sessions = [each for each in self._sessions if each is not session]
        session.end()

    # Deciding whether a failed session counts as lost.

    @property
    def _may_end_sessions(self) -> bool:
        """Whether a loss that the plan only calls possible is allowed. A recovery is a rollback."""
        run = self._run
        return run.settings.allow_session_loss or run.command.rolls_back or bool(run.failure)

    def _excuse_loss_in_redis(self, reason: str) -> None:
        for session in self._sessions:
            if session.slot.profile.in_redis:
                session.excuse = reason

    def _loss_reason_after_export(self, start: Step) -> str:
        """Return why a move out of Redis may lose the test session, or "" if it must survive.

        `start` is the step that restarts the slots and loads Redis's sessions into their memory.
        """
        lost = [self._record.lost_by_candidate.get(slot.key, 0) for slot in start.slots]
        # A counted loss decides the exit code by itself. Without a count (None), the test session
        # is the only evidence.
        if any(lost) or (None in lost and self._may_end_sessions):
            return ANNOUNCED
        return NO_REAL_SESSIONS if self._site.sessions_in_redis == 0 else ""

    def _check(self, sessions: Iterable[ReturningVisitor], can_undo: bool = False) -> None:
        routes, command = self._routes, self._run.command
        losses = self._losses_of(e for e in sessions if not routes.may_delay_requests_for(e.slot))
        if not losses:
            return
        if command.rolls_back:
            # A rollback is too urgent to stop, so report the losses at its end.
            self._losses += losses
        elif command.installs_jar and routes.has_cut_over and not can_undo:
            raise StepError(
                Step(Action.RETURN), [replace(each, stays=CANNOT_UNDO) for each in losses]
            )
        else:
            advice = (way_to_accept_logout(self._run),)
            raise StepError(Step(Action.RETURN), [replace(each, lines=advice) for each in losses])

    def _losses_of(
        self, sessions: Iterable[ReturningVisitor], is_last: bool = False
    ) -> list[Problem]:
        with self._visiting():
            return problems_of(partial(self._loss_of, is_last=is_last), list(sessions))

    def _loss_of(self, session: ReturningVisitor, is_last: bool) -> Problem | None:
        """Use a session; return a problem if it is lost although the plan promised to keep it."""
        began, logins = monotonic(), session.other_logins
        error = self._session_specific_error(session, is_last)
        is_lost = error is not None and not self._abandon_if_explained(session, error, logins)
        if is_lost or (is_last and session in self._sessions):
            self._record.note_check(session.slot.server, RETURNING, began, not is_lost)
        if error is None or not is_lost:
            return None
        self._results.lost.add(session.place)
        self._results.has_lost_in_redis |= session.is_in_redis and not error.is_retryable
        # Whatever has ended this session may have ended those of real visitors too.
        self._record.note_uncounted_loss("a test visitor has lost its session")
        self._end(session)
        if is_logout_accepted(self._run):
            # A handover may have taken the session to the server's other slot.
            slots = (each for each in self._site.slots if each.server == session.slot.server)
            self._record.excused_slots |= keys_of(slots)
            return None
        reason = f"a test session that had worked {session.place} fails through nginx at {error}"
        return Problem(session.slot.server, reason)

    def _session_specific_error(
        self, session: ReturningVisitor, is_last: bool
    ) -> StepFailedError | None:
        """Use a test session; return the error if it may mean that the session is lost.

        If a new visitor fails too, the whole site is failing, and the session may be intact. Such
        an error is ignored, and the next check tries the session again. Detecting outages is the
        job of the watch.

        The run's last check (`is_last`) can't postpone the decision. If the whole site returns 5xx
        responses at that point, the check retries, and returns the error if it persists.
        """
        error = session.failed_use()
        if error and not session.excuse and session.has_outdated_journey():
            session.excuse = OTHER_JOURNEY
        if error is None or session.excuse:
            return error
        if session.is_untouched and not is_last:
            # The rollout has not affected this session yet. A 5xx or a timeout may only mean that
            # the old JVM has crashed. A session in Redis survives a crash, so leave that session
            # for the next check.
            return None if error.is_retryable and session.slot.profile.in_redis else error
        is_site_wide = session.new_visitor_fails_too()
        if is_site_wide and not is_last:
            return None
        if is_site_wide and (self._run.failure or error.status < SERVER_FAULT):
            self._give_up(session, f"a new test visitor fails like the returning one, at {error}")
            return None
        if not error.is_retryable:
            return error
        # If new visitors fail too, retry for as long as `readiness_timeout`: after a restart of
        # Redis, the app may take half a minute to reconnect.
        error = session.failed_retries(
            "readiness_timeout" if is_site_wide else "session_gate_timeout"
        )
        if error and error.is_retryable and not error.status:
            # The request got no response at all, so don't count the session as lost. The cause may
            # be a failure of a load balancer, or of the SSH connection that carries the request.
            session.excuse = f"the test visitor got no response from nginx, at {error}"
        return error

    def _abandon_if_explained(
        self, session: ReturningVisitor, error: StepFailedError, logins: int
    ) -> bool:
        """If the session's failure is acceptable, abandon the session and return True."""
        if session.excuse:
            self._give_up(session, session.excuse)
        elif session.has_timed_out:
            self._renew_later(session, TIMED_OUT)
        elif session.is_untouched and not session.slot.profile.in_redis:
            # The old release lost the session before the rollout could affect it. Don't fail the
            # run, or the user could not deploy a fix for a release that keeps crashing.
            self._renew_later(session, LOST_EARLIER)
        elif session.is_explained_by_crash():
            self._give_up(session, f"the JVM {session.place} has crashed")
        elif error.is_retryable:
            return False
        elif session.is_explained_by_logins(logins):
            self._renew_later(session, ONE_LOGIN)
        else:
            return False
        return True


@cache
def survival_check_of(run: Run) -> SurvivalCheck:
    check = SurvivalCheck(run)
    run.shared_user.free_sessions = check.free_test_user
    at_interruption(check.log_out)
    # Insert at the front, so that the test visitors log out before the run's report counts the
    # sessions.
    run.at_end.insert(0, lambda outcome: check.log_out())
    return check
