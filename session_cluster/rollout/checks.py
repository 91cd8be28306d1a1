"""Checks the health of slots from the control machine."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from math import ceil
from time import monotonic

from gevent.pool import Group

from roles.app.log import ROOT_CAUSE
from session_cluster.features.rehearsal.plan import AppAddress, RehearsalVerdict
from session_cluster.features.rehearsal.steps import rehearse
from session_cluster.rollout.plan.advice import unfit_for_redis
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.model import BrokenCopyError, Problem, Slot, keys_of, problems_of
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.returning.survival_check import survival_check_of
from session_cluster.rollout.watch.old_releases import OldReleases
from session_cluster.rollout.watch.watching import Move, Watch
from session_cluster.rollout.watch.witness import Watched
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.journey import may_prove_login
from session_cluster.shared.run.run import Run
from session_cluster.shared.startup.invocation import command_for
from session_cluster.shared.visits.accepted_loss import is_loss_accepted, way_to_accept_loss
from session_cluster.shared.visits.followed_session import (
    LOGIN,
    MOVED,
    SESSIONS,
    SHARED,
    FollowedSession,
    unreadable,
)
from session_cluster.shared.visits.health_checks import HealthChecks
from session_cluster.shared.visits.in_redis import clear_caches
from session_cluster.shared.visits.orders import move_session_first
from session_cluster.shared.visits.retrying import Verdict
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.visits import SMOKE, Visits
from session_cluster.shared.visits.walk import HttpsRequiredError, StepFailedError, UserRefusedError

# Returns the last lines that a slot has logged within a number of seconds.
ReadLog = Callable[[Slot, int], tuple[str, ...]]

NOT_SHAREABLE = (
    "Round robin needs sessions that work on every server. Keep what only one JVM has, such as a "
    "proxy or a local file, out of the session, or use `--data session_profile=sticky`. "
    f"{Limit.CANNOT_MOVE}"
)
NOT_MIXABLE = (
    "rehearsal: the running release can't read the new one's sessions, and both would serve "
    "visitors while the servers restart in turn. Keep the sessions readable for one more release, "
    "or give each server room for a second JVM."
)
NO_LOGIN = (
    "the journey has shown no login there. Its last step must check content that needs the login"
)
CORRECT_ON_NEW_SITE = (
    "To correct the journey without a start for each attempt, deploy once with "
    "`--data 'journey=[]'`, which opens the site to visitors. Then repeat `{verify}`."
)
CORRECT_ON_RUNNING_SITE = (
    "If the journey is wrong, try corrections with `{verify}`, which uses the running release and "
    "starts no app."
)


class Checks:
    """The checks of one rollout. The rehearsal runs at most once, and its result is reused."""

    def __init__(self, run: Run, progress: Progress, log: ReadLog) -> None:
        self.run, self.cluster, self.progress, self.log = run, run.cluster, progress, log
        self.tester, self.returning = SlotTester(run, progress), survival_check_of(run)
        self._old_releases = OldReleases(run)
        self._verdict: RehearsalVerdict | None = None
        # Whether the watch of a new JAR has ended early, so that the second watch must follow.
        self.owes_watch = False

    def check(
        self, slots: Sequence[Slot], held: Collection[str], rehearses: bool, old: Slot | None
    ) -> list[Problem]:
        """Run the health checks on newly started slots.

        `held` has the keys of the slots for which nginx is delaying requests during a restart.

        If `rehearses` is set, the rehearsal compares the first of `slots` with the slot `old`,
        which still runs the previous release.
        """
        began = monotonic()
        failures = self.tester.visit(slots, held)
        if rehearses:
            failures = self._after_rehearsal(slots[0], old, failures)
        if any(each.check == SESSIONS for each in failures.values()) and is_loss_accepted(self.run):
            self.returning.accept_unreadable_sessions()
            failures = {slot: each for slot, each in failures.items() if each.check != SESSIONS}

        def with_log(slot: Slot) -> Problem:
            # Omit the log after a rehearsal, because it may quote data from visitors' sessions.
            lines = self.log(slot, _seconds_since(began)) if self._verdict is None else ()
            error = failures[slot].error
            if error and not error.is_retryable:
                # The app has answered, so its log helps only if it has an exception.
                lines = tuple(each for each in lines[-1:] if each.startswith(ROOT_CAUSE))
            lines = (
                *(error.details if error else ()),
                *lines,
                *self._way_to_correct(failures[slot]),
            )
            return Problem(slot.server, str(failures[slot].failed), lines=lines)

        return problems_of(with_log, failures)

    def _way_to_correct(self, failure: Verdict) -> list[str]:
        """Return how to accept unreadable sessions, or how to correct a doubtful journey."""
        error = failure.error
        if failure.check == SESSIONS:
            return [way_to_accept_loss(self.run)]
        if failure.check != SMOKE or not error or not self.run.command.installs_jar:
            return []
        # These errors have their own advice, or are the app's.
        if error.is_retryable or isinstance(error, HttpsRequiredError | UserRefusedError):
            return []
        is_running = any(self.run.facts(server).healthy for server in self.cluster.app)
        advice = CORRECT_ON_RUNNING_SITE if is_running else CORRECT_ON_NEW_SITE
        return [advice.format(verify=command_for("verify"))]

    def _instance(self, slot: Slot) -> AppAddress:
        return AppAddress(self.cluster.member(slot.server), slot.port)

    def _after_rehearsal(
        self, new: Slot, old: Slot | None, failures: dict[Slot, Verdict]
    ) -> dict[Slot, Verdict]:
        """Run the rehearsal if needed, and return the updated `failures` of the health checks."""
        # Skip the rehearsal if a health check has failed. The exception is the check "sessions",
        # which fails if the new release can't read a test session. The rehearsal then shows how
        # many real sessions are affected.
        if not all(failure.check == SESSIONS for failure in failures.values()):
            return failures
        if self._verdict is None:
            began = monotonic()
            self._verdict = rehearse(
                self.run, self._instance(new), self._instance(old) if old else None
            )
            record = self.progress.record
            if reason := self._verdict.reason_to_skip:
                record.note_skipped_check(new.server, "rehearsal", reason)
            else:
                record.note_check(new.server, "rehearsal", began, not self._verdict.error)
            self.progress.say(new.server, self._verdict.lines)
        if self._verdict.error:
            reason = f"{self._verdict.error} {self._verdict.advice}".rstrip()
            return {new: Verdict("rehearsal", reason)}
        if not self._verdict.tolerates:
            return failures
        # Some real sessions are unreadable, but the operator has accepted their loss, by its ID or
        # with `rehearsal_tolerance`. So accept unreadable test sessions too.
        self.returning.accept_unreadable_sessions()
        return {}

    def check_mixed_releases(self, slot: Slot) -> list[Problem]:
        """Fail if round robin would send the new release's sessions to one that can't read them."""
        if not (self._verdict and self._verdict.breaks_old_release) or is_loss_accepted(self.run):
            return []
        return [Problem(slot.server, NOT_MIXABLE, lines=(way_to_accept_loss(self.run),))]

    def check_shared_session(self, slots: Sequence[Slot]) -> list[Problem]:
        """Create a session on the first slot, use it on each other slot, and on the first again."""
        began, first = monotonic(), slots[0]
        with self.tester.session_on(first) as session:
            if session is None:
                return []
            for slot in [*slots[1:], first]:
                if error := self.tester.failed_return(session, slot, SHARED):
                    reason = (
                        f"{SHARED}: a session from {first.server} fails on {slot.server} at "
                        f"{error}. {NOT_SHAREABLE}"
                    )
                    return [self._with_cause(slot, reason, began)]
        return []

    def check_moved_session(
        self, giver: Slot, receivers: Sequence[Slot], try_move: Callable[[], list[Problem]]
    ) -> list[Problem]:
        """Check that a session from the memory of `giver` still works after a move into Redis.

        This creates a test session on the slot `giver`, calls `try_move` to move the session, and
        then uses the session on each slot in `receivers`.
        """
        began = monotonic()
        with self.tester.session_on(giver) as session:
            will_move = session and self.tester.move_first(session.visitor, giver, receivers[0])
            if (problems := try_move()) or session is None or not will_move:
                return problems
            for slot in receivers:
                if error := self.tester.failed_return(session, slot, MOVED):
                    reason = f"a test session that has moved fails on {slot.server} at {error}"
                    return [self._with_cause(slot, unfit_for_redis(giver, reason), began)]
        return []

    def try_handover(
        self, giver: Slot, receiver: Slot, offer: Callable[[], Problem | None]
    ) -> Problem | None:
        """Check that an in-memory session from the slot `giver` works on the slot `receiver`.

        This creates a test session, and calls `offer` to copy it to `receiver`. Return a Problem if
        `offer` fails. Raises BrokenCopyError if the copy doesn't work.
        """
        with self.tester.session_on(giver) as session:
            if (problem := offer()) or session is None:
                return problem
            error = self.tester.failed_return(session, receiver, MOVED)
        if error:
            raise BrokenCopyError(f"a test visitor's session fails on the new release at {error}")
        return None

    def try_login(self, old: Slot, new: Slot) -> Problem | None:
        """Check that a login from the slot `old` works on `new` without a move; else refuse."""
        refusal = partial(Problem, old.server, is_refusal=True)
        with self.tester.session_on(old) as session:
            if session is None or not may_prove_login(session.visitor.journey):
                return refusal(NO_LOGIN)
            # The web server's own sessions are counted, so a failure of one casts no doubt on the
            # count. Any other login that fails is in a place that the library can't see.
            is_counted = session.has_session_cookie and not old.sessions.are_outside
            if error := self.tester.failed_return(session, new, LOGIN):
                reason = f"a test login from there fails on the active release at {error}"
                return refusal(reason, ends_logins=not is_counted)
            return None if self.tester.needs_login(session, new) else refusal(NO_LOGIN)

    def _with_cause(self, slot: Slot, reason: str, began: float) -> Problem:
        """Return a Problem that quotes the error's cause from the slot's log.

        Other log lines are omitted, because they may contain visitors' data.
        """
        return Problem(slot.server, reason, lines=self.log(slot, _seconds_since(began))[-1:])

    def _watched(self, slots: Iterable[Slot]) -> list[Watched]:
        return [watched_slot(self.cluster, slot) for slot in slots]

    def look_at_old_releases(self, slots: Sequence[Slot]) -> None:
        """Call this before the new release starts."""
        self._old_releases.look_before(self._watched(slots))

    def check_old_releases(self, new: Slot, slots: Sequence[Slot]) -> list[Problem]:
        harm = self._old_releases.harm(watched_slot(self.cluster, new), self._watched(slots))
        return [Problem(new.server, harm)] if harm else []

    def watch(
        self,
        slots: Sequence[Slot],
        replaced: Sequence[Slot] = (),
        with_visitors: Sequence[Slot] = (),
        old: Sequence[Watched] = (),
        is_repeated: bool = False,
    ) -> list[Problem]:
        """Monitor slots after the cutover; return a problem if their release is faulty.

        The slots in `with_visitors` go on serving visitors with the previous release. `old` are
        apps that the kit didn't start. `is_repeated` means that `watch_moved` will follow.
        """
        new = self._watched(slots)
        running = (slot for slot in replaced if slot.runs and slot.key not in keys_of(slots))
        watch = Watch(self.run, new, [*self._watched(running), *old], _cutover_of(slots))
        if with_visitors:
            serving = self._watched(with_visitors)
            watch.find_harm = partial(self._old_releases.harm, new[0], serving)
        is_plain_swap = _is_plain_swap(replaced, slots)
        problems = self._outcome_of(watch, slots, needs_requests=is_plain_swap or is_repeated)
        self.owes_watch = watch.has_ended_early and not is_plain_swap
        return problems

    def watch_moved(
        self, slots: Sequence[Slot], emptied: Sequence[Slot], began: float
    ) -> list[Problem]:
        """Monitor slots after the sessions of `emptied` have begun to move at the time `began`."""
        move = Move(began, self._watched(emptied))
        watch = Watch(self.run, self._watched(slots), [], _cutover_of(slots), move)
        return self._outcome_of(watch, slots, needs_requests=_is_plain_swap(emptied, slots))

    def _outcome_of(
        self, watch: Watch, slots: Sequence[Slot], needs_requests: bool
    ) -> list[Problem]:
        began, new = monotonic(), dict(zip(watch.new, slots, strict=True))
        verdict = watch.verdict(self.cluster.settings.watch_seconds, needs_requests)
        suspect = new[watch.suspect]
        self.progress.record.note_check(suspect.server, "watch", began, not verdict)
        if verdict is None:
            return []
        self.progress.record.refusing += verdict.refusing
        # Quote only the error's cause from the log, because other lines may contain visitors' data.
        lines = (*verdict.pages, *self.log(suspect, _seconds_since(began))[-1:])
        return [
            Problem(suspect.server, f"watch: {verdict.fault}", lines=lines, stays=verdict.stays)
        ]


class SlotTester:
    """Sends test visitors to slots."""

    def __init__(self, run: Run, progress: Progress) -> None:
        self.run, self.cluster, self.facts = run, run.cluster, run.facts
        self.progress, self.journeys = progress, run.journeys
        self._prepared: dict[Slot, HealthChecks] = {}
        self._has_check_timed_out = False
        # The revisions that already failed the configured journey before this deploy migrated the
        # database.
        self._failed_before_migration = set[str]()

    def _visits(self, slot: Slot) -> Visits:
        return watched_slot(self.cluster, slot).visits(self.run)

    def prepare(self, slot: Slot) -> None:
        """Prepare the health checks of `slot`, before the new release starts in that slot.

        If both releases keep sessions in Redis, this creates a test session on the running release.
        The health checks later require the new release to read that session.
        """
        if slot in self._prepared:
            return
        member = self.cluster.member(slot.server)
        checks = self._prepared[slot] = HealthChecks(self._visits(slot))
        # Fetch the journey that the host has stored for this revision. Fetching it later, during
        # the restart, would delay visitors' requests for longer.
        self.journeys.read(member, slot.revision)
        if self.facts(member).profile.in_redis and slot.profile.in_redis:
            checks.create_test_session()

    def forget(self) -> None:
        while self._prepared:
            self._prepared.popitem()[1].visits.forget()

    def _visit(self, slot: Slot, is_urgent: bool) -> Verdict:
        is_new = slot in self._prepared
        checks = self._prepared.pop(slot, None) or HealthChecks(self._visits(slot))
        in_redis = slot.profile.in_redis and self.run.decision.profile.in_redis
        verdict = checks.verdict(in_redis, warms_up=is_new and not is_urgent)
        if verdict.check == SMOKE and verdict.error:
            self._has_check_timed_out |= verdict.error.is_retryable
        self.progress.say(slot.server, checks.visits.said)
        return verdict

    def visit(self, slots: Sequence[Slot], held: Collection[str]) -> dict[Slot, Verdict]:
        """Check the slots concurrently; return the verdict of each slot that fails."""
        is_urgent = any(slot.key in held for slot in slots)
        results = Group().map(lambda slot: self._visit(slot, is_urgent), slots)
        failures = {slot: each for slot, each in zip(slots, results, strict=True) if each.failed}
        if len(slots) == 1 or self._has_check_timed_out:
            return failures
        # All test visitors log in as the same user. If the app allows only one session per user,
        # the concurrent checks may have logged each other out, so retry one slot at a time.
        for slot in list(failures):
            facts = self.facts(self.cluster.member(slot.server))
            if facts.port == slot.port and failures[slot].check == SESSIONS:
                break
            self.prepare(slot)
            if self._visit(slot, is_urgent).failed:
                break
            del failures[slot]
        return failures

    def find_journey_error(self, slot: Slot) -> str | None:
        """Run the journey on a live slot; return the error if two attempts fail.

        There is no third attempt, because real visitors may be getting errors in the meantime.
        """
        if not self._visits(slot).find_journey_error_once():
            return None
        # The slot may run the previous release, which may be unable to read cache entries that the
        # new release has written. So clear the caches before the retry.
        clear_caches(self.run)
        return self._visits(slot).find_journey_error_once()

    def try_before_migration(self, slot: Slot, is_breaking: bool) -> None:
        """Record whether the previous revision fails the journey even before the migration.

        For example, the journey may request a page that only the new release has.
        `harm_by_migration` must not blame that failure on the database migration.
        """
        member, revision, journeys = self.cluster.member(slot.server), slot.revision, self.journeys
        # A revision is normally tested with the journey that was stored when it was deployed. That
        # journey fits the revision, so return early. Continue only if the currently configured
        # journey must be used instead, for example because no journey was stored.
        if journeys.is_settled(revision) or not journeys.may_have_wrong_journey(member, revision):
            return
        journeys.use_configured_journey(revision)
        # Retry once, so that a transient failure doesn't disable the check after the migration.
        error = (
            self._visits(slot).find_journey_error_once()
            and self._visits(slot).find_journey_error_once()
        )
        if not error:
            return
        self._failed_before_migration.add(revision)
        # The configured journey would also fail during a rollback to this revision, and so block
        # the rollback. After a breaking migration, that is intended: a simpler test wouldn't show
        # that the old release fits the new schema.
        if not is_breaking:
            # Keep a rollback possible by testing the stored journey, or else only the start page.
            journeys.use_stored_journey(member, revision)
        line = (
            f"{revision} fails the configured journey before the migration ({error}), so that "
            "journey can't tell whether the migration harms it"
        )
        self.progress.warn(slot.server, [line])

    def harm_by_migration(self, slot: Slot) -> str | None:
        """Run the journey on the previous release after a migration; return the error, if any.

        A revision that already failed the journey before the migration is not tested.
        """
        if slot.revision in self._failed_before_migration:
            return None
        return self.find_journey_error(slot)

    @contextmanager
    def session_on(self, slot: Slot) -> Iterator[FollowedSession | None]:
        """Provide a session that has begun on `slot`; None if the journey creates no session."""
        session = None
        with self._visits(slot) as visits:
            try:
                session = FollowedSession.begin(visits, visits.settings.session_gate_timeout)
            except StepFailedError as error:
                self.progress.say(slot.server, [f"no test session to try on another JVM: {error}"])
            try:
                yield session
            finally:
                if session:
                    session.end()

    def move_first(self, visitor: Visitor, slot: Slot, receiver: Slot) -> bool:
        """Ask `slot` to move the test session into Redis before the real sessions.

        Return whether the session will move, so that the caller can test it on `receiver`.
        """
        # Skip the test if the two slots use different journeys. The session was created by the
        # journey of `slot`, but would be tested with the last step of the receiver's journey. That
        # step could need data that the session never had.
        if self._visits(receiver).journeys[0] != visitor.journey:
            self.progress.say(
                slot.server, ["no moved session is tried: the releases need different journeys"]
            )
            return False
        with self._visits(slot).receiving(visitor, self.cluster.settings.session_gate_timeout):
            return move_session_first(visitor)

    def failed_return(self, session: FollowedSession, slot: Slot, check: str) -> str | None:
        """Use the session from `session_on` on `slot`; return the failed journey step, if any."""
        verdict = session.check(self._visits(slot), check)
        self.progress.say(slot.server, verdict.said)
        return verdict.reason

    def needs_login(self, session: FollowedSession, slot: Slot) -> bool:
        """Return whether the journey's last step fails on `slot` without the session."""
        seconds = self.cluster.settings.session_gate_timeout
        return session.cookies_after_loss(self._visits(slot), seconds) is None

    def unreadable(self, slot: Slot, visitor: Visitor) -> str | None:
        with self._visits(slot) as visits:
            return unreadable(visitor, visits)


def _is_plain_swap(old: Sequence[Slot], new: Sequence[Slot]) -> bool:
    """Return whether the session profile changes, and the JAR stays the same."""
    slots = [*old, *new]
    releases = {slot.revision.rpartition(".")[0] for slot in slots}
    return len(releases) == 1 and len({slot.profile for slot in slots}) > 1


def _cutover_of(slots: Iterable[Slot]) -> int:
    """Return when an interrupted deploy made the slots active; 0 if this run has done so."""
    return min((slot.unwatched_since for slot in slots if slot.unwatched_since), default=0)


def _seconds_since(began: float) -> int:
    return ceil(monotonic() - began) + 1


def watched_slot(cluster: Cluster, slot: Slot) -> Watched:
    return Watched(cluster.member(slot.server), slot.name, slot.port, slot.revision)
