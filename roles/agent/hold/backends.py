"""Reads the backends from nginx's upstream file; roles/lb/backends.py describes their fields."""

import re
from collections.abc import Callable
from typing import NamedTuple

LINE = re.compile(r"^# Backend: (\S+) (\S+) (\S+) (\S+) (\d+) ?(\S*)$", re.MULTILINE)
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


def backends_in(upstream: str) -> list[Backend]:
    return [
        Backend(identity, address, store, state, int(until), held_by)
        for identity, address, store, state, until, held_by in LINE.findall(upstream)
    ]


def host_and_port(address: str) -> tuple[str, int]:
    host, _, port = address.rpartition(":")
    return host.strip("[]"), int(port)
