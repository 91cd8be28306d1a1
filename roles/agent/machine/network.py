"""Inspects TCP sockets with `ss`, opens connections, and sends HTTP requests with curl."""

import re
from collections.abc import Iterable, Sequence
from typing import Literal, NamedTuple
from urllib.parse import urljoin

from roles.agent.machine.commands import Commands
from roles.agent.machine.connections import Connection, Endpoint

# The HTTP header that marks the kit's requests. Sessions created by marked requests count as test
# sessions. A deploy must preserve visitors' sessions, but may discard test sessions.
TEST_HEADER = "Session-Cluster-Test"
# TEST_HEADER's value for a client that keeps no cookies. The client can never reuse a session, so
# the kit's Java library doesn't save the client's sessions in Redis.
PROBE = "probe"
# The header of the PROXY protocol, version 1. With UNKNOWN, nginx uses the connection's own source
# address as the client address.
PROXY_PROTOCOL = b"PROXY UNKNOWN\r\n"
# Values used in place of an HTTP status. NO_RESPONSE means a refused or closed connection.
NO_RESPONSE, TIMED_OUT = 0, 1
CURL_TIMED_OUT = 28
# How long an app gets to answer a probe that is repeated, or that only reports.
QUICK_SECONDS = 2
CURL = (
    *("curl", "--disable", "--silent", "--globoff", "--path-as-is", "--noproxy", "*"),
    # Skipping certificate validation is safe, because these requests carry no secret. The kit's
    # `verify` command validates the certificate separately.
    "--insecure",
    # Many sites block curl's default User-Agent.
    *("--user-agent", "Mozilla/5.0 (compatible; session-cluster)"),
    *("--header", f"{TEST_HEADER}: {PROBE}"),
)
HEADER = re.compile(r"^([\w-]+):[ \t]*([^\r\n]*)", re.MULTILINE)
# Pretends that the client uses TLS, so that the app doesn't just redirect to https.
BEHIND_TLS = ("-H", "X-Forwarded-Proto: https")
# Marks the request as an XMLHttpRequest, so that a protected page creates no session. Spring
# Security would otherwise save the request in a new session, to resume it after the login.
NO_SESSION = ("-H", "X-Requested-With: XMLHttpRequest")
Side = Literal["server", "client"]
# How `ss -o` shows TCP keepalive, which nginx enables only for WebSockets and event streams.
STREAM_MARK = "timer:(keepalive"


class ProbeResponse(NamedTuple):
    """The status and selected headers of an HTTP response.

    `location` is the absolute URL of a redirect, and may contain secrets. `cookies` lists the
    cookies that the response sets, each as "name=value".
    """

    status: int
    location: str = ""
    content_type: str = ""
    cookies: Sequence[str] = ()

    @property
    def shown_status(self) -> str:
        names = {NO_RESPONSE: "no response", TIMED_OUT: "no response in time"}
        return names.get(self.status, str(self.status))

    @property
    def is_from_app(self) -> bool:
        """Whether there was a response, and no server error."""
        return TIMED_OUT < self.status < 500


def probe(commands: Commands, url: str, seconds: int, *options: str) -> ProbeResponse:
    """Send a request without cookies, and follow no redirect. `options` are passed to curl."""
    printing = ("--output", "/dev/null", "--dump-header", "-", "--write-out", r"\n%{http_code}")
    ended = commands.run(*CURL, *printing, "--max-time", str(seconds), *options, "--url", url)
    head, _, status = ended.output.decode("latin-1").rpartition("\n")
    if not status.isdecimal() or not int(status):
        return ProbeResponse(TIMED_OUT if ended.code == CURL_TIMED_OUT else NO_RESPONSE)
    headers = [(name.lower(), value.strip()) for name, value in HEADER.findall(head)]
    return ProbeResponse(
        int(status),
        _absolute(dict(headers).get("location", ""), url),
        dict(headers).get("content-type", ""),
        [value.partition(";")[0] for name, value in headers if name == "set-cookie"],
    )


def _absolute(location: str, url: str) -> str:
    try:
        return urljoin(url, location) if location else ""
    except ValueError:
        return location


class Network:
    """The host's TCP ports."""

    def __init__(self, commands: Commands) -> None:
        self._commands = commands

    def connect(self, endpoint: Endpoint, seconds: float) -> Connection:
        return Connection(endpoint, seconds)

    def listens(self, port: int) -> bool:
        return bool(self._commands.output("ss", "-Hltn", f"sport = :{port}"))

    def listeners(self, port: int) -> list[int]:
        """Return the processes that listen at a port."""
        sockets = self._commands.output("ss", "-Hltnp", f"sport = :{port}")
        return [int(process) for process in re.findall(r"pid=(\d+),", sockets)]

    def is_connected(self, port: int) -> bool:
        """Return whether a client has a connection to a port."""
        return bool(self._commands.output("ss", "-Htn", "state", "established", f"sport = :{port}"))

    def ask(self, url: str, seconds: int = QUICK_SECONDS) -> ProbeResponse:
        """Send a GET, as a load balancer would."""
        return self._ask_app(url, seconds)

    def ask_from_loopback(self, url: str, method: str = "GET") -> ProbeResponse:
        """Send a request from the loopback address, so that it doesn't count as visitor activity.

        The kit ignores connections from that address when it measures how long a JVM has been idle.
        """
        return self._ask_app(url, 4, "-X", method, *_from_loopback(url))

    def page_from_loopback(self, url: str) -> str:
        return self._commands.output(
            *CURL, *BEHIND_TLS, "--max-time", "3", *_from_loopback(url), url
        )

    def _ask_app(self, url: str, seconds: int, *options: str) -> ProbeResponse:
        """Send a request directly to the app, and report a timeout as NO_RESPONSE."""
        response = probe(self._commands, url, seconds, *BEHIND_TLS, *options)
        return ProbeResponse(NO_RESPONSE) if response.status == TIMED_OUT else response


def _from_loopback(url: str) -> tuple[str, ...]:
    return "--interface", "::1" if url.startswith("http://[") else "127.0.0.1", *NO_SESSION


def waiting_requests(commands: Commands, side: Side, ports: Iterable[int]) -> list[float]:
    """Return how many seconds each pending request to the given ports has waited for a response.

    `side` is "server" on the host that listens on the ports, and "client" on a host that connects
    to them. A request counts as pending if the client was the last to send data on its connection.
    """
    end = "sport" if side == "server" else "dport"
    # Include the state close-wait, so that a server also counts requests whose client has
    # disconnected.
    states = ("state", "established", "state", "close-wait")
    matches = " or ".join(f"{end} = :{port}" for port in ports)
    sockets = commands.output("ss", "-HOtino", *states, f"( {matches} )")
    waits = []
    for line in sockets.splitlines():
        if side == "client" and STREAM_MARK in line:
            continue
        # data_segs_in and data_segs_out count the TCP segments with data. lastrcv and lastsnd are
        # the milliseconds since data was last received or sent. ss omits values that are 0.
        found = {name: int(value) for name, value in re.findall(r" (\w+):(\d+)\b", line)}
        received = found.get("data_segs_in", 0), found.get("lastrcv", 0)
        sent = found.get("data_segs_out", 0), found.get("lastsnd", 0)
        (requests, request_age_ms), (responses, response_age_ms) = (
            (received, sent) if side == "server" else (sent, received)
        )
        if requests and (not responses or response_age_ms > request_age_ms):
            waits.append(request_age_ms / 1000)
    return waits
