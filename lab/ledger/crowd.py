"""Run all visitors of a run, each with its own connection to a load balancer."""

import asyncio
import time
from collections.abc import Mapping, Sequence
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass

from lab.ledger.entries import Ledger
from lab.ledger.exchange import Exchange
from lab.ledger.guests import VisitorFactory
from lab.ledger.journey_visitor import JourneyVisitor
from lab.ledger.kinds import RARITY, Kind, deal
from lab.ledger.line import line_to
from lab.ledger.stay import Stay, StayOverError
from lab.ledger.visitor import Visitor
from roles.engine.member import Member
from roles.site import UPLOAD_MB
from session_cluster.verify.target import Target

MEGABYTE = 2**20
# The multipart data around the file also counts towards the site's upload limit.
ENVELOPE = 4096


@dataclass(frozen=True)
class SlowSender:
    """A visitor with a slow connection: sends files of just under `megabytes` in `seconds` each."""

    megabytes: float
    seconds: float

    @property
    def kind(self) -> Kind:
        """Return the kind of visitor with files of that size."""
        size = int(self.megabytes * MEGABYTE) - ENVELOPE
        return Kind(range(size, size + 1))


@dataclass(frozen=True)
class Crowd:
    """The visitors of a site; `name` is the prefix of all request IDs.

    One visitor in ten is of a `rare` kind; these have the highest numbers except for slow senders.
    A visitor's number determines its load balancer, and its position among that one's visitors.
    """

    target: Target
    visitors: int
    slow_senders: Sequence[SlowSender]
    name: str
    kinds: Sequence[Kind]
    rare: Sequence[Kind]
    secrets: Mapping[str, str]

    @property
    def size(self) -> int:
        """Return the number of visitors, including slow senders."""
        return self.visitors + len(self.slow_senders)

    async def visit(self, stay: Stay, ledger: Ledger) -> None:
        """Run the visitors until the run is over and their last requests have finished."""
        factory = VisitorFactory(
            self.target.cluster.settings, self.secrets, stay, ledger.write, time.monotonic()
        )
        async with AsyncExitStack() as lines:
            visitors = [
                factory.make(
                    number,
                    self.kind(number),
                    await lines.enter_async_context(self._exchange(number)),
                    self._pace(number),
                )
                for number in range(self.size)
            ]
            async with asyncio.TaskGroup() as group:
                for visitor in visitors:
                    group.create_task(_stay(visitor))
                await stay.last()

    def kind(self, number: int) -> Kind:
        """Return the kind of a visitor."""
        if number >= self.visitors:
            return self.slow_senders[number - self.visitors].kind
        rare = number - (self.visitors - self.visitors // RARITY)
        if rare >= 0 and self.rare:
            kind = self.rare[rare % len(self.rare)]
        else:
            kind = deal(self.kinds, self._place(number), len(self.target.cluster.app))
        limit_mb = self.target.cluster.settings.upload_limit_mb or UPLOAD_MB
        return kind.within(limit_mb * MEGABYTE - ENVELOPE)

    def _pace(self, number: int) -> float:
        slow = number - self.visitors
        return self.slow_senders[slow].seconds if slow >= 0 else 0.0

    def source(self, number: int) -> str | None:
        """Return the source address of a visitor, or None if it has no address of its own."""
        sources = self.target.visitor_addresses(self._lb(number))
        return sources[self._place(number) % len(sources)] if sources else None

    def _lb(self, number: int) -> Member:
        lbs = self.target.cluster.lb
        return lbs[number % len(lbs)]

    def _place(self, number: int) -> int:
        return number // len(self.target.cluster.lb)

    def _exchange(self, number: int) -> Exchange:
        name, kind = f"{self.name}-{number}", self.kind(number)
        line = line_to(self.target, self._lb(number), self.source(number))
        return Exchange(line, name, kind.fresh, kind.rate)


async def _stay(visitor: Visitor | JourneyVisitor) -> None:
    with suppress(StayOverError):
        await visitor.visit()
