"""Test simulated visitors that follow the journey from a site's settings."""

from collections.abc import Callable, Iterator
from dataclasses import replace

import pytest
from tenacity import Retrying, retry_if_result, stop_after_delay, wait_fixed

from lab.ledger import stay
from lab.ledger.judgement import Verdict
from lab.ledger.traffic import Traffic
from session_cluster.shared.cluster.journey import JourneyStep
from session_cluster.verify.target import Target
from tests.unit.doubles.ledger_site import LedgerSite, LoopbackTarget, ledger_site

pytestmark = pytest.mark.thorough

VISITORS = 4
# Unlike visitors of the sample app, these know only the steps below.
JOURNEY = [
    JourneyStep.model_validate({"post": "/image", "file": {"image": "{unique}"}}),
    JourneyStep.model_validate({"get": "/image/raw", "gives": "{unique}"}),
]


@pytest.fixture
def site(monkeypatch: pytest.MonkeyPatch) -> Iterator[tuple[LedgerSite, Target]]:
    monkeypatch.setattr(stay, "THINK_SECONDS", 0.01)
    with ledger_site() as (fake_site, target):
        settings = target.cluster.settings.model_copy(update={"journey": JOURNEY})
        assert isinstance(target, LoopbackTarget)
        yield fake_site, replace(target, cluster=replace(target.cluster, settings=settings))


def wait_until(condition: Callable[[], bool]) -> None:
    retry = retry_if_result(lambda met: not met)
    Retrying(retry=retry, stop=stop_after_delay(10), wait=wait_fixed(0.01))(condition)


def test_healthy_site_gives_only_right_responses(site: tuple[LedgerSite, Target]) -> None:
    fake_site, target = site
    with Traffic(target, VISITORS) as traffic:
        wait_until(lambda: traffic.ledger.counts["right"] >= 100)
    assert traffic.totals.clean, traffic.totals
    assert traffic.totals.requests == len(traffic.entries) == len(fake_site.log) >= 100
    # Following the redirect is recorded as a separate request.
    assert {entry.path for entry in traffic.entries} == {"/image", "/image/raw"}
    assert traffic.totals.servers == {"app1": traffic.totals.requests}
    # Each visit uploads a new picture.
    assert len(set(fake_site.uploads)) == len(fake_site.uploads) > VISITORS


def test_lost_session_is_recorded_and_visitor_starts_again(
    site: tuple[LedgerSite, Target],
) -> None:
    fake_site, target = site
    with Traffic(target, VISITORS) as traffic:
        fake_site.lose_every_session()
        wait_until(lambda: traffic.ledger.counts["lost"] >= 1)
        uploads = len(fake_site.uploads)
        wait_until(lambda: len(fake_site.uploads) > uploads + VISITORS)
    assert 1 <= traffic.totals.lost <= VISITORS and traffic.totals.failed == 0, traffic.totals
    lost = [entry for entry in traffic.entries if entry.verdict is Verdict.LOST]
    assert all("step 2 (GET /image/raw): expected status 200" in entry.seen for entry in lost)


def test_status_502_is_a_failure_and_not_a_lost_session(site: tuple[LedgerSite, Target]) -> None:
    fake_site, target = site
    with Traffic(target, VISITORS) as traffic:
        fake_site.refused = ("/image",)
        wait_until(lambda: traffic.ledger.counts["failed"] >= VISITORS)
    assert traffic.totals.lost == 0 and traffic.totals.failed >= VISITORS, traffic.totals
