"""The watch: monitors a release after the cutover, to decide whether to roll it back.

The watch reads nginx's access logs, checks the slots (JVM instances) for crashes, and repeats the
journey (a test visitor's scripted requests). The new release is compared with a baseline, which
consists of the logged requests to the previous release.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from math import inf
from time import monotonic, time

import gevent
from gevent.pool import Group
from pyinfra import logger

from roles.agent.access_log.pages import RequestGroup, by_page
from roles.agent.limits import MANY_CRASHES
from roles.engine.replies import NoReply
from roles.engine.steps.changes import lost_lock_message
from roles.lb.access_log import BASELINE_BYTES, AccessLog
from session_cluster.rollout.watch.comparison import Comparison
from session_cluster.rollout.watch.old_releases import SHARED_DATA
from session_cluster.rollout.watch.verdict import WatchVerdict
from session_cluster.rollout.watch.witness import SlotWitness, Watched, look_at
from session_cluster.shared.catalog import ROLLBACK
from session_cluster.shared.cluster.facts import PastRun
from session_cluster.shared.reports.error_rates import Rate, failure_lines
from session_cluster.shared.run.run import Run

WATCH_POLL_SECONDS, JOURNEY_SECONDS = 1, 10
# Requests older than this are left out of the baseline.
BASELINE_SECONDS = 3600
# A page may be hanging if at least STUCK_REQUESTS requests have each been open for STUCK_SECONDS.
# The watch can then be extended by up to MOST_EXTRA_SECONDS.
STUCK_REQUESTS, STUCK_SECONDS, MOST_EXTRA_SECONDS = 3, 5, 300
# With fewer requests than this, even a page that always fails could go unnoticed.
MIN_REQUESTS = 30
# The previous release is judged only by pages that have had no error for this long before the run.
# Otherwise the run that deploys a fix would be blamed for the fault that it fixes.
RECENT_SECONDS = 300
# nginx's statuses for a JVM that has crashed, restarts or hangs. The release needn't be the cause.
NO_RESPONSE = (502, 503, 504)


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
        self._witness = SlotWitness(run, new, previous)
        self.began = time()
        # Visitors reach a JVM before the watch begins, and earlier ones may have had its address.
        since = {each.address: each.since for each in run.record.releases}
        self._counts_from = {
            each.address: move.began if move else since.get(each.address, self.began) - 1
            for each in [*new, *self._emptied]
        }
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
        self._is_prolonged = self._has_journey_failed = self.has_ended_early = False
        # A crash or a failed journey that an outage explains.
        self._excused: WatchVerdict | None = None
        before_run = self._baseline(cutover)
        # Add the requests that were logged during this deploy. Skip this if the app was restarted
        # in place (`previous` is empty). Both releases then have the same upstream address, so
        # their requests can't be told apart.
        self._unjudged = self._read() if previous and not cutover else []
        during_run = _to(previous, self._unjudged)
        self.of_new = Comparison(
            before_run + during_run, self._witness, time, run.settings.removed_pages
        )
        run_began = min((each.began for each in run.record.phases), default=self.began)
        recent = by_page(each for each in before_run if each.time > run_began - RECENT_SECONDS)
        self._worked = {page for page, own in recent.items() if not Rate.of(own).failed}
        self._of_old = Comparison(before_run, SlotWitness(run, previous, new), time)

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

    def _judge_requests(self, is_last: bool) -> WatchVerdict | None:
        """Read the logs. Return a fault of the new release, and note harm to the previous one."""
        requests, self._unjudged = self._unjudged + self._read(), []
        to_new = [
            each for each in requests if each.time >= self._counts_from.get(each.upstream, inf)
        ]
        to_old = _to(self.previous, requests)
        failing = {
            each.upstream for each in to_new if each.has_failed or each.is_abandoned_after_wait
        }
        if not self._crash:
            self.suspect = next((s for s in self.new if s.address in failing), self.suspect)
        if found := self.of_new.verdict(to_new, to_old, is_last):
            return found
        judged = [
            each
            for each in to_old
            if each.page in self._worked and each.status not in NO_RESPONSE
            if each.is_served or each.has_failed
        ]
        self._harm = self._harm or self._as_harm(self._of_old.verdict(judged, to_new, is_last))
        return None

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

    def _as_harm(self, found: WatchVerdict | None) -> WatchVerdict | None:
        stays = None
        if not self.find_harm:
            stays = "all visitors have moved to it"
        elif self.run.record.migrations:
            stays = "it has migrated the database. `session-cluster drain` moves the visitors"
        fault = f"pages that worked before the run now fail on the previous release. {SHARED_DATA}"
        return found and replace(found, fault=fault, stays=stays)

    def _unless_outage(self, fault: str) -> WatchVerdict | None:
        """Return the verdict on a crash or a failed journey; keep it for the end in an outage."""
        verdict = WatchVerdict(fault, failure_lines(self.of_new.requests), self._witness.outage())
        if verdict.stays:
            self._excused, self._has_journey_failed = verdict, False
        return None if verdict.stays else verdict

    def _crash_verdict(self) -> WatchVerdict | None:
        if not self._crash:
            return None
        if self._witness.earlier_crashes >= MANY_CRASHES:
            return WatchVerdict(self._crash, stays="the previous release has kept crashing too")
        return self._unless_outage(self._crash)

    def _journey_verdict(self, error: str) -> WatchVerdict | None:
        """A single failure may come from a short outage that ended before the witness looked."""
        has_failed_before, self._has_journey_failed = self._has_journey_failed, True
        verdict = self._unless_outage(error)
        return verdict if has_failed_before else None

    def _prefer_crash_verdict(self, found: WatchVerdict) -> WatchVerdict:
        """Check for a crash once more, and return the crash's verdict or else `found`.

        The errors from a crash can appear in the log before the crash itself has been detected.
        """
        if self._crash:
            return found
        Group().map(self._find_crash, self.new)
        return self._crash_verdict() or found

    def verdict(self, seconds: int, needs_requests: bool = False) -> WatchVerdict | None:
        """Watch for `seconds`, or until the release is clearly worse; None if nothing is wrong.

        With `needs_requests`, the watch ends early once no requests reach the release.
        """
        end = monotonic() + seconds
        journey = gevent.spawn(self._find_journey_error, min(JOURNEY_SECONDS, seconds))
        try:
            while not self.run.lease.lost_on:
                gevent.wait([journey], WATCH_POLL_SECONDS)
                if found := self._look():
                    return found
                if not journey.ready():
                    continue
                error, left = journey.get(), end - monotonic()
                if error and (found := self._journey_verdict(error)):
                    return self._prefer_crash_verdict(found)
                # A failed journey is repeated at once, unless an outage explains it.
                if error and self._has_journey_failed:
                    wait = 0.0
                elif left > 0 and not (needs_requests and self._is_quiet()):
                    wait = min(JOURNEY_SECONDS, left)
                elif self._may_exit(-left) or self._may_hang(-left):
                    wait = JOURNEY_SECONDS
                else:
                    self.has_ended_early = left > 0
                    return self._look(is_last=True) or self._final_verdict()
                journey = gevent.spawn(self._find_journey_error, wait)
        finally:
            journey.kill()
        return WatchVerdict(lost_lock_message(self.run.lease.lost_on))

    def _look(self, is_last: bool = False) -> WatchVerdict | None:
        """Return a fault that a rollback would end. Other harm is kept for the end."""
        judging = gevent.spawn(self._judge_requests, is_last)
        Group().map(self._find_crash, self.new)
        found = judging.get()
        if found := self._crash_verdict() or found:
            return self._prefer_crash_verdict(found)
        return self._harm if self._harm and not self._harm.stays else None

    def _is_quiet(self) -> bool:
        return all(each.time < time() - JOURNEY_SECONDS for each in self.of_new.requests)

    def _may_exit(self, extra_seconds: float) -> bool:
        """Return whether to extend the watch until a JVM has recovered from a lack of memory."""
        looks = (each for each in self.looks.values() if not isinstance(each, NoReply))
        is_short = any(each.is_short_of_memory for each in looks)
        return is_short and extra_seconds <= MOST_EXTRA_SECONDS

    def _may_hang(self, extra_seconds: float) -> bool:
        """Return whether to extend the watch because a busy page may be hanging.

        nginx logs a request only when it ends, so requests that still wait are not in the log.
        """
        # The test of rates must fail twice, which takes two of nginx's read timeouts in a row.
        limit = min(2 * (self.run.settings.read_timeout + JOURNEY_SECONDS), MOST_EXTRA_SECONDS)
        silent = self.of_new.silent_pages(time() - self.began)
        if extra_seconds > limit or not silent:
            return False
        replies = (log.open_requests({each.port for each in self.new}) for log in self.logs)
        waits = [wait for each in replies if not isinstance(each, NoReply) for wait in each.waits]
        is_stuck = sum(each >= STUCK_SECONDS for each in waits) >= STUCK_REQUESTS
        if is_stuck and not self._is_prolonged:
            self._is_prolonged = True
            logger.warning(
                f"Watching longer: requests are waiting, and {silent[0]} has hardly responded "
                "since the cutover."
            )
        return self._is_prolonged

    def _final_verdict(self) -> WatchVerdict | None:
        for subject, reason in self._unseen.items():
            return WatchVerdict(f"{subject} can't be read: {reason}", stays="no fault was found")
        if found := self._excused or self._harm:
            return found
        rate, usual = Rate.of(self.of_new.requests), Rate.of(self.of_new.usual)
        summary = f"In the watch, {rate} failed; before the release, {usual}."
        if rate.requests < MIN_REQUESTS:
            summary = (
                f"Too little traffic to compare errors ({rate.requests} requests): the journey "
                "decides."
            )
            watched = "moved sessions" if self._emptied else "release"
            self.run.record.note_skipped_check("", f"error rates of the {watched}", summary)
        for line in (summary, *failure_lines(self.of_new.requests)):
            (logger.warning if rate.failed else logger.info)(line)
        return None
