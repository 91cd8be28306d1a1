"""The names, states, IDs and ports of the slots, which are an app server's two JVM instances."""

from collections.abc import Iterable
from typing import Literal

SLOTS = ("blue", "green")
# The active slot gets new visitors. A draining slot serves only its existing visitors.
State = Literal["empty", "active", "draining"]
# The first characters of a slot's ID are called its family. With in-memory sessions, a new slot
# inherits the family, so that nginx can route older sessions with a single pattern:
# 1. Slot 3fa85f6457 creates a session, whose cookie ends with ".3fa85f6457".
# 2. A deploy moves the session to the new slot 3fa85f09bc. The cookie doesn't change.
# 3. nginx finds the family 3fa85f in the cookie, and sends the request to the new slot.
FAMILY_LENGTH = 6
# This option is on the command line of each JVM that the kit starts.
PORT_OPTION = "-Dsession-cluster.port="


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
