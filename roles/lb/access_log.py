"""Reads visitors' requests and their outcomes from a load balancer's access log.

The data comes from queries, which are small programs that the kit runs on the load balancer.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from time import time

from roles.agent.access_log.pages import RequestGroup
from roles.agent.facts import facts_in
from roles.agent.queries import open_requests, read_log
from roles.engine.agent import call_of
from roles.engine.facts import all_of, number, read_facts
from roles.engine.member import Member
from roles.engine.steps.run import Hosts
from roles.lb.paths import LbPaths

READ_LOG_TIMEOUT = 15
# How many bytes of the log form the baseline, which shows how pages responded before a deploy. This
# size covers about 5,000 requests.
BASELINE_BYTES = 2 * 2**20
# Marks a failed request whose URL is unknown. With the configuration of previous kit versions,
# nginx logged this error page instead of the requested URL whenever no app server responded.
UNKNOWN_PAGE = "GET /_errors/502.html"


@dataclass(frozen=True)
class OpenRequests:
    """The output of the query `open_requests`: requests in progress, which aren't logged yet."""

    # How long each request has waited for an app server, in seconds.
    waits: tuple[float, ...] = all_of(read=float)
    # The number of requests that nginx is delaying during a restart.
    held: int = number(0, "held_requests")
    # nginx's uptime.
    nginx_seconds: int | None = number()


def parse_log(lines: list[str], now: float) -> tuple[list[RequestGroup], str]:
    """Return the requests and the next log position from the output of the query `read_log`.

    Each `requests` line sums up a group of similar requests. The group's timestamp is converted
    from the host's clock to the control machine's clock.
    """
    found = facts_in(lines)
    # A clock skew of up to 3 s is ignored, because it may be a measuring error: the host prints
    # whole seconds, and its output arrives with a delay.
    skew = now - int(found["now"][0])

    def read(value: str) -> RequestGroup:
        when, upstream, status, client, method, path, example, count, *seconds = value.split()
        longest, wait = map(float, seconds)
        moment = datetime.fromisoformat(when).timestamp() + (skew if abs(skew) > 3 else 0)
        return RequestGroup(
            moment, upstream, int(status), client, method, path, example, int(count), longest, wait
        )

    return list(map(read, found["requests"])), found["position"][0]


class AccessLog:
    """Reads a load balancer's log from `position`, which is the file's inode and a byte offset."""

    def __init__(self, hosts: Hosts, lb: Member, position: str) -> None:
        self.hosts, self.lb, self.position = hosts, lb, position

    def read(self, back: int = 0, since: int = 0, until: int = 0) -> list[RequestGroup] | None:
        """Return the requests in a part of the log, or None if the log could not be read.

        The arguments select the part:

        - By default, read everything after `position`, and advance `position`.
        - With `back`, read the last `back` bytes before `position`.
        - With `back` and `until`, read the last `back` bytes that were logged before `until`.

        Requests before `since` or after `until` are omitted. Both arguments are Unix times on the
        host's clock. A call with `back` leaves `position` unchanged.
        """
        part = read_log.Part(self.paths.access_log, self.position, back, since, until)
        result = self.hosts.ask(self.lb, *call_of(read_log.main, part), READ_LOG_TIMEOUT)
        if not result.succeeded or not result.lines:
            return None
        requests, position = parse_log(result.lines, time())
        self.position = self.position if back else position
        return requests

    @property
    def paths(self) -> LbPaths:
        return LbPaths(self.hosts.paths.app_name)

    def open_requests(self, ports: Iterable[int], patience: int = 0) -> OpenRequests:
        """Give the open requests `patience` seconds to finish, and return the unfinished ones."""
        asked = open_requests.AppPorts(" ".join(map(str, ports)), patience, self.paths.hold_socket)
        call = call_of(open_requests.main, asked)
        result = self.hosts.ask(self.lb, *call, READ_LOG_TIMEOUT + 2 * patience)
        return read_facts(OpenRequests, facts_in(result.lines))
