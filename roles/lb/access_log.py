"""Reads what visitors got from a load balancer's access log."""

from dataclasses import dataclass
from datetime import datetime
from time import time
from urllib.parse import unquote

from roles.engine.facts import facts_in
from roles.engine.member import Member
from roles.engine.steps.run import Hosts

READ_SECONDS = 15
# Earlier kits logged this page instead of a request that no server has answered.
UNKNOWN_PAGE = "GET /_errors/502.html"


@dataclass(frozen=True)
class Requests:
    """Similar requests in one second. Only failed and abandoned ones have their own status."""

    # A Unix time by this machine's clock.
    time: float
    # The slot's address and port; "-" if nginx has answered by itself.
    upstream: str
    status: int
    client: str
    method: str
    # With a * for each ID; `example` is one of the real paths. Both are percent-encoded.
    path: str
    example: str
    count: int
    longest_seconds: float

    @property
    def has_failed(self) -> bool:
        return self.status >= 500

    @property
    def page(self) -> str:
        """The method and the path, as text that is safe to print."""
        text = f"{self.method} {unquote(self.path)}"
        return text if text.isprintable() else f"{self.method} {self.path}"


def parse_log(lines: list[str], now: float) -> tuple[list[Requests], str]:
    """Return the requests and the next position from the output of the query read_log."""
    found = facts_in(lines)
    # In whole seconds, so a small difference is only the delay of the answer.
    skew = now - int(found["now"][0])

    def read(value: str) -> Requests:
        when, upstream, status, client, method, path, example, count, longest = value.split()
        moment = datetime.fromisoformat(when).timestamp() + (skew if abs(skew) > 3 else 0)
        return Requests(
            moment, upstream, int(status), client, method, path, example, int(count), float(longest)
        )

    return list(map(read, found["requests"])), found["position"][0]


class AccessLog:
    """A load balancer's log from a `position`, such as the fact `log_end`."""

    def __init__(self, hosts: Hosts, lb: Member, position: str) -> None:
        self.hosts, self.lb, self.position = hosts, lb, position

    def read(self, back: int = 0, since: int = 0) -> list[Requests] | None:
        """Return the new requests, or those of `back` bytes before; None if the host is down.

        Only requests after `since` count, a Unix time by the host's clock.
        """
        variables = {"position": self.position, "back": str(back), "since": str(since)}
        result = self.hosts.ask(self.lb, "read_log", variables, READ_SECONDS)
        if not result.succeeded or not result.lines:
            return None
        requests, position = parse_log(result.lines, time())
        self.position = self.position if back else position
        return requests
