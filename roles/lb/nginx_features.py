"""nginx's features and limits on a host, derived from its facts."""

from dataclasses import dataclass, field

from roles.lb.facts import LbFacts
from roles.lb.includes import NginxFiles

# Earlier versions enable HTTP/2 in `listen`, which is deprecated from this one on.
FIRST_TO_SAY_HTTP2 = (1, 25, 1)
# A worker allocates half a kilobyte for each possible connection: less than one percent of the
# host's memory for all workers.
CONNECTIONS_A_MEGABYTE = 16
FEWEST_CONNECTIONS, MOST_CONNECTIONS = 2048, 65536
# Each visitor's connection needs a second file: the connection to the app, or a static file.
FILES_A_CONNECTION = 2
# A worker's other open files: logs, listening sockets, its connection to the master process.
FURTHER_FILES = 512


@dataclass(frozen=True)
class HostNginx:
    """nginx's properties that differ between hosts.

    `says_http2` tells whether HTTP/2 has its own directive. `connections` and `open_files` are the
    limits of each worker. `files` are those next to nginx_site, which may inherit from them or
    include them.
    """

    ipv6: bool
    says_http2: bool
    connections: int
    open_files: int
    files: NginxFiles = field(default=(), repr=False)


def host_nginx(facts: LbFacts) -> HostNginx:
    """Return nginx's properties for a host; higher limits that it already has are kept."""
    connections = max(_fitting_connections(facts), facts.worker_connections or 0)
    needed = FILES_A_CONNECTION * connections + FURTHER_FILES
    return HostNginx(
        ipv6=facts.ipv6,
        says_http2=_is_at_least(FIRST_TO_SAY_HTTP2, facts.nginx_version),
        connections=connections,
        open_files=max(needed, facts.worker_rlimit_nofile or 0),
    )


def _is_at_least(first: tuple[int, ...], version: str | None) -> bool:
    # Without nginx, assume a current version.
    return version is None or tuple(map(int, version.split("."))) >= first


def _fitting_connections(facts: LbFacts) -> int:
    """Return the connections of each worker; nginx has one worker per processor."""
    by_memory = facts.memory_mb * CONNECTIONS_A_MEGABYTE // facts.processors
    by_files = (facts.open_files_limit - FURTHER_FILES) // FILES_A_CONNECTION
    within = max(FEWEST_CONNECTIONS, min(by_memory, by_files, MOST_CONNECTIONS))
    # Round down to a power of two, so that small changes of the available memory have no effect.
    return int(2 ** (within.bit_length() - 1))
