"""Send traffic to a site while something happens to it, and check what visitors notice."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

from lab import commands
from lab.commands import LAB_INVENTORY
from lab.ledger.traffic import Traffic
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.visits.clients import lb_client
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.verify.target import Target, open_target
from tests.lab.rig import VISITORS, Rig, Seen

# The most sessions that a visitor may lose when the session profile changes.
INTERRUPTIONS = 2


@dataclass(frozen=True)
class Watched:
    """A site with visitors; `title` is its name in the report."""

    target: Target
    seen: Seen
    title: str

    visitors: ClassVar[int] = VISITORS

    @contextmanager
    def unnoticed(self, event: str) -> Iterator[None]:
        """Send traffic, and check that visitors notice nothing."""
        with self.visited(event) as traffic:
            yield
        assert traffic.totals.clean, str(traffic.totals)

    @contextmanager
    def interrupting(self, event: str) -> Iterator[None]:
        """Send traffic, and check that visitors notice nothing except lost sessions."""
        with self.visited(event) as traffic:
            yield
        totals = traffic.totals
        assert (totals.failed, totals.wrong) == (0, 0), str(totals)
        assert totals.most_interruptions <= INTERRUPTIONS, str(totals)

    def saw(self, event: str, traffic: Traffic) -> None:
        """Add the results of visitors to the report."""
        self.seen(f"{self.title}: {event}", traffic)

    @contextmanager
    def visited(self, event: str) -> Iterator[Traffic]:
        """Send traffic, without checking the results."""
        with Traffic(self.target, self.visitors) as traffic:
            yield traffic
        self.saw(event, traffic)


@contextmanager
def watched_at(
    title: str, rig: Rig, seen: Seen, *data: str, inventory: Path = LAB_INVENTORY
) -> Iterator[Watched]:
    """Provide the site that is deployed with these settings."""
    environment = commands.lab_environment(rig.topology)
    with open_target(str(inventory), data, environment) as target:
        yield Watched(target, seen, title)


@contextmanager
def unnoticed_at(title: str, rig: Rig, seen: Seen, event: str, *data: str) -> Iterator[None]:
    """Send traffic to the site with these settings, and check that visitors notice nothing."""
    with watched_at(title, rig, seen, *data) as watched, watched.unnoticed(event):
        yield


@contextmanager
def visitor_with_session(target: Target) -> Iterator[Visitor]:
    """Provide a visitor who has completed the journey; `look()` fails if the session is lost."""
    settings, lb = target.cluster.settings, target.cluster.lb[0]
    address, trusted = target.visitors_address(lb), target.visitors_certificate(lb)
    with lb_client(settings, address, None, 30, trusted) as client:
        # nginx closes idle connections at a reload, and unlike a browser, httpx doesn't retry.
        client.headers["Connection"] = "close"
        visitor = Visitor(client, settings.public_journey, journey_secrets(settings.journey))
        visitor.arrive()
        yield visitor
