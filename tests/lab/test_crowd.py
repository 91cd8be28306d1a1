"""Service for visitors while others hold thousands of idle or slow connections open."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from lab import commands
from lab.ledger.traffic import Traffic
from session_cluster.shared.visits.clients import trusting
from session_cluster.verify.target import Target, open_target
from tests.lab.held import HALF_A_BODY, HALF_A_HEAD, Door, Held, held
from tests.lab.rig import SELF_SIGNED, VISITORS, Seen
from tests.lab.settled import Settled

IDLE_CONNECTIONS, SLOW_CONNECTIONS = 10_000, 3_500
SECONDS = 12
# The slow connections come from this machine's default address, which no visitor uses.
SLOW_SOURCE = ""


@pytest.fixture(
    params=[pytest.param((), marks=pytest.mark.sweep), SELF_SIGNED], ids=["http", "https"]
)
def site(either: Settled, request: pytest.FixtureRequest) -> Iterator[Target]:
    """Yield the target of a site over HTTP or HTTPS."""
    topology = either.after_a_deploy(*request.param).topology
    environment = commands.lab_environment(topology)
    with open_target(str(commands.LAB_INVENTORY), request.param, environment) as target:
        yield target


@contextmanager
def connections_to(
    target: Target, count: int, sources: list[str], asking: bool = False, sending: str = ""
) -> Iterator[Held]:
    settings, lb = target.cluster.settings, target.cluster.lb[-1]
    certificate = target.certificate(lb)
    door = Door(
        target.visible_address(lb),
        settings.visitor_port,
        settings.site_host or "site",
        trusting(certificate) if certificate else None,
    )
    with held(door, count, sources, asking, sending) as connections:
        yield connections


@pytest.mark.sweep
def test_visitors_are_served_despite_ten_thousand_idle_connections(
    site: Target, seen: Seen
) -> None:
    sources = site.visitor_addresses(site.cluster.lb[-1])
    with connections_to(site, IDLE_CONNECTIONS, sources, asking=True) as idle:
        assert idle.ask() == IDLE_CONNECTIONS
        with Traffic(site, VISITORS) as traffic:
            traffic.last(SECONDS)
        assert idle.closed() == []
        assert idle.ask() == IDLE_CONNECTIONS
    seen(f"next to {IDLE_CONNECTIONS} idle connections", traffic)
    assert traffic.totals.clean, str(traffic.totals)


def test_visitors_are_served_despite_slow_connections_of_one_address(
    site: Target, seen: Seen
) -> None:
    half, allowed = SLOW_CONNECTIONS // 2, site.cluster.settings.uploads_per_address
    with (
        connections_to(site, half, [SLOW_SOURCE], sending=HALF_A_HEAD) as slow_headers,
        connections_to(site, half, [SLOW_SOURCE], sending=HALF_A_BODY) as slow_uploads,
    ):
        admitted = Held(slow_uploads.door, slow_uploads.lines[:allowed])
        with Traffic(site, VISITORS) as traffic:
            while traffic.elapsed < SECONDS:
                # nginx closes an upload that is silent for a minute.
                admitted.send("x")
                slow_headers.send("x")
                # nginx closes connections that take too long to send their headers.
                slow_headers.come_again(SLOW_SOURCE, HALF_A_HEAD)
                traffic.last(1)
        statuses = slow_uploads.statuses()
    seen(f"next to {SLOW_CONNECTIONS} slow connections from one address", traffic)
    assert traffic.totals.clean, str(traffic.totals)
    assert statuses == {"429": half - allowed}
