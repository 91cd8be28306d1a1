"""Derives nginx's features and worker limits from a host's facts."""

from dataclasses import dataclass, field

from roles.lb.facts import LbFacts
from roles.lb.includes import NginxFiles

# The first nginx version with the `http2` directive. From this version on, `listen ... http2` is
# deprecated.
HTTP2_DIRECTIVE_SINCE = (1, 25, 1)
# An earlier nginx sets no timer for a buffered response if the data so far ends exactly at the end
# of a buffer. After a reload, a worker exits as soon as it has no timers, and so truncates that
# response (nginx ticket #2367). No directive avoids this.
SAFE_BUFFERING_SINCE = (1, 23, 1)
# Connections per megabyte of the host's memory. nginx preallocates half a kilobyte for each
# possible connection, so 16 connections per megabyte take less than one percent of the memory.
CONNECTIONS_PER_MEGABYTE = 16
FEWEST_CONNECTIONS, MOST_CONNECTIONS = 2048, 65536
# File descriptors per connection: one for the visitor, and one for the app or a static file.
FILES_PER_CONNECTION = 2
# A worker's other open files: logs, listening sockets, its connection to the master process.
OTHER_OPEN_FILES = 512


@dataclass(frozen=True)
class HostNginx:
    """nginx's properties that differ between hosts.

    `has_http2_directive` tells whether nginx has the `http2` directive. `connections` and
    `open_files` are the limits of each worker. `files` are the host's other nginx configuration
    files. The operator's site configuration (the setting nginx_site) may include these files or
    inherit directives from them. `buffers_safely` tells whether buffered responses survive a
    reload.
    """

    ipv6: bool
    has_http2_directive: bool
    connections: int
    open_files: int
    files: NginxFiles = field(default=(), repr=False)
    buffers_safely: bool = False


def host_nginx(facts: LbFacts) -> HostNginx:
    """Return nginx's properties for a host, never lowering the host's existing worker limits."""
    connections = max(_fitting_connections(facts), facts.worker_connections or 0)
    needed = FILES_PER_CONNECTION * connections + OTHER_OPEN_FILES
    return HostNginx(
        ipv6=facts.ipv6,
        has_http2_directive=_is_at_least(HTTP2_DIRECTIVE_SINCE, facts.nginx_version),
        connections=connections,
        open_files=max(needed, facts.worker_rlimit_nofile or 0),
        buffers_safely=_is_at_least(SAFE_BUFFERING_SINCE, facts.nginx_version),
    )


def _is_at_least(first: tuple[int, ...], version: str | None) -> bool:
    # If nginx isn't installed yet, assume a current version.
    return version is None or tuple(map(int, version.split("."))) >= first


def _fitting_connections(facts: LbFacts) -> int:
    """Return the `worker_connections` that suit the host, with one worker per processor."""
    by_memory = facts.memory_mb * CONNECTIONS_PER_MEGABYTE // facts.processors
    by_files = (facts.open_files_limit - OTHER_OPEN_FILES) // FILES_PER_CONNECTION
    clamped = max(FEWEST_CONNECTIONS, min(by_memory, by_files, MOST_CONNECTIONS))
    # Round down to a power of two, so that small changes of the available memory have no effect.
    return int(2 ** (clamped.bit_length() - 1))
