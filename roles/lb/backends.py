"""A load balancer's record of each slot (one of the two JVM instances of an app server)."""

from collections.abc import Iterable
from dataclasses import KW_ONLY, dataclass
from typing import Literal

from roles.profile import Profile

Balancing = Literal["ip_hash", "cookie", "round_robin"]
# The length of a slot's ID. Cookies contain the ID, so that they don't reveal the slot's address.
# JVMs that were started by a previous kit version may have shorter IDs.
ID_LENGTH = 10
# The state of an app that was started by hand before the kit took over the site. Such a backend
# gets only the visitors whose sessions it has.
ADOPTED = "adopted"
# Marks the start of the field `prefixes` in a serialized Backend. `Backend.__str__` has an example.
PREFIXES_SEPARATOR = "+@"


@dataclass(frozen=True)
class Backend:
    """A slot, as stored in a comment line of nginx's upstream file.

    An example is `# Backend: 3fa85f6457 10.0.0.11:8080 sticky active 0`. The hold service, which
    delays requests while their slot restarts, parses these lines too.
    """

    # The slot's ID, which appears in visitors' cookies. The slot gets a new ID when its session
    # profile changes.
    id: str
    # HOST:PORT.
    address: str
    profile: Profile
    # ADOPTED, or one of these states:
    # - "active": the only state in which the slot gets new visitors.
    # - "out": the slot doesn't respond.
    # - "draining": the slot is being replaced.
    # - "standby": the slot has handed its sessions over to the active slot.
    # - "removed": the slot's server is no longer in the inventory.
    state: str = "active"
    _: KW_ONLY
    # The Unix time at which draining ends.
    until: int = 0
    # The ID of the run (execution of a command) that is restarting the slot; "" if there is none.
    held_by: str = ""
    # The earlier slots whose sessions this slot has taken over. Each entry (a family) is the first
    # six characters of an earlier slot's ID. If the slot ID in a visitor's cookie starts with an
    # entry, nginx routes the visitor to this slot.
    families: tuple[str, ...] = ()
    # When sessions move from Redis into memory, this slot gets the sessions whose IDs begin with
    # one of these characters.
    prefixes: str = ""

    @classmethod
    def parse(cls, line: str) -> "Backend":
        ids, address, profile, state, until, *held_by = line.split()
        ids, _, prefixes = ids.partition(PREFIXES_SEPARATOR)
        identity, *families = ids.split("+")
        return cls(
            identity,
            address,
            Profile(profile),
            state,
            until=int(until),
            held_by="".join(held_by),
            families=tuple(families),
            prefixes=prefixes,
        )

    def __str__(self) -> str:
        # Join `id`, `families` and `prefixes` into one word, such as 3fa85f6457+9b1c2d+@0123.
        # The fields are identified by their position.
        ids = "+".join([self.id, *self.families])
        if self.prefixes:
            # The hold service splits the word at "+", and so reads "@0123" as a family. That is
            # harmless, because no slot ID starts with "@".
            ids += PREFIXES_SEPARATOR + self.prefixes
        fields = (
            ids,
            self.address,
            self.profile or "none",
            self.state,
            str(self.until),
            self.held_by,
        )
        return " ".join(fields).rstrip()

    @property
    def host(self) -> str:
        return self.address.rpartition(":")[0]

    @property
    def in_rotation(self) -> bool:
        return self.state == "active" and not self.held_by


def balancing_of(backends: Iterable[Backend], sticky_by: str) -> Balancing:
    """Return the load balancing method for new visitors."""
    if not any(each.state == "active" and each.profile.pins_visitors for each in backends):
        return "round_robin"
    return "cookie" if sticky_by == "cookie" else "ip_hash"
