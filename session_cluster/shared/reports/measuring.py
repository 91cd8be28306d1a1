"""Measures how a run affected requests and sessions.

At the end of the run, this module reads the access logs. It also counts the sessions in Redis and
in each slot.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from time import time

from gevent import Timeout
from gevent.pool import Group

from roles.app.facts import SlotFacts
from roles.app.revisions import ORIGINAL
from roles.engine.member import Member
from roles.lb.access_log import BASELINE_BYTES, AccessLog
from roles.profile import Profile
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.redis_sessions import count_redis_sessions
from session_cluster.shared.reports.record import ReturningResults, record_of
from session_cluster.shared.reports.requests import (
    ClassifiedRequests,
    classify_requests,
    counts_of,
    needs_earlier_requests,
)
from session_cluster.shared.run.run import Run

# The timeout for reading the hosts' facts at the end of the run. The timeout is needed because the
# run may have failed on a host that no longer responds.
WAIT_SECONDS = 15
# How long to wait at the end of the run for unfinished requests, such as requests that nginx
# delayed during a restart. A request appears in the access log only after it has finished.
OPEN_SECONDS = 5
NEW_SITE = "The site is new, so there are no requests or sessions to compare."


@dataclass(frozen=True)
class Measured:
    """The hosts' facts before and after a run, and each load balancer's requests during the run.

    An entry in `logs` is None if that load balancer's requests are unknown.
    """

    before: Mapping[Member, HostFacts]
    after: Mapping[Member, HostFacts]
    logs: Mapping[Member, ClassifiedRequests | None]
    # A phrase for each gap in the logs, such as "while nginx was down on lb1". The summary prints
    # each phrase after the word "unknown".
    gaps: Sequence[str] = ()

    @property
    def visited(self) -> ClassifiedRequests:
        logs = list(filter(None, self.logs.values()))
        return ClassifiedRequests(
            [each for log in logs for each in log.served],
            [each for log in logs for each in log.failed],
            sum(log.abandoned for log in logs),
            max((log.longest_wait_seconds for log in logs), default=0),
        )


def _facts_now(run: Run) -> dict[Member, HostFacts]:
    members, found = [*run.cluster.app, *run.cluster.redis], {}
    for member in members:
        run.forget(member)
    with suppress(TimeoutError), Timeout(WAIT_SECONDS, TimeoutError):
        for member in members:
            if isinstance(facts := run.facts_or_error(member), HostFacts):
                found[member] = facts
    return found


def _read_log(run: Run, lb: Member, began: float) -> tuple[ClassifiedRequests | None, list[str]]:
    """Return a load balancer's requests during the run, and descriptions of gaps in its log."""
    # `first.log_end` is the position where the access log ended when the run began. Without that
    # position, the kit can't find the run's requests in the log, and reports them as unknown.
    if not (first := run.first_facts.get(lb)):
        return None, [f"on {lb.name}"]
    settings, log = run.settings, AccessLog(run, lb, first.log_end)
    unfinished = log.open_requests((settings.app_port, settings.second_port), OPEN_SECONDS)
    if unfinished.nginx_seconds is None or (requests := log.read()) is None:
        return None, [f"on {lb.name}"]
    log.position = first.log_end
    earlier = (needs_earlier_requests(requests) and log.read(BASELINE_BYTES)) or []
    gaps = []
    if count := len(unfinished.waits) + unfinished.held:
        gaps.append(f"for {count} still open on {lb.name}")
    if first.upstream and unfinished.nginx_seconds < int(time() - began) - 1:
        gaps.append(f"while nginx was down on {lb.name}")
    refusing = record_of(run).refusing
    return classify_requests(requests, earlier, began, settings.removed_pages, refusing), gaps


def measure(run: Run, changed_or_failed: bool, began: float) -> Measured:
    """Read the final facts and the access logs.

    If the run neither changed anything nor failed, nothing is read, and the initial facts also
    serve as the final facts.
    """
    first = dict(run.first_facts)
    last = _facts_now(run) if changed_or_failed else first
    before, after = ({m: each.get(m, HostFacts()) for m in run.members} for each in (first, last))
    lbs = run.cluster.lb if changed_or_failed else ()
    logs_and_gaps = Group().map(lambda lb: _read_log(run, lb, began), lbs)
    logs = {lb: visited for lb, (visited, _) in zip(lbs, logs_and_gaps, strict=True)}
    return Measured(before, after, logs, [gap for _, gaps in logs_and_gaps for gap in gaps])


def _crashed_slots(run: Run, measured: Measured) -> Iterator[SlotFacts]:
    """Yield the initial facts of each slot whose JVM crashed during the run."""
    slots = ((each, slot) for each in run.cluster.app for slot in measured.before[each].slots)
    for server, old in slots:
        if old.state == "empty":
            continue
        after = measured.after[server]
        is_gone = after != HostFacts() and old.process not in (
            0,
            *(each.process for each in after.slots),
        )
        # A JVM can also disappear without a crash:
        # 1. The run finishes its changes and releases the deploy lock.
        # 2. The host stops the old JVM, which has no sessions left to drain.
        # 3. The run reads the final facts, and finds the slot empty.
        has_drained = any(
            each.name == old.name and each.state == "empty" and not each.lost
            for each in after.slots
        )
        if is_gone and not has_drained and (server.name, old.name) not in record_of(run).changed:
            yield old


def in_memory(facts: HostFacts) -> int | None:
    """Count the in-memory sessions of a server's current and previous release; None if unknown."""
    # While sessions move to a new JVM, both slots can serve every session (`is_shared`). Count only
    # the active slot then, so that no session counts twice.
    slots = [slot for slot in facts.slots if slot.state == "active" or not slot.is_shared]
    counts = [slot.sessions for slot in slots if slot.profile and not slot.profile.in_redis]
    return None if None in counts or facts == HostFacts() else sum(filter(None, counts))


def in_redis(run: Run, all_facts: Mapping[Member, HostFacts]) -> int | None:
    return count_redis_sessions(run.cluster, lambda member: all_facts[member])


def _format_total(counts: Sequence[int | None]) -> str:
    known = sum(filter(None, counts))
    if None not in counts:
        return str(known)
    return f"at least {known}" if known else "an unknown number"


def _on_old_release(run: Run, measured: Measured) -> list[int | None]:
    """Count the sessions still on the old release. None in the result is an unknown count.

    A draining slot counts as the old release in either of these cases:
    - The slot's JVM was the active JVM when the run began.
    - The draining and the active slot have different revisions.
    """
    counts, drains_redis = list[int | None](), False
    for server in run.cluster.app:
        facts, earlier = measured.after[server], measured.before[server].slot("active")
        slot, active = facts.slot("draining"), facts.slot("active")
        is_replaced = bool(slot.process) and slot.process == earlier.process
        is_old = is_replaced or slot.revision != active.revision
        # Empty facts mean that the host couldn't be read. `old_apps` are running apps that were
        # started without the kit. The facts have no session count for such apps.
        if facts == HostFacts() or facts.has_old_app:
            counts.append(None)
        elif is_old and slot.profile.saves_sessions:
            counts.append(slot.staying if slot.is_shared else slot.sessions)
        elif is_old and slot.profile.in_redis and not active.profile.in_redis:
            drains_redis = True
    # All servers share the sessions in Redis, so add their count only once.
    return [*counts, in_redis(run, measured.after)] if drains_redis else counts


def _left_in_redis(run: Run, measured: Measured) -> int | None:
    """Count the sessions left in Redis after the run stopped the last slot that served them."""

    def with_latest_count(member: Member) -> HostFacts:
        before, after = measured.before[member], measured.after[member]
        # A Redis host counts only the sessions under the key prefix named in its ACL file. If the
        # run changed Redis's configuration files, that prefix may be new. The final count would
        # then miss the old sessions, so use the count from before the run.
        if after.sessions_in_redis is None or after.redis_files != before.redis_files:
            return before
        return replace(before, sessions_in_redis=after.sessions_in_redis)

    return count_redis_sessions(run.cluster, with_latest_count)


def _sessions(run: Run, measured: Measured, ended: Sequence[int | None]) -> str:
    before = [measured.before[each] for each in run.cluster.app]
    after = [measured.after[each] for each in run.cluster.app]
    profiles = {slot.profile for each in (*before, *after) for slot in each.slots if slot.profile}
    counts = []
    if any(slot.profile.in_redis for each in after for slot in each.slots):
        counts.append(f"{_format_total([in_redis(run, measured.after)])} in Redis")
    if profiles != {Profile.CLUSTERED} or any(each.has_old_app for each in after):
        record = record_of(run)
        moved = None if record.has_uncounted_moves else sum(record.moved_sessions.values())
        counts.append(f"{_format_total([moved])} moved")
        counts.append(f"{_format_total(_on_old_release(run, measured))} still on the old release")
    if record_of(run).has_left_redis:
        ended = [*ended, _left_in_redis(run, measured)]
    elif record_of(run).has_begun_to_leave_redis:
        ended = [*ended, None]
    return ", ".join([*counts, f"{_format_total(ended)} ended"])


def _requests(visited: ClassifiedRequests, gaps: Iterable[str]) -> str:
    found = counts_of(visited)
    kinds = (f"{found[k]} {k.replace('_', ' ')}" for k in ("given_up", "refused") if found[k])
    details = f" ({named})" if (named := ", ".join(kinds)) else ""
    return (
        f"{found['served']} served, {found['failed']} failed{details}, longest wait "
        f"{visited.longest_wait_seconds:.1f} s{''.join(f', unknown {gap}' for gap in gaps)}"
    )


def returning_sentences(results: ReturningResults) -> Iterator[str]:
    """Yield sentences that report whether the test visitors' sessions survived the run."""
    if results.lost:
        yield "A returning visitor lost its session."
    elif len(results.survived) > 1:
        yield f"{len(results.survived)} returning visitors kept their sessions."
    elif results.survived:
        yield "A returning visitor kept its session."
    elif results.has_passed_cutover:
        yield "A returning visitor kept its session through the cutover."
    for reason in dict.fromkeys(results.gaps.values()):
        extent = "fully " if results.survived or results.lost or results.has_passed_cutover else ""
        yield f"Sessions were not {extent}checked: {reason}."


def sentence(run: Run, measured: Measured) -> str:
    """Return the summary of requests and sessions that is printed at the end of a run."""
    record, before = record_of(run), measured.before.values()
    if not any(e.upstream or e.release or e.has_old_app or e == HostFacts() for e in before):
        return NEW_SITE
    crashed, gaps = list(_crashed_slots(run, measured)), list(measured.gaps)
    if crashed or record.has_crashed:
        gaps.append("for responses that a crash cut off")
    is_adopting = any(each.has_old_app and each.adoption != "done" for each in before)
    if is_adopting or run.settings.release == ORIGINAL:
        gaps.append("for the old site")
    uncounted = [None for slot in crashed if slot.profile.saves_sessions and not slot.is_shared]
    # Whatever has ended a test visitor's session may have ended those of real visitors too.
    if record.returning.lost:
        uncounted.append(None)
    # The `drill` command causes outages on purpose, and prints how many of its test requests
    # failed. The summary excludes the test requests, so it may still show "0 failed". Add a
    # sentence that explains the difference.
    drill_note = " That leaves out the drill's own visitors." if record.exercises else ""
    return (
        f"Requests: {_requests(measured.visited, gaps)}. "
        f"Sessions: {_sessions(run, measured, [*record.lost_sessions, *uncounted])}.{drill_note}"
        f"{''.join(f' {each}' for each in returning_sentences(record.returning))}"
    )
