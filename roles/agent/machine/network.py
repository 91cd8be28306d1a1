"""Finds out who listens at the host's ports and which requests wait, and sends requests."""

import re
from collections.abc import Iterable, Sequence
from typing import Literal, NamedTuple
from urllib.parse import urljoin

from roles.agent.machine.commands import Commands

# Marks the kit's own requests, whose sessions don't keep a release from using a slot.
TEST_HEADER = "Session-Cluster-Test"
# TEST_HEADER's value for a client that keeps no cookies. If such a request creates a session, the
# kit's Java library doesn't save that session in Redis.
PROBE = "probe"
# The start of a connection with the PROXY protocol, version 1. UNKNOWN means that the client's
# address is the one that connects.
PROXY_PROTOCOL = b"PROXY UNKNOWN\r\n"
# The statuses of a connection that was refused or closed, and of one that stayed silent.
NO_RESPONSE, TIMED_OUT = 0, 1
CURL_TIMED_OUT = 28
CURL = (
    *("curl", "--disable", "--silent", "--globoff", "--path-as-is", "--noproxy", "*"),
    # The request has no secret, and the verification checks the certificate.
    "--insecure",
    # Many sites refuse curl by its name.
    *("--user-agent", "Mozilla/5.0 (compatible; session-cluster)"),
    *("--header", f"{TEST_HEADER}: {PROBE}"),
)
HEADER = re.compile(r"^([\w-]+):[ \t]*([^\r\n]*)", re.MULTILINE)
# Pretends that the visitor uses TLS, so that an app that redirects http to https answers too.
BEHIND_TLS = ("-H", "X-Forwarded-Proto: https")
# Without it, Spring Security would create a session to continue the request after a login.
NO_SESSION = ("-H", "X-Requested-With: XMLHttpRequest")
Side = Literal["server", "client"]


class Response(NamedTuple):
    """The `location` is a whole URL, and may have secrets. Each cookie is `name=value`."""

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


def probe(commands: Commands, url: str, seconds: int, *options: str) -> Response:
    """Send a request without cookies, and follow no redirect. `options` are curl's."""
    printing = ("--output", "/dev/null", "--dump-header", "-", "--write-out", r"\n%{http_code}")
    ended = commands.run(*CURL, *printing, "--max-time", str(seconds), *options, "--url", url)
    head, _, status = ended.output.decode("latin-1").rpartition("\n")
    if not status.isdecimal() or not int(status):
        return Response(TIMED_OUT if ended.code == CURL_TIMED_OUT else NO_RESPONSE)
    headers = [(name.lower(), value.strip()) for name, value in HEADER.findall(head)]
    return Response(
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

    def listens(self, port: int) -> bool:
        return bool(self._commands.output("ss", "-Hltn", f"sport = :{port}"))

    def listeners(self, port: int) -> list[int]:
        """Return the processes that listen at a port."""
        sockets = self._commands.output("ss", "-Hltnp", f"sport = :{port}")
        return [int(process) for process in re.findall(r"pid=(\d+),", sockets)]

    def is_connected(self, port: int) -> bool:
        """Return whether a client has a connection to a port."""
        return bool(self._commands.output("ss", "-Htn", "state", "established", f"sport = :{port}"))

    def ask(self, url: str) -> Response:
        """Send a GET, as a load balancer would."""
        return self._ask_app(url, 2)

    def ask_from_loopback(self, url: str, method: str = "GET") -> Response:
        """Send a request that the supervisor doesn't take for a visitor's."""
        return self._ask_app(url, 4, "-X", method, *_from_loopback(url))

    def page_from_loopback(self, url: str) -> str:
        return self._commands.output(
            *CURL, *BEHIND_TLS, "--max-time", "3", *_from_loopback(url), url
        )

    def _ask_app(self, url: str, seconds: int, *options: str) -> Response:
        """For an app, a time-out counts as no response."""
        response = probe(self._commands, url, seconds, *BEHIND_TLS, *options)
        return Response(NO_RESPONSE) if response.status == TIMED_OUT else response


def _from_loopback(url: str) -> tuple[str, ...]:
    return "--interface", "::1" if url.startswith("http://[") else "127.0.0.1", *NO_SESSION


def waiting_requests(commands: Commands, side: Side, ports: Iterable[int]) -> list[float]:
    """Return for how many seconds each connection to the server's ports has waited."""
    end = "sport" if side == "server" else "dport"
    # On a server, also those whose client has given up.
    states = ("state", "established", "state", "close-wait")
    matches = " or ".join(f"{end} = :{port}" for port in ports)
    sockets = commands.output("ss", "-HOtin", *states, f"( {matches} )")
    waits = []
    for line in sockets.splitlines():
        # ss leaves out what is 0.
        found = {name: int(value) for name, value in re.findall(r" (\w+):(\d+)\b", line)}
        received = found.get("data_segs_in", 0), found.get("lastrcv", 0)
        sent = found.get("data_segs_out", 0), found.get("lastsnd", 0)
        (requests, asked), (responses, answered) = (
            (received, sent) if side == "server" else (sent, received)
        )
        if requests and (not responses or answered > asked):
            waits.append(asked / 1000)
    return waits
