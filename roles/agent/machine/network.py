"""Finds out who listens at the host's ports, and sends requests to them."""

import re
from typing import NamedTuple

from roles.agent.machine.commands import Commands

# Marks the kit's own requests, whose sessions don't keep a release from using a slot.
TEST_HEADER = "Session-Cluster-Test"
# TEST_HEADER's value for a client that keeps no cookies. If such a request creates a session, the
# kit's Java library doesn't save that session in Redis.
PROBE = "probe"
# Pretends that the visitor uses TLS, so that an app that redirects http to https answers too.
CURL = (
    "curl",
    "--noproxy",
    "*",
    "-sg",
    "-H",
    "X-Forwarded-Proto: https",
    "-H",
    f"{TEST_HEADER}: {PROBE}",
)
# Without it, Spring Security would create a session to continue the request after a login.
NO_SESSION = ("-H", "X-Requested-With: XMLHttpRequest")


class Answer(NamedTuple):
    """An HTTP status, 0 if there was no answer, and the target of a redirect."""

    status: int
    location: str = ""

    @property
    def is_from_app(self) -> bool:
        """Whether there was an answer, and no server error."""
        return 0 < self.status < 500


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

    def ask(self, url: str) -> Answer:
        """Send a GET, as a load balancer would."""
        return self._answer(url, "--max-time", "2")

    def ask_from_loopback(self, url: str, method: str = "GET") -> Answer:
        """Send a request that the supervisor doesn't take for a visitor's."""
        return self._answer(url, "--max-time", "4", "-X", method, *_from_loopback(url))

    def page_from_loopback(self, url: str) -> str:
        return self._commands.output(*CURL, "--max-time", "3", *_from_loopback(url), url)

    def _answer(self, url: str, *options: str) -> Answer:
        printing = ("-o", "/dev/null", "-w", "%{http_code} %{redirect_url}")
        status, _, location = self._commands.output(*CURL, *printing, *options, url).partition(" ")
        return Answer(int(status or 0), location)


def _from_loopback(url: str) -> tuple[str, ...]:
    return "--interface", "::1" if url.startswith("http://[") else "127.0.0.1", *NO_SESSION
