"""The slots of an app server, their states and their ports."""

from typing import Literal

SLOTS = ("blue", "green")
# The active slot gets new visitors. The other one keeps its own while it drains.
State = Literal["empty", "active", "draining"]


def other_slot(name: str) -> str:
    return SLOTS[1 - SLOTS.index(name)]


def second_port_of(port: int) -> int:
    """Return the port that the other slot uses instead."""
    return port + 10_000 if port < 22_768 else port - 10_000
