"""Checks the health of slots (the app servers' JVM instances) from the control machine.

Test visitors run the journey, a scripted series of requests. The rehearsal tests a release on
copies of live sessions. The watch monitors errors after the cutover.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import closing, contextmanager
from math import ceil
from time import monotonic

from gevent.pool import Group

from roles.engine.member import Member
from roles.lb.backends import ADOPTED
from session_cluster.rollout.plan.advice import unfit_for_redis
from session_cluster.rollout.plan.model import Problem, Slot, keys_of, problems_of
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.rehearsal.pages import AppAddress
from session_cluster.rollout.rehearsal.plan import RehearsalVerdict
from session_cluster.rollout.rehearsal.steps import rehearse
from session_cluster.rollout.returning.visitors import returning_visitors_of
from session_cluster.rollout.slots import SlotController
from session_cluster.rollout.watch.watching import Watch
from session_cluster.rollout.watch.witness import Watched
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.old_apps import OldAppEndpoint
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.health_checks import SESSIONS, Visits
from session_cluster.shared.visits.in_redis import clear_caches
from session_cluster.shared.visits.journeys import journeys_of
from session_cluster.shared.visits.orders import move_session_first
from session_cluster.shared.visits.returning import MOVED, SHARED, failed_return, get_session
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import StepFailedError

NOT_SHAREABLE = (
    "Round robin needs sessions that work on every server. Keep what only one JVM has, such as a "
    "proxy or a local file, out of the session, or use `--data session_profile=sticky`."
)


class Checks:
    """The checks of one rollout. The rehearsal runs at most once, and its result is reused."""

    def __init__(self, run: Run) -> None:
        self.run, self.cluster, self.progress = run, run.cluster, Progress(run)
        self.visitors, self.returning = Visitors(run), returning_visitors_of(run)
        self.log = SlotController(run).log
        self._verdict: RehearsalVerdict | None = None

    def check(
        self, slots: Sequence[Slot], held: Collection[str], rehearses: bool, old: Slot | None
    ) -> list[Problem]:
        """Run the health checks on newly started slots.

        `held` has the keys of the slots for which nginx is delaying requests during a restart.

        If `rehearses` is set, the rehearsal compares the first of `slots` with the slot `old`,
        which still runs the previous release.
        """
        began = monotonic()
        failures = self.visitors.visit(slots, held)
        if rehearses:
            failures = self._after_rehearsal(slots[0], old, failures)

        def with_log(slot: Slot) -> Problem:
            # Omit the log after a rehearsal, because it may quote data from visitors' sessions.
            lines = self.log(slot, _seconds_since(began)) if self._verdict is None else ()
            return Problem(slot.server, failures[slot], lines)

        return problems_of(with_log, failures)

    def _instance(self, slot: Slot) -> AppAddress:
        return AppAddress(self.cluster.member(slot.server), slot.port)

    def _after_rehearsal(
        self, new: Slot, old: Slot | None, failures: dict[Slot, str]
    ) -> dict[Slot, str]:
        """Run the rehearsal if needed, and return the updated `failures` of the health checks."""
        # Skip the rehearsal if a health check has failed. The exception is the check "sessions",
        # which fails if the new release can't read a test session. The rehearsal then shows how
        # many real sessions are affected.
        if not all(failure.startswith(SESSIONS) for failure in failures.values()):
            return failures
        if self._verdict is None:
            began = monotonic()
            self._verdict = rehearse(
                self.run, self._instance(new), self._instance(old) if old else None
            )
            self.progress.record.note_check(new.server, "rehearsal", began, not self._verdict.error)
            self.progress.say(new.server, self._verdict.lines)
        if self._verdict.error:
            return {new: f"rehearsal: {self._verdict.error} {self._verdict.advice}".rstrip()}
        if not self._verdict.tolerates:
            return failures
        # Some real sessions are unreadable, but the setting `rehearsal_tolerance` accepts their
        # loss. So accept unreadable test sessions too.
        self.returning.tolerate_loss_in_redis()
        return {}

    def check_shared_session(self, slots: Sequence[Slot]) -> list[Problem]:
        """Create a session on the first slot, use it on each other slot, and on the first again."""
        began, first = monotonic(), slots[0]
        with self.visitors.session_on(first) as visitor:
            if visitor is None:
                return []
            for slot in [*slots[1:], first]:
                if error := self.visitors.failed_return(visitor, slot, SHARED):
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
        with self.visitors.session_on(giver) as visitor:
            will_move = visitor is not None and self.visitors.move_first(
                visitor, giver, receivers[0]
            )
            if (problems := try_move()) or visitor is None or not will_move:
                return problems
            for slot in receivers:
                if error := self.visitors.failed_return(visitor, slot, MOVED):
                    reason = f"a test session that has moved fails on {slot.server} at {error}"
                    return [self._with_cause(slot, unfit_for_redis(giver, reason), began)]
        return []

    def try_handover(
        self, giver: Slot, receiver: Slot, offer: Callable[[], Problem | None]
    ) -> Problem | str | None:
        """Check that an in-memory session from the slot `giver` works on the slot `receiver`.

        This creates a test session, and calls `offer` to copy it to `receiver`. Return a Problem if
        `offer` fails, an error message if the copy doesn't work, and None otherwise.
        """
        with self.visitors.session_on(giver) as visitor:
            if (problem := offer()) or visitor is None:
                return problem
            error = self.visitors.failed_return(visitor, receiver, MOVED)
        return error and f"a test visitor's session fails on the new release at {error}"

    def _with_cause(self, slot: Slot, reason: str, began: float) -> Problem:
        """Return a Problem that quotes the error's cause from the slot's log.

        Other log lines are omitted, because they may contain visitors' data.
        """
        return Problem(slot.server, reason, self.log(slot, _seconds_since(began))[-1:])

    def watch(
        self, slots: Sequence[Slot], replaced: Sequence[Slot], old: Sequence[OldAppEndpoint] = ()
    ) -> list[Problem]:
        """Monitor slots after the cutover; return a problem if their release is faulty."""
        began = monotonic()
        new = {watched_slot(self.cluster, slot): slot for slot in slots}
        previous = [
            watched_slot(self.cluster, slot)
            for slot in replaced
            if slot.runs and slot.key not in keys_of(slots)
        ]
        cutover = min((slot.unwatched_since for slot in slots if slot.unwatched_since), default=0)
        watch = Watch(self.run, list(new), [*previous, *map(watched_old_app, old)], cutover)
        verdict = watch.verdict(self.cluster.settings.watch_seconds)
        suspect = new[watch.suspect]
        self.progress.record.note_check(suspect.server, "watch", began, not verdict)
        if verdict is None:
            return []
        self.progress.record.refusing += verdict.refusing
        # Quote only the error's cause from the log, because other lines may contain visitors' data.
        lines = (*verdict.pages, *self.log(suspect, _seconds_since(began))[-1:])
        return [Problem(suspect.server, f"watch: {verdict.fault}", lines, stays=verdict.stays)]


class Visitors:
    """Sends test visitors to slots."""

    def __init__(self, run: Run) -> None:
        self.run, self.cluster, self.facts = run, run.cluster, run.facts
        self.progress, self.journeys = Progress(run), journeys_of(run)
        self._prepared: dict[Slot, Visits] = {}
        # The slots on which the current test session has been used. The context manager
        # `session_on` creates that session, and needs this list to log out at the end.
        self._visited: list[Visits] = []
        self._has_check_timed_out = False
        # The revisions (releases with their settings) that already failed the configured journey
        # before this deploy migrated the database.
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
        visits = self._prepared[slot] = self._visits(slot)
        # Fetch the journey that the host has stored for this revision. Fetching it later, during
        # the restart, would delay visitors' requests for longer.
        self.journeys.read(visits.member, slot.revision)
        if self.facts(visits.member).profile.in_redis and slot.profile.in_redis:
            visits.create_test_session()

    def forget(self) -> None:
        while self._prepared:
            self._prepared.popitem()[1].forget()

    def _visit(self, slot: Slot, is_urgent: bool) -> str | None:
        is_new = slot in self._prepared
        visits = self._prepared.pop(slot, None) or self._visits(slot)
        in_redis = slot.profile.in_redis and self.run.decision.profile.in_redis
        failure = visits.find_health_check_error(in_redis, warms_up=is_new and not is_urgent)
        self._has_check_timed_out |= visits.has_timed_out
        self.progress.say(slot.server, visits.said)
        return failure

    def visit(self, slots: Sequence[Slot], held: Collection[str]) -> dict[Slot, str]:
        """Check the slots concurrently; return the failure message of each slot that fails."""
        is_urgent = any(slot.key in held for slot in slots)
        results = Group().map(lambda slot: self._visit(slot, is_urgent), slots)
        failures = {slot: failure for slot, failure in zip(slots, results, strict=True) if failure}
        if len(slots) == 1 or self._has_check_timed_out:
            return failures
        # All test visitors log in as the same user. If the app allows only one session per user,
        # the concurrent checks may have logged each other out, so retry one slot at a time.
        for slot in list(failures):
            facts = self.facts(self.cluster.member(slot.server))
            if facts.port == slot.port and failures[slot].startswith(SESSIONS):
                break
            self.prepare(slot)
            if self._visit(slot, is_urgent):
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
    def session_on(self, slot: Slot) -> Iterator[Visitor | None]:
        """Provide a visitor with a session on `slot`; None if the journey creates no session."""
        visits = self._visits(slot)
        self._visited, visitor = [visits], None
        try:
            visitor = get_session(visits, self.cluster.settings.session_gate_timeout)
        except StepFailedError as error:
            self.progress.say(slot.server, [f"no test session to try on another JVM: {error}"])
        try:
            yield visitor
        finally:
            # The test may have copied the session from `slot` to the other slot of the same server.
            # Each of the two JVMs then has its own record of the login, so log out on both.
            for each in self._visited:
                if each.member == visits.member:
                    each.forget()

    def move_first(self, visitor: Visitor, slot: Slot, receiver: Slot) -> bool:
        """Ask `slot` to move the test session into Redis before the real sessions.

        Return whether the session will move, so that the caller can test it on `receiver`.
        """
        # Skip the test if the two slots use different journeys. The session was created by the
        # journey of `slot`, but would be tested with the last step of the receiver's journey. That
        # step could need data that the session never had.
        if self._visits(receiver).journeys[0] != visitor.journey:
            self.progress.say(slot.server, ["no moved session is tried: the journey has changed"])
            return False
        self._visits(slot).receive(visitor, self.cluster.settings.session_gate_timeout)
        with closing(visitor.client):
            return move_session_first(visitor)

    def failed_return(self, visitor: Visitor, slot: Slot, check: str) -> str | None:
        """Use the session from `session_on` on `slot`; return the failed journey step, if any."""
        self._visited.append(visits := self._visits(slot))
        error = failed_return(visitor, visits, check)
        self.progress.say(slot.server, visits.said)
        return error

    def session_of_old_app(self, app: OldAppEndpoint) -> Visitor | None:
        """Return a visitor with a session on a manually started app; None if that fails."""
        visitor, tried = watched_old_app(app).visits(self.run).new_session()
        if tried.failed:
            message = f"no test session from the old app: {tried.failed}"
            self.progress.say(app.member.name, [message])
        return visitor

    def unreadable(self, slot: Slot, visitor: Visitor) -> str | None:
        visits = self._visits(slot)
        error = visits.unreadable(visitor)
        visits.forget()
        return error


def _seconds_since(began: float) -> int:
    return ceil(monotonic() - began) + 1


def watched_slot(cluster: Cluster, slot: Slot) -> Watched:
    return Watched(cluster.member(slot.server), slot.name, slot.port, slot.revision)


def watched_old_app(app: OldAppEndpoint) -> Watched:
    return Watched(Member(app.member.name, app.address), ADOPTED, app.port)
