"""Create a site's visitors: they follow its journey, and on the sample app also edit pictures."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from lab.ledger.entries import Entry
from lab.ledger.exchange import Exchange
from lab.ledger.journey_visitor import JourneyVisitor
from lab.ledger.kinds import Kind
from lab.ledger.pictures import EDITS
from lab.ledger.stay import Stay
from lab.ledger.truth import Gallery
from lab.ledger.visitor import Visitor
from session_cluster.shared.cluster.settings import Settings

SAMPLE = ["GET /image", "POST /image", "GET /image/raw"]


@dataclass
class VisitorFactory:
    """Creates the visitors of one run; `secrets` has the secrets that the journey needs."""

    settings: Settings
    secrets: Mapping[str, str]
    stay: Stay
    write: Callable[[Entry], None]
    started: float
    _gallery: Gallery = field(default_factory=Gallery)
    _texts: set[str] = field(default_factory=set)

    def make(
        self, number: int, kind: Kind, exchange: Exchange, pace: float
    ) -> Visitor | JourneyVisitor:
        """Create a visitor that sends a file in `pace` seconds; slow senders never edit."""
        journey = self.settings.journey
        if [step.request for step in journey] == SAMPLE:
            return Visitor(
                number=number,
                kind=kind,
                exchange=exchange,
                gallery=self._gallery,
                stay=self.stay,
                write=self.write,
                started=self.started,
                edits=() if pace else EDITS,
                pace=pace,
            )
        return JourneyVisitor(
            number=number,
            kind=kind,
            exchange=exchange,
            journey=journey,
            secrets=self.secrets,
            stay=self.stay,
            write=self.write,
            started=self.started,
            texts=self._texts,
        )
