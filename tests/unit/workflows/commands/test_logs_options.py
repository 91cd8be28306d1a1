"""The times and patterns that `logs` accepts."""

import time
from datetime import datetime

import click
import pytest

from roles.agent.queries.search_log import ALL
from session_cluster.commands.logs.options import search_of
from session_cluster.commands.logs.times import shown_time, unix_time

# Summer time has begun in this night.
NOW = datetime.fromisoformat("2027-03-28T12:00:00+02:00").timestamp()


@pytest.fixture(autouse=True)
def in_central_europe():
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3")
        time.tzset()
        yield
    time.tzset()


@pytest.mark.parametrize(
    ("typed", "shown"),
    [
        ("now", "2027-03-28T12:00:00+02:00"),
        ("10 minutes ago", "2027-03-28T11:50:00+02:00"),
        ("10m", "2027-03-28T11:50:00+02:00"),
        ("-1h30m", "2027-03-28T10:30:00+02:00"),
        ("today", "2027-03-28T00:00:00+01:00"),
        ("Yesterday  9:05", "2027-03-27T09:05:00+01:00"),
        ("09:00 UTC", "2027-03-28T11:00:00+02:00"),
        ("2027-01-31", "2027-01-31T00:00:00+01:00"),
        ("2027-01-31 14:00:30 -05:00", "2027-01-31T20:00:30+01:00"),
        ("2027-01-31T14:00:30.598Z", "2027-01-31T15:00:30+01:00"),
        ("@1800000000", "2027-01-15T09:00:00+01:00"),
    ],
)
def test_time_is_in_this_machines_zone_unless_it_names_one(typed, shown):
    assert shown_time(unix_time(typed, NOW)) == shown
    assert unix_time(shown, NOW) == unix_time(typed, NOW)


@pytest.mark.parametrize(
    "typed", ["soon", " ", "10", "25:00", "2027-02-30", "UTC", "9:00 No/Where", "@inf", "@1e17"]
)
def test_invalid_time_is_refused_with_examples(typed):
    with pytest.raises(click.ClickException, match=r"--until is '.*': expected a time such as"):
        search_of(None, None, typed, None, False)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (("(", None, None, None, False), "--grep is not a regular expression.*missing \\)"),
        (("[[:digit:]]", None, None, None, False), "--grep is not a regular expression"),
        ((None, "today", "yesterday", None, False), "--until .* is before --since"),
        ((None, None, "now", None, True), "leave out --until"),
    ],
)
def test_impossible_search_is_refused(options, message):
    with pytest.raises(click.ClickException, match=message):
        search_of(*options)


def test_period_includes_its_last_second_and_all_its_lines():
    search = search_of(None, "@100", "@100", None, False)
    assert (search.since, search.until, search.last) == (100, 101, ALL)
    assert search_of(None, None, "@100", None, False).last == 100
