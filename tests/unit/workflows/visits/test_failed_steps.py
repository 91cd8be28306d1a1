"""Failed steps of a journey: their messages, and which of them can be retried."""

import httpx
import pytest

from session_cluster.shared.visits.walk import StepFailedError
from tests.unit.doubles.fake_site import page, visitor


def test_failure_message_contains_no_secret() -> None:
    steps: list[dict[str, object]] = [
        {"get": "/{env:KEY}?key={env:KEY}", "shows": "{env:KEY}", "gives": "{env:KEY}"}
    ]
    shopper, requests = visitor(steps, lambda request: page("nothing"), KEY="5e55ion")
    with pytest.raises(StepFailedError) as failed:
        shopper.arrive()
    assert requests[0].url.raw_path == b"/5e55ion?key=5e55ion"
    assert "5e55ion" not in f"{failed.value} {failed.value.found} {failed.value.expected}"


@pytest.mark.parametrize(
    ("step", "answer", "expected", "found", "is_retryable"),
    [
        ({}, httpx.Response(404), "status 200", "status 404", False),
        ({}, httpx.Response(503), "status 200", "status 503", True),
        ({"status": 201}, httpx.Response(200), "status 201", "status 200", False),
        (
            {"status": 302},
            httpx.Response(303, headers={"Location": "/"}),
            "status 302",
            "status 303",
            False,
        ),
        ({"gives": "ab"}, page("abc"), "ab, 2 bytes", "3 other bytes", False),
        ({"shows": "d"}, page("abc"), "a page that shows d", "a response without that text", False),
        (
            {"takes": {"order": "n=(.*)"}},
            page("abc"),
            "text that matches 'n=(.*)'",
            "none",
            False,
        ),
        (
            {},
            httpx.Response(302, headers={"Location": "https://sso.example/in"}),
            "a redirect within this site",
            "one to https://sso.example/in",
            False,
        ),
        (
            {},
            httpx.Response(302, headers={"Location": "/"}),
            "at most 10 redirects",
            "another to / from /",
            False,
        ),
    ],
)
def test_failed_step_reports_expected_and_found(
    step: dict[str, object], answer: httpx.Response, expected: str, found: str, is_retryable: bool
) -> None:
    shopper, _ = visitor([{"get": "/"} | step], lambda request: answer)
    with pytest.raises(StepFailedError) as failed:
        shopper.arrive()
    reported = (
        failed.value.number,
        failed.value.expected,
        failed.value.found,
        failed.value.is_retryable,
    )
    assert reported == (1, expected, found, is_retryable)


def test_step_without_response_can_be_retried() -> None:
    def refuse(request: httpx.Request) -> httpx.Response:
        raise httpx.ConnectError("nothing listens there")

    shopper, _ = visitor([{"get": "/"}], refuse)
    with pytest.raises(StepFailedError, match="a response, found ConnectError nothing") as failed:
        shopper.arrive()
    assert failed.value.is_retryable
