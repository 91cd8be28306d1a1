"""Validates the options of `session-cluster logs`, and converts them to a search."""

import re
import time
import warnings

import click

from roles.agent.queries.search_log import ALL, Search
from roles.engine.short_messages import shortened
from session_cluster.commands.logs.times import shown_time, unix_time

DEFAULT_LINES = 100


def search_of(
    grep: str | None, since: str | None, until: str | None, lines: int | None, follows: bool
) -> Search:
    if lines is None:
        lines = ALL if since else DEFAULT_LINES
    return Search(*_period(since, until, follows), _valid_pattern(grep), lines, follows)


def _period(since: str | None, until: str | None, follows: bool) -> tuple[int, int]:
    """Return the Unix times for `Search`. The period includes the whole second of `until`."""
    now = time.time()

    def parsed(option: str, text: str) -> int:
        try:
            return unix_time(text, now)
        except ValueError as error:
            raise click.ClickException(
                f"{option} is '{shortened(text)}': expected {error}."
            ) from None

    start = parsed("--since", since) if since else 0
    if not until:
        return start, 0
    if follows:
        raise click.ClickException("--follow shows new lines without an end: leave out --until.")
    end = parsed("--until", until)
    if end < start:
        raise click.ClickException(
            f"--until ({shown_time(end)}) is before --since ({shown_time(start)}). A day without "
            "a time means its start, and a time without a day means today."
        )
    return start, end + 1


def _valid_pattern(pattern: str | None) -> str:
    try:
        # Python only warns of a pattern such as [[:digit:]], which it reads differently from grep.
        with warnings.catch_warnings(action="error"):
            re.compile(pattern or "")
    except (re.error, OverflowError, RecursionError, Warning) as error:
        raise click.ClickException(
            f"--grep is not a regular expression in Python's syntax: {error}. To search for a "
            "character such as ( [ * or ?, put a backslash before it."
        ) from None
    return pattern or ""
