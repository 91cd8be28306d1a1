"""Measures how a run affected requests and sessions.

At the end of the run, this module reads the access logs. It also counts the sessions in Redis and
in each slot.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from time import time
from typing import Any, TypeVar

from gevent import Greenlet, GreenletExit, spawn

from roles.agent.queries.observe_redis import RedisReading
from roles.agent.slots.facts import SlotFacts
from roles.app.revisions import ORIGINAL
from roles.engine.errors import UnreadableError
from roles.engine.member import Member
from roles.engine.replies import NoReply
from roles.engine.steps.joining import join_within
from roles.engine.steps.run import Outcome
from roles.lb.access_log import BASELINE_BYTES, AccessLog
from roles.profile import Profile
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.redis_sessions import count_redis_sessions
from session_cluster.shared.reports.evidence import (
    Loss,
    Readings,
    crashed_jvms,
    losses_on_hosts,
    readable,
)
from session_cluster.shared.reports.requests import (
    ClassifiedRequests,
    classify_requests,
    counts_of,
    needs_earlier_requests,
)
from session_cluster.shared.run.record import ReturningResults, Unknown
from session_cluster.shared.run.run import Run

# The timeout for reading the hosts at the end of the run. The timeout is needed because the run may
# have failed on a host that no longer responds. After a signal, the process must end in seconds.
WAIT_SECONDS, INTERRUPTED_WAIT_SECONDS = 45, 6
# How long to wait at the end of the run for unfinished requests, such as requests that nginx
# delayed during a restart. A request appears in the access log only after it has finished.
OPEN_SECONDS = 5
NEW_SITE = "The site is new, so there are no requests or sessions to compare."
Result = TypeVar("Result")


@dataclass(frozen=True)
class Measured:
    """The hosts' facts before and after a run, and each load balancer's requests during the run.

    An entry in `logs` is None if that load balancer's requests are unknown.
    """

    before: Readings
    after: Readings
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


def _read_log(
    run: Run, lb: Member, began: float, patience: int
) -> tuple[ClassifiedRequests, list[str]] | None:
    """Return a load balancer's requests during the run, and descriptions of gaps in its log."""
    # `first.log_end` is the position where the access log ended when the run began. Without that
    # position, the kit can't find the run's requests in the log, and reports them as unknown.
    if not (first := run.first_facts.get(lb)):
        return None
    run.restore_connection(lb)
    settings, log = run.settings, AccessLog(run, lb, first.log_end)
    unfinished = log.open_requests((settings.app_port, settings.second_port), patience)
    if isinstance(unfinished, NoReply) or isinstance(requests := log.read(), NoReply):
        return None
    log.position = first.log_end
    earlier = log.read(BASELINE_BYTES) if needs_earlier_requests(requests) else []
    if isinstance(earlier, NoReply):
        return None
    gaps = []
    if count := len(unfinished.waits) + unfinished.held:
        gaps.append(f"for {count} still open on {lb.name}")
    if first.upstream and unfinished.nginx_seconds < int(time() - began) - 1:
        gaps.append(f"while nginx was down on {lb.name}")
    if lb.name in run.record.full_disks:
        gaps.append(f"while the disk of {lb.name} was full")
    refusing = run.record.refusing
    return classify_requests(requests, earlier, began, settings.removed_pages, refusing), gaps


def _unread(member: Member) -> UnreadableError:
    return UnreadableError(f"{member.name} could not be read.")


def _first_readings(run: Run) -> Readings:
    return {member: run.first_facts.get(member) or _unread(member) for member in run.members}


def losses_so_far(run: Run) -> list[Loss]:
    """Read the hosts again, and return the losses since the run began that aren't excused."""
    before = _first_readings(run)
    for member in run.members:
        run.forget(member)
    after = {member: run.facts_or_error(member) for member in run.members}
    if _is_new_site(before):
        return []
    measured, record = Measured(before, after, {}), run.record
    losses = _losses(run, measured, record.excused_slots)
    return losses if record.may_leave_redis else losses + _losses_by_leaving_redis(run, measured)


def expired_requests(run: Run) -> int:
    """Count the requests that have failed because a start outlasted nginx's patience.

    Only a migration lets such a start succeed.
    """
    record, limit = run.record, run.settings.readiness_timeout
    if not any(each.check == "readiness" and each.seconds > limit for each in record.checks):
        return 0
    logs = (_read_log(run, lb, record.phases[0].began, OPEN_SECONDS) for lb in run.cluster.lb)
    failed = (each for log, _ in filter(None, logs) for each in log.failed)
    return sum(each.count for each in failed if each.longest_wait_seconds >= limit)


def _is_new_site(before: Readings) -> bool:
    return all(
        isinstance(each, HostFacts) and not (each.upstream or each.release or each.has_old_app)
        for each in before.values()
    )


def measure(run: Run, outcome: Outcome, began: float) -> Measured:
    """Read the final facts, the state of Redis and the access logs.

    If the run neither changed anything nor failed, nothing is read, and the initial facts also
    serve as the final facts.
    """
    before = _first_readings(run)
    if not outcome.changed_or_failed:
        return Measured(before, before, {})
    patience = 0 if outcome.is_interrupted else OPEN_SECONDS
    reading_logs = {lb: spawn(_read_log, run, lb, began, patience) for lb in run.cluster.lb}
    for member in () if run.record.has_final_facts else run.members:
        run.forget(member)
    reading_facts = {member: spawn(run.facts_or_error, member) for member in run.members}
    history = run.redis_history
    reading_redis = spawn(history.read)
    readers: list[Greenlet[..., Any]] = [*reading_logs.values(), *reading_facts.values()]
    seconds = INTERRUPTED_WAIT_SECONDS if outcome.is_interrupted else WAIT_SECONDS
    join_within([*readers, reading_redis], seconds)
    for redis in () if reading_redis.successful() else history.observed:
        redis.note(RedisReading())
    after = {member: _result(job) or _unread(member) for member, job in reading_facts.items()}
    logs, gaps = dict[Member, ClassifiedRequests | None](), list[str]()
    for lb, job in reading_logs.items():
        logs[lb], own_gaps = _result(job) or (None, [f"on {lb.name}"])
        gaps += own_gaps
    return Measured(before, after, logs, gaps)


def _result(job: "Greenlet[..., Result]") -> Result | None:
    """Return a greenlet's result; None if it has not finished in time."""
    return job.value if job.successful() and not isinstance(job.value, GreenletExit) else None


def in_memory(facts: HostFacts | UnreadableError) -> int | None:
    """Count the in-memory sessions of a server's current and previous release; None if unknown."""
    if isinstance(facts, UnreadableError):
        return None
    # While sessions move to a new JVM, both slots can serve every session (`is_shared`). Count only
    # the active slot then, so that no session counts twice.
    slots = [slot for slot in facts.slots if slot.state == "active" or not slot.is_shared]
    counts = [slot.sessions for slot in slots if slot.profile and not slot.profile.in_redis]
    return None if None in counts else sum(filter(None, counts))


def in_redis(run: Run, readings: Readings) -> int | None:
    def facts(member: Member) -> HostFacts:
        if isinstance(found := readings[member], UnreadableError):
            raise found
        return found

    try:
        return count_redis_sessions(run.cluster, facts)
    except UnreadableError:
        return None


def _format_total(counts: Sequence[int | None]) -> str:
    known = sum(filter(None, counts))
    if None not in counts:
        return str(known)
    return f"at least {known}" if known else "an unknown number"


def _served_by(slot: SlotFacts) -> int | None:
    return None if slot.stores_outside else slot.sessions


def _on_old_release(run: Run, measured: Measured) -> list[int | None]:
    """Count the sessions still on the old release. None in the result is an unknown count.

    A draining slot counts as the old release in either of these cases:
    - The slot's JVM was the active JVM when the run began.
    - The draining and the active slot have different revisions.
    """
    servers = readable(run.cluster.app, measured.before, measured.after)
    counts: list[int | None] = [None for each in run.cluster.app if each not in servers]
    drains_redis = False
    for before, facts in servers.values():
        earlier = before.slot("active")
        slot, active = facts.slot("draining"), facts.slot("active")
        is_replaced = bool(slot.process) and slot.process == earlier.process
        is_old = is_replaced or slot.revision != active.revision
        # The facts have no session count for an app that was started without the kit.
        if facts.has_old_app:
            counts.append(None)
        elif is_old and slot.profile.saves_sessions:
            counts.append(slot.staying if slot.is_shared else _served_by(slot))
        elif is_old and slot.profile.in_redis and not active.profile.in_redis:
            drains_redis = True
    # All servers share the sessions in Redis, so add their count only once.
    return [*counts, in_redis(run, measured.after)] if drains_redis else counts


def _left_in_redis(run: Run, measured: Measured) -> Loss:
    """Count the sessions left in Redis after the run stopped the last slot that served them."""
    readings = dict(measured.before)
    for member, (before, after) in readable(run.members, measured.before, measured.after).items():
        # A Redis host counts only the sessions under the key prefix named in its ACL file. If the
        # run changed Redis's configuration files, that prefix may be new. The final count would
        # then miss the old sessions, so use the count from before the run.
        if after.sessions_in_redis is not None and after.redis_files == before.redis_files:
            readings[member] = replace(before, sessions_in_redis=after.sessions_in_redis)
    count = in_redis(run, readings)
    return Unknown("the kit can't count the sessions left in Redis") if count is None else count


def _losses(run: Run, measured: Measured, excused: Collection[str] = ()) -> list[Loss]:
    cluster, observed = run.cluster, run.redis_history.observed
    before, after = measured.before, measured.after
    on_hosts = losses_on_hosts(cluster.app, cluster.lb, before, after, observed, excused)
    return [*on_hosts, *run.record.other_losses]


def _losses_by_leaving_redis(run: Run, measured: Measured) -> list[Loss]:
    if run.record.has_left_redis:
        return [_left_in_redis(run, measured)]
    if run.record.has_begun_to_leave_redis:
        return [Unknown("the run had begun to give up the sessions in Redis")]
    return []


def _sessions(run: Run, measured: Measured) -> str:
    before, after = (
        [facts for server in run.cluster.app if isinstance(facts := each[server], HostFacts)]
        for each in (measured.before, measured.after)
    )
    profiles = {slot.profile for each in (*before, *after) for slot in each.slots if slot.profile}
    counts = []
    if any(slot.profile.in_redis for each in after or before for slot in each.slots):
        counts.append(f"{_format_total([in_redis(run, measured.after)])} in Redis")
    if profiles != {Profile.CLUSTERED} or any(each.has_old_app for each in after):
        record = run.record
        moved = None if record.has_uncounted_moves else sum(record.moved_sessions.values())
        counts.append(f"{_format_total([moved])} moved")
        counts.append(f"{_format_total(_on_old_release(run, measured))} still on the old release")
    losses = _losses(run, measured) + _losses_by_leaving_redis(run, measured)
    ended = _format_total([each if isinstance(each, int) else None for each in losses])
    reasons = dict.fromkeys(each.reason for each in losses if isinstance(each, Unknown))
    why = f" The loss is unknown, because {' and '.join(reasons)}." if reasons else ""
    return f"{', '.join([*counts, f'{ended} ended'])}.{why}"


def _requests(measured: Measured, gaps: Iterable[str]) -> str:
    if measured.logs and not any(measured.logs.values()):
        return f"unknown {' and '.join(measured.gaps)}"
    visited = measured.visited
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
    record = run.record
    before = [each for each in measured.before.values() if isinstance(each, HostFacts)]
    if _is_new_site(measured.before):
        return NEW_SITE
    servers, gaps = readable(run.cluster.app, measured.before, measured.after), list(measured.gaps)
    is_unseen = len(servers) < len(run.cluster.app)
    if is_unseen or record.has_crashed or any(crashed_jvms(*each) for each in servers.values()):
        gaps.append("for responses that a crash cut off")
    is_adopting = any(each.has_old_app and each.adoption != "done" for each in before)
    if is_adopting or run.settings.release == ORIGINAL:
        gaps.append("for the old site")
    # The `drill` command causes outages on purpose, and prints how many of its test requests
    # failed. The summary excludes the test requests, so it may still show "0 failed". Add a
    # sentence that explains the difference.
    drill_note = " That leaves out the drill's own visitors." if record.exercises else ""
    return (
        f"Requests: {_requests(measured, gaps)}. "
        f"Sessions: {_sessions(run, measured)}{drill_note}"
        f"{''.join(f' {each}' for each in returning_sentences(record.returning))}"
    )
