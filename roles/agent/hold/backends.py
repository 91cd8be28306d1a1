"""Reads the backends from nginx's upstream file; roles/lb/backends.py describes their fields."""

import re
from typing import NamedTuple

from roles.profile import Profile

LINE = re.compile(r"^# Backend: ([^\s+]+)(\S*) (\S+) (\S+) (\S+) (\d+) ?(\S*)$", re.MULTILINE)
# The value of `UpstreamEntry.state` for an old JVM that shares its sessions with the server's
# active JVM. The old JVM is the fallback while the active JVM is down.
STANDBY = "standby"


class UpstreamEntry(NamedTuple):
    """One of the two JVM instances of an app server, as listed in the upstream file."""

    id: str
    address: str
    profile: Profile
    state: str
    until: int
    held_by: str
    families: tuple[str, ...] = ()

    @property
    def host(self) -> str:
        return self.address.rpartition(":")[0]


def backends_in(upstream: str) -> list[UpstreamEntry]:
    return [_backend(*fields) for fields in LINE.findall(upstream)]


def _backend(
    identity: str, more: str, address: str, profile: str, state: str, until: str, held_by: str
) -> UpstreamEntry:
    families = tuple(more.split("+")[1:])
    return UpstreamEntry(identity, address, Profile(profile), state, int(until), held_by, families)


def host_and_port(address: str) -> tuple[str, int]:
    host, _, port = address.rpartition(":")
    return host.strip("[]"), int(port)
