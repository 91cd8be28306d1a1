"""Find the server of each request in the load balancers' access logs."""

from collections.abc import Sequence
from dataclasses import replace

from tenacity import Retrying, retry_if_result, stop_after_delay, wait_fixed

from lab.ledger.entries import Entry
from roles.engine.member import Member
from session_cluster.verify.access_log import log_lines, parse_log
from session_cluster.verify.target import Target

LOG_SECONDS = 5


def with_servers(target: Target, run: str, entries: Sequence[Entry]) -> list[Entry]:
    """Return the entries with the servers from nginx's log; `run` is the prefix of their IDs.

    nginx logs a request shortly after its response, so this may wait a few seconds. If a log can't
    be read, the servers of its requests remain unknown.
    """
    answered = {entry.request for entry in entries if entry.status is not None}
    reading = Retrying(
        retry=retry_if_result(lambda served: not answered <= served.keys()),
        stop=stop_after_delay(LOG_SECONDS),
        wait=wait_fixed(0.2),
        retry_error_callback=lambda last: last.outcome.result() if last.outcome else {},
    )
    served = reading(lambda: _served(target, run))
    return [replace(entry, server=served.get(entry.request, "")) for entry in entries]


def _served(target: Target, run: str) -> dict[str, str]:
    served: dict[str, str] = {}
    for lb in target.cluster.lb:
        for line in parse_log(_lines(target, lb, run), target.cluster):
            served[line.request] = ", ".join(line.servers) or "nginx"
    return served


def _lines(target: Target, lb: Member, run: str) -> list[str]:
    log = target.paths.access_log
    try:
        # The log may have been rotated during the run.
        found = target.host(lb).run(f"grep -ahsF {run} {log}.1 {log}")
    except RuntimeError:
        # The host can't be reached over SSH.
        return []
    return log_lines(found.stdout_bytes)
