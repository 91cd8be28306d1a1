"""The watch: monitors a release after the cutover, to decide whether to roll it back.

The watch reads nginx's access logs, checks the slots (JVM instances) for crashes, and repeats the
journey (a test visitor's scripted requests). The new release is compared with a baseline, which
consists of the logged requests to the previous release.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from time import monotonic, time

import gevent
from gevent.pool import Group
from pyinfra import logger

from roles.agent.access_log.pages import PageHistories, RequestGroup
from roles.agent.access_log.requests import ABANDONED
from roles.agent.limits import MANY_CRASHES
from roles.engine.replies import NoReply
from roles.engine.steps.changes import lost_lock_message
from roles.lb.access_log import BASELINE_BYTES, AccessLog
from session_cluster.rollout.watch.broken_pages import BrokenPages
from session_cluster.rollout.watch.error_rates import Tally
from session_cluster.rollout.watch.hangs import Hangs
from session_cluster.rollout.watch.judge import Judge
from session_cluster.rollout.watch.old_errors import OldErrors
from session_cluster.rollout.watch.old_releases import SHARED_DATA
from session_cluster.rollout.watch.refusals import Refusals
from session_cluster.rollout.watch.verdict import ReleaseProbes, WatchVerdict
from session_cluster.rollout.watch.witness import SlotWitness, Watched, look_at
from session_cluster.shared.catalog import ROLLBACK
from session_cluster.shared.cluster.facts import PastRun
from session_cluster.shared.run.run import Run

WATCH_POLL_SECONDS, JOURNEY_SECONDS = 1, 10
# Requests older than this are left out of the baseline.
BASELINE_SECONDS = 3600
# A page may be hanging if at least STUCK_REQUESTS requests have each been open for STUCK_SECONDS.
# The watch can then be extended by up to MOST_EXTRA_SECONDS.
STUCK_REQUESTS, STUCK_SECONDS, MOST_EXTRA_SECONDS = 3, 5, 300


def _answered(requests: Iterable[RequestGroup]) -> list[RequestGroup]:
    return [each for each in requests if each.status != ABANDONED]


def _to(instances: Iterable[Watched], requests: Iterable[RequestGroup]) -> list[RequestGroup]:
    addresses = {each.address for each in instances}
    return [each for each in requests if each.upstream in addresses]


def without_bad_days(
    requests: Iterable[RequestGroup], past_runs: Sequence[PastRun]
) -> list[RequestGroup]:
    """Leave out the requests that a failed or rolled-back release may have answered."""
    rolled_back = max((each.ended for each in past_runs if each.work == ROLLBACK.work), default=0)
    failed = [each for each in past_runs if each.has_failed]
    return [
        each
        for each in requests
        if each.time > rolled_back and not any(r.began <= each.time <= r.ended for r in failed)
    ]


@dataclass(frozen=True)
class Move:
    """A swap's move of sessions from the JVMs in `emptied`, which began at a Unix time."""

    began: float
    emptied: Sequence[Watched]


class TrafficComparison:
    """Compares two releases' server errors, refusals (4xx or login redirects) and hanging pages."""

    def __init__(
        self,
        witness: ReleaseProbes,
        earlier: Sequence[RequestGroup],
        removed_pages: Iterable[str] = (),
        has_ended_sessions: bool = False,
    ) -> None:
        pages = PageHistories(removed_pages)
        pages.add(earlier)
        self.judge = Judge(witness, Tally())
        self.refusals = Refusals(witness, pages, has_ended_sessions)
        self.hangs = Hangs(witness, earlier)
        self.broken_pages = BrokenPages(witness, earlier, pages.removed, has_ended_sessions)
        self.judge.old.add(_answered(earlier))

    def add(self, new: Sequence[RequestGroup], old: Sequence[RequestGroup] = ()) -> None:
        self.judge.old.add(_answered(old))
        self.judge.add(_answered(new))
        self.refusals.add(new)
        self.hangs.add(new)
        self.broken_pages.add(new, old)

    def verdict(self) -> WatchVerdict | None:
        found = self.judge.verdict_on_error_rate() or self.refusals.verdict()
        return found or self.hangs.verdict() or self.broken_pages.verdict()


class Watch:
    """Monitors the slots in `new`. `previous` holds the slots that still run the previous release.

    `cutover` is normally 0. When an interrupted deploy is resumed, `cutover` is the Unix time at
    which the new release went live. The baseline then ends at that time, because later requests
    went to the new release.

    With `move`, the watch judges the requests since the sessions began to move, including those
    that the old JVMs have forwarded.
    """

    def __init__(
        self,
        run: Run,
        new: Sequence[Watched],
        previous: Sequence[Watched],
        cutover: int = 0,
        move: Move | None = None,
    ) -> None:
        self.run, self.new, self.previous = run, new, previous
        self._emptied = move.emptied if move else ()
        self.slots = SlotWitness(run, new, previous)
        self.began = time()
        self._counts_from = move.began if move else self.began - 1
        self.before = {lb: run.first_facts[lb] for lb in run.cluster.lb}
        self.logs = [AccessLog(run, lb, facts.log_end) for lb, facts in self.before.items()]
        self.looks = {each: look_at(run, each) for each in new}
        # What the last poll could not read, and why.
        self._unseen: dict[str, str] = {}
        # Returns how the previous release fails its journey. Set if that release has visitors.
        self.find_harm: Callable[[], str | None] | None = None
        self._harm: WatchVerdict | None = None
        # The slot to blame if the watch finds a fault.
        self.suspect = new[0]
        self._crash: str | None = None
        self._is_prolonged = False
        before_run = self._baseline(cutover)
        # Add the requests that were logged during this deploy. Skip this if the app was restarted
        # in place (`previous` is empty). Both releases then have the same upstream address, so
        # their requests can't be told apart.
        during_run = _to(previous, self._read()) if previous and not cutover else []
        record = run.record
        has_ended_sessions = record.has_ended_sessions or record.returning.is_loss_accepted
        self.requests = TrafficComparison(
            self.slots, before_run + during_run, run.settings.removed_pages, has_ended_sessions
        )
        run_began = min((each.began for each in record.phases), default=self.began)
        self._old_errors = OldErrors(self.slots, _answered(before_run), run_began)
        self._old_errors.add([], _answered(during_run))
        self.judge = self.requests.judge

    def _read(self, back: int = 0, until: int = 0) -> list[RequestGroup]:
        def read(log: AccessLog) -> list[RequestGroup]:
            # Normally, start at the time when the previous release went live. Errors from even
            # older releases would distort the baseline.
            #
            # A resumed deploy passes its cutover time as `until`. In that case, start
            # BASELINE_SECONDS before the cutover.
            since = until - BASELINE_SECONDS if until else self.before[log.lb].last_cutover
            requests, subject = log.read(back, since, until), f"the access log on {log.lb.name}"
            if isinstance(requests, NoReply):
                self._unseen[subject] = requests.reason
                if back:
                    logger.warning(f"The watch has no baseline from {subject}: {requests.reason}.")
                return []
            self._unseen.pop(subject, None)
            return without_bad_days(requests, self.before[log.lb].past_runs) if back else requests

        # Skip requests without an upstream, which nginx has handled itself, as in maintenance mode.
        return [
            each for part in Group().map(read, self.logs) for each in part if each.upstream != "-"
        ]

    def _baseline(self, cutover: int) -> list[RequestGroup]:
        if cutover:
            return self._read(BASELINE_BYTES, cutover)
        earlier = _to(self.previous or self._emptied or self.new, self._read(BASELINE_BYTES))
        return [each for each in earlier if each.time > self.began - BASELINE_SECONDS]

    def _count_requests(self) -> None:
        requests = self._read()
        # Filter by time too: after a restart in place, the previous release had the same address.
        to_new = _to([*self.new, *self._emptied], requests)
        to_new = [each for each in to_new if each.time >= self._counts_from]
        to_old = _to(self.previous, requests)
        self.requests.add(to_new, to_old)
        self._old_errors.add(to_new, _answered(to_old))
        failing = {
            each.upstream for each in to_new if each.has_failed or each.is_abandoned_after_wait
        }
        if not self._crash:
            self.suspect = next((s for s in self.new if s.address in failing), self.suspect)

    def _find_crash(self, instance: Watched) -> None:
        before, now = self.looks[instance], look_at(self.run, instance)
        if isinstance(now, NoReply):
            self._unseen[str(instance)] = now.reason
            return
        self._unseen.pop(str(instance), None)
        self.looks[instance] = now
        if not isinstance(before, NoReply) and (now.process != before.process or not now.process):
            seconds = time() - self.began
            self.suspect = instance
            self._crash = self._crash or f"{instance} has crashed after {seconds:.0f} s"
            self.run.record.has_crashed = True

    def _find_journey_error(self, wait: float) -> str | None:
        gevent.sleep(wait)
        for instance in self.new:
            if error := instance.visits(self.run).find_journey_error():
                self.suspect = instance
                return f"the journey fails on {instance}: {error}"
        if self.find_harm and (harm := self.find_harm()):
            self._harm = WatchVerdict(harm)
        return None

    def _harm_verdict(self) -> WatchVerdict | None:
        """Return the harm to the previous release if a rollback would end it.

        Otherwise keep the verdict for the end, and go on watching the new release.
        """
        self._harm = self._harm or self._as_harm(self._old_errors.verdict())
        return self._harm if self._harm and not self._harm.stays else None

    def _as_harm(self, found: WatchVerdict | None) -> WatchVerdict | None:
        stays = None
        if not self.find_harm:
            stays = "all visitors have moved to it"
        elif self.run.record.migrations:
            stays = "it has migrated the database. `session-cluster drain` moves the visitors"
        return found and replace(found, fault=f"{found.fault}. {SHARED_DATA}", stays=stays)

    def _crash_verdict(self) -> WatchVerdict | None:
        if not self._crash:
            return None
        if self.slots.earlier_crashes >= MANY_CRASHES:
            return WatchVerdict(self._crash, stays="the previous release has kept crashing too")
        return self.judge.verdict_on_crash(self._crash)

    def _prefer_crash_verdict(self, found: WatchVerdict) -> WatchVerdict:
        """Check for a crash once more, and return the crash's verdict or else `found`.

        The errors from a crash can appear in the log before the crash itself has been detected.
        """
        if self._crash:
            return found
        Group().map(self._find_crash, self.new)
        return self._crash_verdict() or found

    def verdict(self, seconds: int) -> WatchVerdict | None:
        """Watch for `seconds`, or until the release is clearly worse; None if nothing is wrong."""
        end = monotonic() + seconds
        journey = gevent.spawn(self._find_journey_error, min(JOURNEY_SECONDS, seconds))
        try:
            while not self.run.lease.lost_on:
                gevent.wait([journey], WATCH_POLL_SECONDS)
                counting = gevent.spawn(self._count_requests)
                Group().map(self._find_crash, self.new)
                counting.get()
                if found := self._crash_verdict() or self.requests.verdict():
                    return self._prefer_crash_verdict(found)
                if found := self._harm_verdict():
                    return found
                if not journey.ready():
                    continue
                error, left = journey.get(), end - monotonic()
                if error and (found := self.judge.verdict_on_failed_journey(error)):
                    return self._prefer_crash_verdict(found)
                if (
                    left <= 0
                    and not error
                    and (self._may_exit(-left) or self._may_hang(seconds, -left))
                ):
                    left = JOURNEY_SECONDS
                # End the watch when the time is up, unless the last journey has failed. A failed
                # journey is repeated to confirm the failure. No confirmation is needed if an outage
                # unrelated to the release explains the failure.
                if left <= 0 and (not error or self.judge.excused):
                    return self._final_verdict(error)
                wait = 0 if error else min(JOURNEY_SECONDS, left)
                journey = gevent.spawn(self._find_journey_error, wait)
        finally:
            journey.kill()
        return WatchVerdict(lost_lock_message(self.run.lease.lost_on))

    def _may_exit(self, extra_seconds: float) -> bool:
        """Return whether to extend the watch until a JVM has recovered from a lack of memory."""
        looks = (each for each in self.looks.values() if not isinstance(each, NoReply))
        is_short = any(each.is_short_of_memory for each in looks)
        return is_short and extra_seconds <= MOST_EXTRA_SECONDS

    def _may_hang(self, seconds: int, extra_seconds: float) -> bool:
        """Return whether to extend the watch because a page may be hanging.

        nginx logs a request only when it ends, so requests that still wait are not in the log.
        """
        # Allow time for two of nginx's read timeouts in a row. The first timeout may only mean that
        # the new JVM is warming up. A second timeout confirms the hang.
        limit = min(2 * (self.run.settings.read_timeout + JOURNEY_SECONDS), MOST_EXTRA_SECONDS)
        if extra_seconds <= limit and self.requests.hangs.is_undecided(time()):
            return True
        if extra_seconds > limit or not (unanswered := self.requests.hangs.missed(seconds)):
            return False
        if not self._is_prolonged:
            ports = {each.port for each in self.new}
            replies = (log.open_requests(ports) for log in self.logs)
            waits = [wait for e in replies if not isinstance(e, NoReply) for wait in e.waits]
            self._is_prolonged = sum(each >= STUCK_SECONDS for each in waits) >= STUCK_REQUESTS
            if self._is_prolonged:
                logger.warning(
                    f"Watching longer: requests are waiting, and {unanswered[0]} has not responded "
                    "since the cutover."
                )
        return self._is_prolonged

    def _final_verdict(self, journey_error: str | None) -> WatchVerdict | None:
        excused = self.judge.excused
        if excused and (journey_error or self._crash):
            return excused
        if excused and (outage := self.slots.outage()):
            return replace(excused, stays=outage)
        if found := self.requests.broken_pages.last_verdict((self.began + time()) / 2):
            return found
        for subject, reason in self._unseen.items():
            return WatchVerdict(f"{subject} can't be read: {reason}", stays="no fault was found")
        if harm := self._harm or self._as_harm(self._old_errors.last_verdict()):
            return harm
        if reason := self.judge.reason_not_to_compare:
            watched = "moved sessions" if self._emptied else "release"
            self.run.record.note_skipped_check("", f"error rates of the {watched}", reason)
        log = logger.warning if self.judge.new.errors else logger.info
        for line in self.judge.summary():
            log(line)
        return None
