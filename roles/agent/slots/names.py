"""The slots of an app server, their states, IDs and ports."""

from collections.abc import Iterable
from typing import Literal

SLOTS = ("blue", "green")
# The active slot gets new visitors. The other one keeps its own while it drains.
State = Literal["empty", "active", "draining"]
# The IDs of a server's successive slots begin alike. So one pattern in nginx finds the sessions
# that a slot has taken over, however many releases ago they began.
FAMILY_LENGTH = 6


def other_slot(name: str) -> str:
    return SLOTS[1 - SLOTS.index(name)]


def second_port_of(port: int) -> int:
    """Return the port that the other slot uses instead."""
    return port + 10_000 if port < 22_768 else port - 10_000


def families_of(ids: Iterable[str]) -> tuple[str, ...]:
    return tuple(sorted({each[:FAMILY_LENGTH] for each in ids if each}))


def merged_prefixes(*prefixes: str) -> str:
    """Join sets of first characters of session IDs (rollout/plan/id_prefixes.py)."""
    return "".join(sorted(set("".join(prefixes))))
