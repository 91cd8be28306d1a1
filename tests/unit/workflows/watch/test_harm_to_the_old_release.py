"""A release fails if it breaks the previous one, but not for faults that it hasn't caused."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from session_cluster.rollout.watch import old_releases


class Release:
    """Its journeys get the listed statuses, and then always the last one."""

    revision = "old"

    def __init__(self, *statuses):
        self.statuses = list(statuses)

    def visits(self, run):
        status = self.statuses.pop(0) if self.statuses[1:] else self.statuses[0]
        error = None if status == 200 else SimpleNamespace(status=status)
        return SimpleNamespace(failed_step=lambda: error, find_journey_error_once=lambda: error)


@pytest.mark.parametrize(
    ("old", "new", "cause"),
    [
        ((200, 500), 200, "probably changed what both share"),
        ((200, 500, 500, 500, 200), 200, "works again with empty caches (members::)"),
        ((500,), 200, None),
        ((200, 500), 500, None),
        ((200, 500, 200), 200, None),
        ((200, 0), 200, None),
    ],
    ids=["database", "cache", "failed before", "outage", "one error", "crash"],
)
def test_journey_shows_harm_and_its_likely_cause(monkeypatch, old, new, cause):
    monkeypatch.setattr(old_releases, "clear_caches", lambda run: [])
    releases = old_releases.OldReleases(Mock(**{"cache_prefixes.return_value": ["members::"]}))
    running = [Release(*old)]
    releases.look_before(running)
    harm = releases.harm(Release(new), running)
    assert cause in harm if cause else harm is None
