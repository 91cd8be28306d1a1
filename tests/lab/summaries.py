"""Read from a run's report what the run says about the visitors' sessions."""

import re
from typing import NamedTuple

from session_cluster.shared.visits.followed_session import RETURNING
from tests.lab.reports import report_in

# A site that is `clustered` before and after the run reports only the ended sessions.
COUNTS = re.compile(
    r"(?:([\w ]+) moved, ([\w ]+) still on the old release|in Redis), ([\w ]+) ended\."
)


class Sessions(NamedTuple):
    """None is a count that the run doesn't know, or knows only in part."""

    moved: int | None = 0
    staying: int | None = 0
    ended: int | None = 0


def sessions_in(output):
    summary = report_in(output)["measured"]
    counts = COUNTS.search(summary)
    assert counts, summary
    numbers = counts.groups(default="0")
    return Sessions(*(int(each) if each.strip().isdigit() else None for each in numbers))


def returning_visitors_in(output):
    """Return for each of the run's returning test visitors whether it has kept its session."""
    checks = report_in(output)["health_checks"]
    return [each["passed"] for each in checks if each["check"] == RETURNING]


def failed_requests_in(output):
    return sum(each["failed"] for each in report_in(output)["requests"])
