"""Reads the load balancers' JSON access log."""

import json
import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime

from session_cluster.shared.cluster.cluster import Cluster

# nginx's separators between the servers that it tried; " : " follows an internal redirect.
SEPARATOR = re.compile(r", | : ")


@dataclass(frozen=True)
class LogEntry:
    """One request in the access log.

    `request` is the request ID that the client sent. `servers` are the upstream servers that nginx
    tried, of which the last one responded. `client` is the client's address, `ended` is the time of
    the response, and `seconds` is the request's duration.
    """

    request: str
    servers: tuple[str, ...]
    status: int
    client: str
    ended: datetime
    seconds: float

    @property
    def server(self) -> str:
        return self.servers[-1]


def log_lines(content: bytes) -> list[str]:
    """Return the log's lines, replacing invalid UTF-8, which request paths may contain."""
    return content.decode(errors="replace").splitlines()


def parse_log(lines: Iterable[str], cluster: Cluster) -> list[LogEntry]:
    """Parse log lines, replacing the app servers' addresses with their inventory names."""
    ports = (cluster.settings.app_port, cluster.settings.second_port)
    names = {f"{each.url_address}:{port}": each.name for each in cluster.app for port in ports}
    entries = []
    for line in lines:
        try:
            fields = json.loads(line.rpartition("\0")[2])
        except ValueError:
            # A power cut or a full disk has cut the line off.
            continue
        tried = SEPARATOR.split(fields["upstream"])
        servers = tuple(names.get(server, server) for server in tried)
        entries.append(
            LogEntry(
                request=fields["visitor_request_id"],
                servers=servers,
                status=fields["status"],
                client=fields["client"],
                ended=datetime.fromisoformat(fields["time"]),
                seconds=fields["seconds"],
            )
        )
    return entries
