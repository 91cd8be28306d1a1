"""Reads the access logs at the end of a run, and fails the run if the site has had an outage."""

from collections.abc import Sequence

from gevent.pool import Group

from roles.agent.access_log.pages import RequestGroup
from roles.agent.access_log.requests import NOTHING
from roles.engine.member import Member
from roles.engine.replies import NoReply
from roles.lb.access_log import BASELINE_BYTES, AccessLog
from session_cluster.shared.reports.outages import outage_in, was_failing
from session_cluster.shared.run.run import Run


def outage_during(run: Run) -> list[str]:
    """Return the lines that describe an outage, or why the kit can't rule one out."""
    lbs = [lb for lb in run.cluster.lb if (first := run.first_facts.get(lb)) and first.upstream]
    logs = dict(zip(lbs, Group().map(lambda lb: _read(run, lb), lbs), strict=True))
    requests, earlier = list[RequestGroup](), list[RequestGroup]()
    for lb, log in logs.items():
        if isinstance(log, NoReply):
            return [
                f"The access log on {lb.name} can't show whether visitors had errors: {log.reason}."
            ]
        requests, earlier = requests + log[0], earlier + log[1]
    if run.command.rolls_back or was_failing(earlier) or _was_down(run):
        requests = _to_started_jvms(run, requests)
    return outage_in(requests, earlier)


def _read(run: Run, lb: Member) -> tuple[list[RequestGroup], list[RequestGroup]] | NoReply:
    """Return the requests during the run and, if any of them has failed, those before it."""
    first = run.first_facts[lb]
    if isinstance(requests := AccessLog(run, lb, first.log_end).read(), NoReply):
        return requests
    if first.maintenance or run.settings.maintenance:
        requests = [each for each in requests if each.upstream != NOTHING]
    if not any(each.has_failed for each in requests):
        return requests, []
    earlier = AccessLog(run, lb, first.log_end).read(BASELINE_BYTES)
    return earlier if isinstance(earlier, NoReply) else (requests, earlier)


def _was_down(run: Run) -> bool:
    servers = (run.first_facts.get(each) for each in run.cluster.app)
    return not any(facts and facts.slot("active").process for facts in servers)


def _to_started_jvms(run: Run, requests: Sequence[RequestGroup]) -> list[RequestGroup]:
    """A run that repairs the site answers only for the JVMs that it has put into service."""
    return [
        each
        for each in requests
        if any(
            each.upstream == jvm.address and each.began >= jvm.since for jvm in run.record.releases
        )
    ]
