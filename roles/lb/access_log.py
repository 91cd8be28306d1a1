"""Reads what visitors got from a load balancer's access log."""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from time import time

from roles.agent.access_log.pages import Requests
from roles.agent.facts import facts_in
from roles.agent.queries import open_requests, read_log
from roles.engine.agent import call_of
from roles.engine.facts import all_of, number, read_facts
from roles.engine.member import Member
from roles.engine.steps.run import Hosts
from roles.lb.paths import LbPaths

READ_SECONDS = 15
# About 5,000 requests, which show how pages have answered before a run.
BASELINE_BYTES = 2 * 2**20
# Earlier kits logged this page instead of a request that no server has answered.
UNKNOWN_PAGE = "GET /_errors/502.html"


@dataclass(frozen=True)
class OpenRequests:
    """The output of the query open_requests."""

    # The seconds for which each has waited for a server.
    waits: tuple[float, ...] = all_of(read=float)
    held: int = number(0, "held_requests")
    # For how long nginx has run.
    nginx_seconds: int | None = number()


def parse_log(lines: list[str], now: float) -> tuple[list[Requests], str]:
    """Return the requests and the next position from the output of the query read_log."""
    found = facts_in(lines)
    # In whole seconds, so a small difference is only the delay of the answer.
    skew = now - int(found["now"][0])

    def read(value: str) -> Requests:
        when, upstream, status, client, method, path, example, count, *seconds = value.split()
        longest, wait = map(float, seconds)
        moment = datetime.fromisoformat(when).timestamp() + (skew if abs(skew) > 3 else 0)
        return Requests(
            moment, upstream, int(status), client, method, path, example, int(count), longest, wait
        )

    return list(map(read, found["requests"])), found["position"][0]


class AccessLog:
    """A load balancer's log from a `position`, such as the fact `log_end`."""

    def __init__(self, hosts: Hosts, lb: Member, position: str) -> None:
        self.hosts, self.lb, self.position = hosts, lb, position

    def read(self, back: int = 0, since: int = 0, until: int = 0) -> list[Requests] | None:
        """Return the new requests, or those of `back` bytes before; None if the host is down.

        Only requests after `since` and before `until` count, Unix times by the host's clock.
        """
        part = read_log.Part(self.paths.access_log, self.position, back, since, until)
        result = self.hosts.ask(self.lb, *call_of(read_log.main, part), READ_SECONDS)
        if not result.succeeded or not result.lines:
            return None
        requests, position = parse_log(result.lines, time())
        self.position = self.position if back else position
        return requests

    @property
    def paths(self) -> LbPaths:
        return LbPaths(self.hosts.paths.app_name)

    def open_requests(self, ports: Iterable[int], patience: int = 0) -> OpenRequests:
        """Return the requests that are open now, and still are after so many seconds."""
        asked = open_requests.AppPorts(" ".join(map(str, ports)), patience, self.paths.hold_socket)
        call = call_of(open_requests.main, asked)
        result = self.hosts.ask(self.lb, *call, READ_SECONDS + 2 * patience)
        return read_facts(OpenRequests, facts_in(result.lines))
