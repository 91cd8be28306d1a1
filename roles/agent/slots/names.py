"""The names, states, IDs and ports of the slots, which are an app server's two JVM instances."""

from collections.abc import Iterable
from typing import Literal

SLOTS = ("blue", "green")
# The active slot gets new visitors. A draining slot serves only its existing visitors.
State = Literal["empty", "active", "draining"]
# The length of a slot ID's prefix, called the family. The IDs of a server's successive slots share
# this prefix.
#
# An in-memory session's ID ends with the ID of the slot that created the session. nginx routes by
# that slot ID. When a deploy moves the session to a new slot, the session ID doesn't change. So
# nginx matches only the family. A single pattern then covers the sessions of a slot and of all its
# predecessors.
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

    Each character is a session ID prefix (session_cluster/rollout/plan/id_prefixes.py).
    """
    return "".join(sorted(set("".join(prefixes))))
