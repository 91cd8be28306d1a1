"""Test the report in a browser: it is self-contained, and shows its charts."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page

from evidence.access_logs import newest
from evidence.findings import Findings
from evidence.rendering import LANGUAGES, render, words
from evidence.visit import Event
from session_cluster.verify.report import Verification, VerificationCheck
from tests.browser.chromium import chromium
from tests.unit.doubles.example_findings import findings, visit

pytestmark = pytest.mark.thorough


@pytest.fixture(scope="module")
def file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    file = tmp_path_factory.mktemp("page") / "evidence.html"
    file.write_text(render(findings()), encoding="utf-8")
    return file


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    with chromium() as browser:
        yield browser


@pytest.fixture
def page(browser: Browser) -> Iterator[Page]:
    """Yield a page, which must not log messages or request other files."""
    page = browser.new_page(locale="en-US")
    events: list[str] = []
    page.on("console", lambda message: events.append(message.text))
    page.on("pageerror", lambda error: events.append(str(error)))
    page.on("request", lambda request: events.append(request.url))
    yield page
    page.close()
    assert [event for event in events if not event.startswith("file:")] == []
    assert len(events) == 1


def test_charts_are_shown_and_have_labels(page: Page, file: Path) -> None:
    page.goto(file.as_uri())
    charts = page.locator("svg:visible")
    names = [chart.get_attribute("aria-label") or "" for chart in charts.all()]
    assert [name.partition(".")[0] for name in names] == [
        *(f"Requests by server: {profile}" for profile in ("local", "sticky", "clustered")),
        "sticky: a new release",
        "clustered: a server is killed",
        words("en")["size_chart"],
    ]
    assert "40 visitors, 1,200 requests in 30 s: 0 failed, 0 wrong, 40 lost" in names[3]
    bars = charts.nth(1).locator("[aria-roledescription=bar]")
    assert [bar.get_attribute("aria-label") for bar in bars.all()] == [
        *("many networks, app1: 600", "many networks, app2: 600"),
        *("one office address, app1: 1,200", "one office address, app2: 0"),
    ]


def test_report_on_a_deployment_shows_verification_and_logs(page: Page, tmp_path: Path) -> None:
    logs = visit("sticky", Event.LOGS)
    verification = Verification(
        [VerificationCheck("app1: ports"), VerificationCheck("lb1: <b>", "<i>")], ["it was there"]
    )
    report = Findings({}, {}, "again", [logs, newest(logs)], verification=verification)
    (tmp_path / "site.html").write_text(render(report), encoding="utf-8")
    page.goto((tmp_path / "site.html").as_uri())
    text = page.locator("main:visible").inner_text()
    assert "2 checks, 1 failed." in text
    assert "lb1: <b>" in text and "it was there" in text
    assert page.locator("svg:visible").count() == 2


def test_languages_have_the_same_texts() -> None:
    keys = {language: list(words(language)) for language in LANGUAGES}
    assert keys["ko"] == keys["en"]
