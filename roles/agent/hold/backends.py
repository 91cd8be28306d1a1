"""Reads the backends from nginx's upstream file; roles/lb/backends.py describes their fields."""

import re
from typing import NamedTuple

from roles.profile import Profile

LINE = re.compile(r"^# Backend: ([^\s+]+)(\S*) (\S+) (\S+) (\S+) (\d+) ?(\S*)$", re.MULTILINE)
# During a deploy, a server's old JVM hands its sessions over to the new JVM. The old JVM then keeps
# running for a while in the state "standby", so that it can take over if the new JVM fails.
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

    @property
    def prefixes(self) -> str:
        """The first characters of the session IDs that nginx routes to this backend."""
        return "".join(each[1:] for each in self.families if each.startswith("@"))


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
