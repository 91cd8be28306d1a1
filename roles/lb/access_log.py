"""Reads visitors' requests and their outcomes from a load balancer's access log.

The data comes from queries, which are small programs that the kit runs on the load balancer.
"""

from collections.abc import Iterable
from posixpath import dirname
from time import time

from roles.agent.access_log.pages import RequestGroup
from roles.agent.queries import open_requests, read_log
from roles.agent.queries.open_requests import OpenRequests
from roles.engine.agent import call_of
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.engine.scripts import full_disk_message
from roles.engine.steps.run import Hosts
from roles.lb.paths import LbPaths

READ_LOG_TIMEOUT = 15
# How many bytes of the log form the baseline, which shows how pages responded before a deploy. This
# size covers about 5,000 requests.
BASELINE_BYTES = 2 * 2**20


def requests_in(part: read_log.LogPart, now: float) -> list[RequestGroup]:
    """Return the requests of a reply, with times by the control machine's clock."""
    # A clock skew of up to 3 s is ignored, because it may be a measuring error: the host reports
    # whole seconds, and its reply arrives with a delay.
    skew = now - part.now if abs(now - part.now) > 3 else 0
    return [RequestGroup(*each._replace(time=each.time + skew)) for each in part.groups]


class AccessLog:
    """Reads a load balancer's log from `position`, which is the file's inode and a byte offset."""

    def __init__(self, hosts: Hosts, lb: Member, position: str) -> None:
        self.hosts, self.lb, self.position = hosts, lb, position

    def read(self, back: int = 0, since: int = 0, until: int = 0) -> list[RequestGroup] | NoReply:
        """Return the requests in a part of the log.

        The arguments select the part:

        - By default, read everything after `position`, and advance `position`.
        - With `back`, read the last `back` bytes before `position`.
        - With `back` and `until`, read the last `back` bytes that were logged before `until`.

        Requests before `since` or after `until` are omitted. Both arguments are Unix times on the
        host's clock. A call with `back` leaves `position` unchanged.
        """
        logs = self.paths.access_log, self.paths.error_log
        part = read_log.Part(*logs, self.position, back, since, until)
        result = self.hosts.ask(self.lb, *call_of(read_log.main, part), READ_LOG_TIMEOUT)
        reply = reply_in(read_log.LogPart, result)
        if isinstance(reply, NoReply):
            return reply
        if reply.is_disk_full:
            return NoReply(full_disk_message(self.lb.name, dirname(self.paths.access_log)))
        self.position = self.position if back else reply.position
        return requests_in(reply, time())

    @property
    def paths(self) -> LbPaths:
        return LbPaths(self.hosts.paths.app_name)

    def open_requests(self, ports: Iterable[int], patience: int = 0) -> OpenRequests | NoReply:
        """Give the open requests `patience` seconds to finish, and return the unfinished ones."""
        asked = open_requests.AppPorts(" ".join(map(str, ports)), patience, self.paths.hold_socket)
        call = call_of(open_requests.main, asked)
        result = self.hosts.ask(self.lb, *call, READ_LOG_TIMEOUT + 2 * patience)
        return reply_in(OpenRequests, result)
