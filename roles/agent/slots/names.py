"""The names, states, IDs and ports of the slots, which are an app server's two JVM instances."""

from collections.abc import Iterable
from typing import Literal

SLOTS = ("blue", "green")
# The active slot gets new visitors. A draining slot serves only its existing visitors.
State = Literal["empty", "active", "draining"]
# The first characters of a slot's ID are called its family. With in-memory sessions, a new slot
# inherits the family of the slot that it replaces.
#
# A session's ID ends with the ID of the slot that created the session. A deploy moves the session
# to the new slot without changing the session's ID. The family in that ID still matches the new
# slot, so nginx needs only one pattern for the sessions of all earlier slots.
FAMILY_LENGTH = 6


def other_slot(name: str) -> str:
    return SLOTS[1 - SLOTS.index(name)]


def second_port_of(port: int) -> int:
    """Return the second slot's port, given the first slot's port."""
    return port + 10_000 if port < 22_768 else port - 10_000


def families_of(ids: Iterable[str]) -> tuple[str, ...]:
    return tuple(sorted({each[:FAMILY_LENGTH] for each in ids if each}))


def merged_prefixes(*prefixes: str) -> str:
    """Return the sorted union of the strings' characters: "3a" and "03" give "03a".

    After a session moves from Redis into memory, nginx routes it by the first character of its ID.
    A slot with the prefixes "3a" serves the sessions whose IDs start with 3 or a.
    """
    return "".join(sorted(set("".join(prefixes))))
