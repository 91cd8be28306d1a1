"""The slots of app servers, as load balancers see them."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Literal

from roles.profile import Profile

Balancing = Literal["ip_hash", "cookie", "round_robin"]
# A slot's ID reveals no address. JVMs that an earlier kit has started have a shorter one.
ID_LENGTH = 10
# The state of an app that was started by hand. It gets only visitors who have a session there.
ADOPTED = "adopted"
# To the hold service, the prefixes then look like a family that no slot ID belongs to.
BEFORE_PREFIXES = "+@"


@dataclass(frozen=True)
class Backend:
    """A line of nginx's upstream file, which the hold service reads too."""

    # Visitors have it in their cookies. It changes when the slot gets another profile.
    id: str
    # With the port.
    address: str
    profile: Profile
    # Only "active" gets new visitors. "out" doesn't respond, "draining" is being replaced,
    # "standby" has handed its sessions over, and "removed" has left the inventory.
    state: str = "active"
    # The Unix time at which draining ends.
    until: int = 0
    # The ID of the run that is restarting it.
    held_by: str = ""
    # It also has the sessions of earlier slots, whose IDs begin like this.
    families: tuple[str, ...] = ()
    # nginx sends this slot the sessions from Redis whose IDs begin with one of these characters.
    prefixes: str = ""

    @classmethod
    def parse(cls, line: str) -> "Backend":
        ids, address, profile, state, until, *held_by = line.split()
        ids, _, prefixes = ids.partition(BEFORE_PREFIXES)
        identity, *families = ids.split("+")
        holder = "".join(held_by)
        return cls(
            identity,
            address,
            Profile(profile),
            state,
            int(until),
            holder,
            tuple(families),
            prefixes,
        )

    def __str__(self) -> str:
        # In one word, so that earlier kits can still read the line.
        ids = "+".join([self.id, *self.families])
        if self.prefixes:
            ids += BEFORE_PREFIXES + self.prefixes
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
    """Return the method for new visitors."""
    if not any(each.state == "active" and each.profile.pins_visitors for each in backends):
        return "round_robin"
    return "cookie" if sticky_by == "cookie" else "ip_hash"
