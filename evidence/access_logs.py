"""Read visits from the access logs of a site's load balancers."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from evidence.visit import Event, Visit
from lab.ledger.entries import Entry
from lab.ledger.judgement import Verdict
from roles.engine.errors import RefusedError
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.verify.access_log import LogEntry, parse_log
from session_cluster.verify.target import Target

# Read from the end of each load balancer's log: a day of a small site, minutes of a busy one.
NEWEST_LINES = 20_000
# More would make the chart too large or unreadable.
SHOWN_REQUESTS, SHOWN_VISITORS = 3000, 40
SERVER_ERROR = 500


def read_visits(target: Target) -> list[Visit]:
    """Return the logged requests as one visit, and the newest of them as another for the chart.

    Raises RefusedError if the logs are empty.
    """
    lbs, log = target.cluster.lb, target.paths.access_log
    command = f"tail -n {NEWEST_LINES} {log}"
    lines = [line for lb in lbs for line in target.host(lb).run(command).stdout.splitlines()]
    if not lines:
        raise RefusedError(
            f"{', '.join(lb.name for lb in lbs)}: {log} has no requests yet. Run the verification "
            "first, or wait for visitors."
        )
    visit = visit_of(parse_log(lines, target.cluster), target.cluster)
    return [visit, newest(visit)]


def visit_of(logged: Sequence[LogEntry], cluster: Cluster) -> Visit:
    """Return the logged requests as a visit; each client address counts as one visitor.

    Visitors get numbers, so that their addresses do not appear in the report.
    """
    clients = dict.fromkeys(line.client for line in logged)
    visitors = {client: number for number, client in enumerate(clients)}
    began = min(line.ended.timestamp() - line.seconds for line in logged)
    entries = [
        Entry(
            request=line.request,
            began=line.ended.timestamp() - line.seconds - began,
            ended=line.ended.timestamp() - began,
            visitor=visitors[line.client],
            method="",
            path="",
            status=line.status,
            seconds=line.seconds,
            verdict=Verdict.FAILED if line.status >= SERVER_ERROR else Verdict.RIGHT,
            server=line.server,
        )
        for line in logged
    ]
    return Visit(
        profile=cluster.settings.session_profile,
        event=Event.LOGS,
        seconds=max(entry.ended for entry in entries),
        entries=entries,
        servers=[server.name for server in cluster.app],
    )


def newest(visit: Visit) -> Visit:
    """Return the newest requests of a visit, from the visitors with the most requests."""
    last = sorted(visit.entries, key=lambda entry: entry.ended)[-SHOWN_REQUESTS:]
    most = Counter(entry.visitor for entry in last).most_common(SHOWN_VISITORS)
    shown = {visitor for visitor, _ in most}
    began = last[0].began
    entries = [
        replace(entry, began=entry.began - began, ended=entry.ended - began)
        for entry in last
        if entry.visitor in shown
    ]
    return replace(visit, event=Event.NEWEST, seconds=last[-1].ended - began, entries=entries)
