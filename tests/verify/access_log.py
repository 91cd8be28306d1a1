"""Finds out from the access log which app servers served the verification's requests."""

from collections.abc import Sequence

from tenacity import RetryError, retry, retry_if_result, stop_after_delay, wait_fixed

from roles.engine.member import Member
from session_cluster.verify.access_log import LogEntry, log_lines, parse_log
from session_cluster.verify.target import Target
from tests.verify.evidence import fail_check

LOG_SECONDS = 5
# Enough to include the verification's requests on a busy site.
NEWEST_LINES = 20_000


def served_by(target: Target, lb: Member, prefix: str, requests: Sequence[str]) -> set[str]:
    """Return the names of the app servers that served the requests.

    Their IDs begin with `prefix`. Waits until the log has the last request, and fails the check
    after LOG_SECONDS. Earlier requests may be missing: the app may redirect to a page that
    `nginx_site` serves itself, which the kit doesn't log.
    """
    entries = _entries(target, lb, prefix, requests[-1])
    return {entry.server for entry in entries if entry.request in requests}


def _entries(target: Target, lb: Member, prefix: str, last: str) -> list[LogEntry]:
    host = target.host(lb)
    log = target.paths.access_log
    command = f"tail -n {NEWEST_LINES} {log} | grep -aF {prefix}"

    @retry(
        retry=retry_if_result(lambda entries: all(each.request != last for each in entries)),
        stop=stop_after_delay(LOG_SECONDS),
        wait=wait_fixed(0.1),
    )
    def read() -> list[LogEntry]:
        return parse_log(log_lines(host.run(command).stdout_bytes), target.cluster)

    try:
        return list(read())
    except RetryError:
        fail_check(
            lb.name,
            "the access log contains the verification's requests",
            expected=f"the request with the ID {last}",
            found=f"no such line after {LOG_SECONDS} s",
            command=f"sudo {command}",
        )
