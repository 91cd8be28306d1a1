"""Define the kinds of visitors by the size of their files and the type of their connection."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from math import lcm


@dataclass(frozen=True)
class Kind:
    """Visitors with files of `sizes` bytes, which request each file `looks` times before an edit.

    With `fresh`, each request uses a new connection. `rate` limits how many bytes of a response the
    visitor reads per second; 0 means no limit.
    """

    sizes: range
    fresh: bool = False
    looks: int = 1
    rate: int = 0

    def __str__(self) -> str:
        """Return a readable name of the kind."""
        kilobytes = self.sizes[-1] // 1000
        size = f"{kilobytes // 1000} MB" if kilobytes >= 1000 else f"{kilobytes} KB"
        slow = ", read slowly" if self.rate else ""
        return f"{size}, {'fresh' if self.fresh else 'kept'}{slow}"

    def within(self, most: int) -> "Kind":
        """Return the same kind with files of at most `most` bytes, for a site's upload limit."""
        sizes = self.sizes
        return (
            self if sizes[-1] <= most else replace(self, sizes=range(min(sizes[0], most), most + 1))
        )


# A plain picture has about 800 bytes. The ranges make responses that need several of the load
# balancer's buffers end anywhere within one. If a visitor reads slowly, nginx writes HUGE ones to
# disk.
TINY, SMALL = range(900, 1_101), range(8_000, 12_501)
LARGE, HUGE = range(380_000, 400_001), range(4_900_000, 5_000_001)
# Bytes per second: reading a picture of 5 MB takes 5 seconds.
SLOW = 1_000_000
KINDS = (
    *(Kind(SMALL), Kind(LARGE, fresh=True), Kind(TINY)),
    *(Kind(SMALL, fresh=True), Kind(LARGE), Kind(TINY, fresh=True)),
)
# One visitor in ten is of these kinds. This resembles most sites, and two labs on one machine can't
# handle more. Small crowds get only the first one, because HUGE pictures take much CPU time.
RARE = (
    *(Kind(LARGE, rate=SLOW // 4), Kind(HUGE, fresh=True)),
    *(Kind(HUGE, fresh=True, rate=SLOW), Kind(HUGE)),
)
RARITY = 10


def deal(kinds: Sequence[Kind], place: int, servers: int) -> Kind:
    """Return the kind of the visitor at that place, so that each app server gets every kind.

    ip_hash assigns neighbouring networks to the app servers in turn. When plain rotation would
    repeat the same combinations of kind and server, this skips one kind.
    """
    turn = place // lcm(len(kinds), servers)
    return kinds[(place + turn) % len(kinds)]
