"""Measures at the end of a run what its visitors got."""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass

from gevent import Timeout, spawn

from roles.agent.access_log.requests import ABANDONED
from roles.engine.member import Member
from roles.lb.access_log import AccessLog, Requests
from session_cluster.cluster.facts import HostFacts
from session_cluster.reports.record import record_of
from session_cluster.run.run import Run

# The run may have failed because a host doesn't respond.
WAIT_SECONDS = 15


@dataclass(frozen=True)
class Measured:
    """The hosts before and after a run, and each load balancer's requests; None is unknown."""

    before: Mapping[Member, HostFacts]
    after: Mapping[Member, HostFacts]
    logs: Mapping[Member, Sequence[Requests] | None]

    @property
    def requests(self) -> list[Requests]:
        return [each for log in self.logs.values() for each in log or ()]


def _facts_now(run: Run) -> dict[Member, HostFacts]:
    members, found = [*run.cluster.app, *run.cluster.redis], {}
    for member in members:
        run.forget(member)
    with suppress(TimeoutError), Timeout(WAIT_SECONDS, TimeoutError):
        for member in members:
            if isinstance(facts := run.facts_or_error(member), HostFacts):
                found[member] = facts
    return found


def measure(run: Run, has_worked: bool) -> Measured:
    """Read the hosts again, unless the run has changed nothing."""
    first = dict(run.first_facts)
    # Without a position, the whole log would count.
    lbs = run.cluster.lb if has_worked else ()
    jobs = {lb: spawn(AccessLog(run, lb, first[lb].log_end).read) for lb in lbs if lb in first}
    last = _facts_now(run) if has_worked else first
    before, after = ({m: each.get(m, HostFacts()) for m in run.members} for each in (first, last))
    return Measured(before, after, {lb: jobs[lb].get() if lb in jobs else None for lb in lbs})


def count_requests(log: Sequence[Requests] | None) -> dict[str, float | None]:
    if log is None:
        return dict.fromkeys(("served", "failed", "abandoned", "longest_wait_seconds"))
    return {
        "served": sum(each.count for each in log if each.status < ABANDONED),
        "failed": sum(each.count for each in log if each.has_failed),
        "abandoned": sum(each.count for each in log if each.status == ABANDONED),
        "longest_wait_seconds": max((each.longest_seconds for each in log), default=0),
    }


def in_memory(facts: HostFacts) -> int | None:
    """Return the sessions of a server's current and previous release; None if unknown."""
    slots = [slot for slot in facts.slots if slot.state == "active" or not slot.is_shared]
    counts = [slot.sessions for slot in slots if slot.store not in ("", "clustered")]
    return None if None in counts or facts == HostFacts() else sum(filter(None, counts))


def in_redis(hosts: Iterable[HostFacts]) -> int | None:
    return max((n for each in hosts if (n := each.sessions_in_redis) is not None), default=None)


def _sum(counts: Sequence[int | None]) -> str:
    known = sum(filter(None, counts))
    if None not in counts:
        return str(known)
    return f"at least {known}" if known else "an unknown number"


def _sessions(run: Run, hosts: Mapping[Member, HostFacts]) -> str:
    servers = [hosts[each] for each in run.cluster.app]
    uses_redis = any(slot.store == "clustered" for each in servers for slot in each.slots)
    # The kit can't count those of an app that was started by hand.
    old = [None for each in servers if each.old_apps]
    return _sum([*old, *map(in_memory, servers), in_redis(hosts.values()) if uses_redis else 0])


def sentence(run: Run, measured: Measured) -> str:
    """Return the numbers that a run ends with."""
    found = count_requests(measured.requests)
    unread = [lb.name for lb, log in measured.logs.items() if log is None]
    return (
        f"Requests: {found['served']} served, {found['failed']} failed, longest wait "
        f"{found['longest_wait_seconds']:.1f} s{''.join(f', unknown on {lb}' for lb in unread)}. "
        f"Sessions: {_sessions(run, measured.after)} kept ({_sessions(run, measured.before)} "
        f"before), {_sum(record_of(run).lost_sessions)} lost."
    )
