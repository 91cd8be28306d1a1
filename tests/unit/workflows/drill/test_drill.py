"""A drill needs a staging site or a confirmation, and counts what visitors notice."""

from types import SimpleNamespace

import pytest

from roles.engine.errors import RefusedError
from session_cluster.commands.drill.impact import watching
from session_cluster.commands.drill.steps import refuse_unconfirmed
from session_cluster.shared.visits.walk import StepFailedError
from tests.unit.doubles.examples import cluster


def test_drill_needs_staging_or_the_name_of_the_app(hosts):
    refuse_unconfirmed(hosts.run("drill", staging=True))
    refuse_unconfirmed(hosts.run("drill", app_name="shop", drill_confirm="shop"))
    for answer in ("", "yes"):
        with pytest.raises(RefusedError, match="drill_confirm=shop"):
            refuse_unconfirmed(hosts.run("drill", app_name="shop", drill_confirm=answer))


def test_errors_and_lost_sessions_are_told_apart():
    settings = cluster().settings

    def visitor(*are_passing):
        errors = [StepFailedError(1, settings.journey[-1], "", "", each) for each in are_passing]

        def look():
            if errors:
                raise errors.pop(0)

        return SimpleNamespace(cookies={}, look=look)

    with watching(settings, [visitor(), visitor(True, True), visitor(False)]) as noticed:
        pass
    assert (noticed.requests, noticed.failed, noticed.sessions_lost) == (5, 2, 1)
    assert noticed.recovered and noticed.longest_wait_seconds > 0
