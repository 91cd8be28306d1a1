"""Test how traffic ends: at a limit, after an error, and as a command."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from click.testing import CliRunner

import lab.traffic
from lab.errors import LabError
from lab.ledger import serving, stay, traffic
from lab.ledger.traffic import Traffic
from session_cluster.verify.target import Target
from tests.unit.doubles.ledger_site import LedgerSite, LoopbackTarget, ledger_site

pytestmark = pytest.mark.thorough

VISITORS = 4


@pytest.fixture
def site(monkeypatch: pytest.MonkeyPatch) -> Iterator[tuple[LedgerSite, Target]]:
    monkeypatch.setattr(stay, "THINK_SECONDS", 0.01)
    with ledger_site() as running:
        yield running


@pytest.mark.parametrize(
    ("seconds", "requests", "limit"), [(60.0, 60, "60 requests"), (0.5, 100_000, "0.5 seconds")]
)
def test_traffic_stops_at_its_limit_and_reports_it(
    site: tuple[LedgerSite, Target], seconds: float, requests: int, limit: str
) -> None:
    run = Traffic(site[1], VISITORS, most_seconds=seconds, most_requests=requests)
    run.start()
    run.last(10)
    with pytest.raises(LabError, match=f"stopped early at its limit of {limit}"):
        run.stop()


def test_traffic_sends_no_more_requests_than_its_limit(site: tuple[LedgerSite, Target]) -> None:
    fake_site, target = site
    run = Traffic(target, VISITORS, most_requests=60)
    run.start()
    run.last(10)
    assert len(fake_site.log) == run.ledger.counts.total() == 60


def test_start_fails_if_no_visitor_can_upload(
    site: tuple[LedgerSite, Target], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(traffic, "SETTLE_SECONDS", 0.5)
    fake_site, target = site
    fake_site.refused = ("/image",)
    with pytest.raises(LabError, match=r"only 0 of 4 visitors could upload a picture\.\n.*failed"):
        Traffic(target, VISITORS).start()


def test_stop_raises_unhandled_errors_of_visitors(
    site: tuple[LedgerSite, Target], monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(*arguments: object) -> None:
        raise ZeroDivisionError

    monkeypatch.setattr("lab.ledger.visitor.judge_page", fail)
    run = Traffic(site[1], VISITORS)
    run.start()
    with pytest.raises(ExceptionGroup, match="unhandled errors"):
        run.stop()


def test_servers_are_unknown_if_access_log_is_unreadable(
    site: tuple[LedgerSite, Target], monkeypatch: pytest.MonkeyPatch
) -> None:
    def unreachable(target: Target, member: object) -> None:
        raise RuntimeError

    monkeypatch.setattr(LoopbackTarget, "host", unreachable)
    monkeypatch.setattr(serving, "LOG_SECONDS", 0.1)
    with Traffic(site[1], VISITORS) as run:
        pass
    assert run.totals.clean and run.totals.servers == {"unknown": run.totals.requests}


@contextmanager
def open_given(target: Target) -> Iterator[Target]:
    yield target


def test_command_exits_with_0_only_after_a_clean_run(
    site: tuple[LedgerSite, Target], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    fake_site, target = site
    monkeypatch.setattr(lab.traffic, "open_target", lambda inventory, data: open_given(target))
    file = tmp_path / "ledger.jsonl"
    arguments = ["--inventory", "site.py", "--seconds", "1", "--visitors", "3"]
    clean = CliRunner().invoke(lab.traffic.cli, [*arguments, "--jsonl", str(file)])
    assert clean.exit_code == 0, clean.output
    assert "app1" in clean.output
    assert len(file.read_text().splitlines()) == len(fake_site.log)
    fake_site.refused = ("/edit/crop",)
    bad = CliRunner().invoke(lab.traffic.cli, arguments)
    assert bad.exit_code == 1
    assert "POST /edit/crop: status 502 from app1" in bad.output
