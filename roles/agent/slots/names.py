"""The names, states, IDs and ports of the slots, which are an app server's two JVM instances."""

from collections.abc import Iterable
from typing import Literal

SLOTS = ("blue", "green")
# The active slot gets new visitors. A draining slot serves only its existing visitors.
State = Literal["empty", "active", "draining"]
# An in-memory session's ID ends with the ID of the slot that created it, and nginx routes by that
# suffix. The session keeps its ID when a deploy moves it to a new slot. The IDs of a server's
# successive slots share a prefix of this length, called the family. So one nginx pattern matches
# all sessions that a slot has taken over from its predecessors.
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
