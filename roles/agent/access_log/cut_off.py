"""Finds the responses that the app has aborted after their status was sent.

The access log shows such a response with that status. Only nginx's error log tells of the abort.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from datetime import timedelta
from urllib.parse import unquote_to_bytes

from roles.agent.access_log.requests import (
    ABANDONED,
    CUT_OFF,
    QUERY,
    LoggedRequest,
    percent_encoded,
)
from roles.agent.machine.files import Files

# The end of the error log that is read. It holds about 6,000 aborts.
MOST_BYTES = 2 * 2**20
# nginx logs a visitor's own abort at the level `info`, which this pattern leaves out.
ABORT = re.compile(
    rb"^([\d/]+ [\d:]+) \[error\] \S+ \*\d+ (?:upstream |recv\(\) |readv\(\) )[^,\n]*"
    rb" while (?:reading upstream|sending to client), client: ([^,\s]+), server: [^,\n]*,"
    rb' request: "(\S+) (\S+)',
    re.MULTILINE,
)
# Both logs have the host's local time, in whole seconds.
TIME_FORMAT = "%Y/%m/%d %H:%M:%S"


def with_cut_off(
    requests: Iterable[LoggedRequest], files: Files, error_log: str
) -> Iterator[LoggedRequest]:
    """Yield the requests, and give those that the app has aborted the status CUT_OFF."""
    aborts = _aborts(_end_of(files, f"{error_log}.1") + _end_of(files, error_log))
    for each in requests:
        times = aborts.get((each.client, each.method, each.path))
        # An event stream may end in any way, because the browser reconnects.
        may_be_cut_off = each.status < ABANDONED and not each.is_event_stream
        if times and may_be_cut_off and (time := _time_during(each, times)):
            times.remove(time)
            yield each._replace(status=CUT_OFF)
        else:
            yield each


def _end_of(files: Files, path: str) -> bytes:
    size = status.size if (status := files.status(path)) else 0
    return files.read(path, max(0, size - MOST_BYTES), MOST_BYTES) or b""


def _aborts(error_log: bytes) -> dict[tuple[str, ...], list[str]]:
    """Return the times of the aborts, by client, method and path."""
    aborts = defaultdict[tuple[str, ...], list[str]](list)
    for time, client, method, target in ABORT.findall(error_log):
        path = QUERY.split(unquote_to_bytes(target), maxsplit=1)[0]
        aborts[tuple(map(percent_encoded, (client, method, path)))].append(time.decode())
    return aborts


def _time_during(request: LoggedRequest, times: Iterable[str]) -> str | None:
    began = request.time - timedelta(seconds=request.seconds)
    first, last = (each.strftime(TIME_FORMAT) for each in (began, request.time))
    return next((time for time in times if first <= time <= last), None)
