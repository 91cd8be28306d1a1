"""Test simulated visitors at a healthy site, and at one with each kind of fault."""

from collections.abc import Callable, Iterator
from dataclasses import replace

import pytest
from tenacity import Retrying, retry_if_result, stop_after_delay, wait_fixed

from lab.ledger import stay
from lab.ledger.crowd import SlowSender
from lab.ledger.kinds import KINDS, LARGE, SMALL, Kind
from lab.ledger.totals import Totals
from lab.ledger.traffic import Traffic
from session_cluster.verify.target import Target
from tests.unit.doubles.ledger_site import SOURCES, LedgerSite, Session, ledger_site

pytestmark = pytest.mark.thorough

VISITORS = 6


@pytest.fixture
def site(monkeypatch: pytest.MonkeyPatch) -> Iterator[tuple[LedgerSite, Target]]:
    monkeypatch.setattr(stay, "THINK_SECONDS", 0.01)
    with ledger_site() as running:
        yield running


def wait_until(condition: Callable[[], bool]) -> None:
    retry = retry_if_result(lambda met: not met)
    Retrying(retry=retry, stop=stop_after_delay(10), wait=wait_fixed(0.01))(condition)


def totals_after(
    target: Target, verdict: str, count: int, cause_fault: Callable[[], None]
) -> Totals:
    """Cause a fault once each visitor has a picture; stop after `count` of these verdicts."""
    with Traffic(target, VISITORS) as traffic:
        cause_fault()
        wait_until(lambda: traffic.ledger.counts[verdict] >= count)
    return traffic.totals


def test_healthy_site_gives_only_right_responses(site: tuple[LedgerSite, Target]) -> None:
    fake_site, target = site
    with Traffic(target, VISITORS) as traffic:
        assert len(fake_site.sessions) == VISITORS
        wait_until(lambda: traffic.ledger.counts["right"] >= 100)
    totals = traffic.totals
    assert totals.clean, totals
    assert totals.requests == len(traffic.entries) == len(fake_site.log) >= 100
    assert {entry.path for entry in traffic.entries} == {
        "/image",
        "/image/raw",
        "/edit",
        "/edit/raw",
        "/edit/grayscale",
        "/edit/crop",
    }
    assert totals.servers == {"app1": totals.requests}
    assert set(fake_site.connections) == set(SOURCES)
    assert len(set(fake_site.uploads)) == len(fake_site.uploads) > VISITORS
    assert {entry.kind for entry in traffic.entries} == totals.kinds.keys() == set(map(str, KINDS))
    assert {len(upload) in SMALL for upload in fake_site.uploads} == {True, False}
    assert {len(upload) in LARGE for upload in fake_site.uploads} == {True, False}
    assert all(entry.size == entry.declared for entry in traffic.entries)


@pytest.mark.parametrize("fresh", [False, True])
def test_kind_of_visitor_decides_if_connections_are_kept(
    site: tuple[LedgerSite, Target], fresh: bool
) -> None:
    fake_site, target = site
    with Traffic(target, VISITORS, kinds=[Kind(SMALL, fresh)]) as traffic:
        wait_until(lambda: traffic.ledger.counts["right"] >= 50)
    assert traffic.totals.clean, traffic.totals
    assert len(fake_site.connections) == (traffic.totals.requests if fresh else VISITORS)


def test_visitor_requests_upload_as_often_as_its_kind_says(site: tuple[LedgerSite, Target]) -> None:
    with Traffic(site[1], visitors=1, kinds=[Kind(SMALL, looks=5)]) as traffic:
        wait_until(lambda: traffic.ledger.counts["right"] >= 8)
    expected = ["/image", "/image", *["/image/raw"] * 5, "/edit/grayscale"]
    assert [entry.path for entry in traffic.entries][:8] == expected


def test_visitors_upload_again_after_losing_their_sessions(site: tuple[LedgerSite, Target]) -> None:
    fake_site, target = site
    with Traffic(target, VISITORS) as traffic:
        fake_site.lose_every_session()
        wait_until(lambda: traffic.ledger.counts["lost"] == VISITORS)
        wait_until(lambda: len(fake_site.sessions) == VISITORS)
        before = traffic.ledger.counts["right"]
        wait_until(lambda: traffic.ledger.counts["right"] > before + 50)
    totals = traffic.totals
    assert (totals.failed, totals.wrong, totals.lost) == (0, 0, VISITORS)
    assert totals.interruptions == dict.fromkeys(range(VISITORS), 1)


def test_lost_session_counts_once_if_next_uploads_fail(
    site: tuple[LedgerSite, Target],
) -> None:
    fake_site, target = site
    with Traffic(target, VISITORS) as traffic:
        fake_site.is_closed = True
        fake_site.lose_every_session()
        wait_until(lambda: traffic.ledger.counts["lost"] == VISITORS)
        before = traffic.ledger.counts["failed"]
        wait_until(lambda: traffic.ledger.counts["failed"] > before + 5 * VISITORS)
    assert (traffic.totals.wrong, traffic.totals.lost) == (0, VISITORS)


def test_picture_of_another_visitor_is_wrong(site: tuple[LedgerSite, Target]) -> None:
    fake_site, target = site

    def mix_up() -> None:
        fake_site.shows = lambda own: next(
            other for other in [*fake_site.sessions.values()] if other is not own
        )

    totals = totals_after(target, "wrong", 10, mix_up)
    assert totals.failed == totals.lost == 0 and totals.wrong >= 10
    assert {entry.seen[:22] for entry in totals.bad} == {"the picture of visitor"}


def test_older_own_picture_is_wrong(site: tuple[LedgerSite, Target]) -> None:
    fake_site, target = site
    first: dict[str, Session] = {}

    def remember() -> None:
        first.update(fake_site.sessions)

        def oldest(own: Session) -> Session:
            key = next(key for key, session in fake_site.sessions.items() if session is own)
            return first[key]

        fake_site.shows = oldest

    totals = totals_after(target, "wrong", 10, remember)
    assert totals.failed == totals.lost == 0 and totals.wrong >= 10
    assert {entry.seen for entry in totals.bad} == {"an older one of its own"}


def test_picture_without_its_edit_is_wrong(site: tuple[LedgerSite, Target]) -> None:
    fake_site, target = site

    def forget_edits() -> None:
        fake_site.shows = lambda own: replace(own, edited=own.upload)

    totals = totals_after(target, "wrong", 5, forget_edits)
    assert {entry.path for entry in totals.bad} == {"/edit/raw"}
    assert {entry.seen for entry in totals.bad} == {"an older one of its own"}


@pytest.mark.parametrize("took_effect", [False, True])
@pytest.mark.parametrize("paths", [("/image",), ("/edit/grayscale", "/edit/crop")])
def test_old_and_new_picture_are_right_after_failed_post(
    site: tuple[LedgerSite, Target], paths: tuple[str, ...], took_effect: bool
) -> None:
    fake_site, target = site

    def refuse() -> None:
        fake_site.after, fake_site.refused = took_effect, paths

    totals = totals_after(target, "failed", 10, refuse)
    assert totals.wrong == totals.lost == 0 and totals.failed >= 10, totals
    assert {(entry.method, entry.seen) for entry in totals.bad} == {("POST", "status 502")}


def test_slow_reader_gets_whole_response_and_pauses_do_not_count(
    site: tuple[LedgerSite, Target],
) -> None:
    with Traffic(site[1], visitors=1, kinds=[Kind(LARGE, rate=1_000_000)]) as traffic:
        wait_until(lambda: traffic.ledger.counts["right"] >= 3)
    assert traffic.totals.clean, traffic.totals
    (picture, *_) = [entry for entry in traffic.entries if entry.path == "/image/raw"]
    assert picture.size == picture.declared and picture.size in LARGE
    assert picture.ended - picture.began - picture.seconds >= 0.38


def test_slow_upload_arrives_complete(site: tuple[LedgerSite, Target]) -> None:
    fake_site, target = site
    with Traffic(target, visitors=0, slow_senders=[SlowSender(0.5, 0.4)]) as traffic:
        wait_until(lambda: len(fake_site.uploads) == 2)
    assert traffic.totals.clean, traffic.totals
    assert [len(upload) for upload in fake_site.uploads] == [2**19 - 4096] * len(fake_site.uploads)
    (first, *_) = [entry for entry in traffic.entries if entry.method == "POST"]
    took = first.ended - first.began
    assert took >= 0.4 and took - first.seconds >= 0.3
    assert {entry.path for entry in traffic.entries} == {"/image", "/image/raw"}
