"""Reads the backends from nginx's upstream file; roles/lb/backends.py describes their fields."""

import re
from collections.abc import Callable
from typing import NamedTuple

LINE = re.compile(r"^# Backend: ([^\s+]+)(\S*) (\S+) (\S+) (\S+) (\d+) ?(\S*)$", re.MULTILINE)
# The state of a slot that shares the active one's sessions, and gets its requests if that is down.
STANDBY = "standby"
# Tells whether an address accepts connections.
IsOpen = Callable[[str], bool]


class Backend(NamedTuple):
    """A slot of an app server."""

    id: str
    address: str
    store: str
    state: str
    until: int
    held_by: str
    families: tuple[str, ...] = ()

    @property
    def host(self) -> str:
        return self.address.rpartition(":")[0]


def backends_in(upstream: str) -> list[Backend]:
    return [
        Backend(identity, address, store, state, int(until), held_by, tuple(more.split("+")[1:]))
        for identity, more, address, store, state, until, held_by in LINE.findall(upstream)
    ]


def host_and_port(address: str) -> tuple[str, int]:
    host, _, port = address.rpartition(":")
    return host.strip("[]"), int(port)
