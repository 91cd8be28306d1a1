"""Parses the lines of the access log. nginx escapes quotes, so visitors can't forge a field."""

import re
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime
from typing import NamedTuple

# The log's lines look like JSON, but are parsed with regular expressions. A JSON parser would
# reject some lines, because nginx logs arbitrary bytes and statuses like 009.
TEXT = rb'"([^"\\]*(?:\\.[^"\\]*)*)"'
FIELD = re.compile(
    rb'"(visitor_request_id|test|client|method|uri|status|seconds|header_seconds|content_type'
    rb'|upstream|upstream_seconds|upstream_header_seconds)":(?:%b|(\d+(?:\.\d+)?))' % TEXT
)
TIME = re.compile(rb'\{"time":"(\d{4}-[\d-]{5}T[\d:]{8}[+-][\d:]{5})"')
ESCAPE = re.compile(rb"\\u00([0-9A-Fa-f]{2})|\\(.)")
QUERY = re.compile(rb"[?;]")
ID = re.compile(rb"(?<=/)(\d+|(?=[^/]*\d)[\w.=+-]{16,})(?=/|$)")
UNSAFE = re.compile(rb"[^!-$&-~]")
LONGEST_WORD = 200
HEALTH_CHECK = b"session-cluster-health"
# The statuses that nginx logs for a WebSocket, and for a client that disconnected early.
WEBSOCKET, ABANDONED = 101, 499
# The kit's own status for a response that the app has aborted (see cut_off.py).
CUT_OFF = 599
# The statuses with which an app may redirect to its login page.
REDIRECTS = (302, 303, 307)
SLOW_SECONDS = 0.9
NOTHING = "-"


class LoggedRequest(NamedTuple):
    """A parsed log line. Each string is percent-encoded, or NOTHING if the value is empty."""

    time: datetime
    client: str
    method: str
    # The path without the query string and without path parameters such as ;jsessionid.
    path: str
    # `path` with each ID replaced by *, such as /orders/* for /orders/42.
    group: str
    status: int
    seconds: float
    # How long the visitor waited, excluding the time spent on a stream or a download.
    wait_seconds: float
    # The last upstream that nginx tried, which determined the response.
    upstream: str
    was_retried: bool
    is_event_stream: bool = False


def requests_after(since: float, lines: Iterable[bytes]) -> Iterator[LoggedRequest]:
    """Yield the requests after a Unix time. Skip malformed lines and the kit's own requests."""
    for line in lines:
        try:
            request = _parse(line)
        except ValueError:
            continue
        if request and request.time.timestamp() > since:
            yield request


def time_of(line: bytes) -> float | None:
    """Return the Unix time of a line, in any kit version's format; None if it has no valid one."""
    # After a power cut, a line may begin with null bytes.
    found = TIME.search(line)
    try:
        return datetime.fromisoformat(found[1].decode()).timestamp() if found else None
    except ValueError:
        return None


def _parse(line: bytes) -> LoggedRequest | None:
    time = TIME.match(line)
    fields = {name: text or number for name, text, number in FIELD.findall(line)}
    if not time or fields.get(b"visitor_request_id") == HEALTH_CHECK or fields.get(b"test"):
        return None
    status = int(fields.get(b"status", b""))
    path = QUERY.split(_unescaped(fields.get(b"uri", b"")), maxsplit=1)[0]
    earlier, _, upstream = fields.get(b"upstream", b"").rpartition(b" ")
    # For a WebSocket, nginx logs the lifetime of the connection, which is not a response time.
    seconds = 0 if status == WEBSOCKET else float(fields.get(b"seconds", 0))
    # A buffered download goes on after the app has ended it. A previous kit version's log lacks
    # this field.
    until_header = float(fields.get(b"header_seconds", seconds))
    return LoggedRequest(
        time=datetime.fromisoformat(time[1].decode()),
        client=percent_encoded(_unescaped(fields.get(b"client", b""))),
        method=percent_encoded(_unescaped(fields.get(b"method", b""))),
        path=percent_encoded(path),
        group=percent_encoded(ID.sub(b"*", path)),
        status=status,
        seconds=seconds,
        wait_seconds=min(until_header, max(seconds - _streaming_seconds(fields), 0)),
        upstream=percent_encoded(upstream),
        was_retried=bool(earlier),
        is_event_stream=_is_event_stream(fields),
    )


def _streaming_seconds(fields: Mapping[bytes, bytes]) -> float:
    """Return how long the app spent streaming the response, in nginx's last attempt."""
    try:
        whole = float(fields[b"upstream_seconds"].rpartition(b" ")[2])
        header = float(fields[b"upstream_header_seconds"].rpartition(b" ")[2])
    except (KeyError, ValueError):
        # No upstream has responded, or the line has the log format of a previous kit version.
        return 0
    # For server-sent events, count the wait for the response header as streaming too. An app may
    # send the header only with the first event. That delay would otherwise count as a slow
    # response.
    return whole if _is_event_stream(fields) else whole - header


def _is_event_stream(fields: Mapping[bytes, bytes]) -> bool:
    return fields.get(b"content_type", b"").startswith(b"text/event-stream")


def _unescaped(text: bytes) -> bytes:
    return ESCAPE.sub(lambda found: found[2] or bytes([int(found[1], 16)]), text)


def percent_encoded(text: bytes) -> str:
    encoded = UNSAFE.sub(lambda found: b"%%%02X" % found[0][0], text[:LONGEST_WORD])
    return encoded.decode() or NOTHING
