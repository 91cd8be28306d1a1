"""Test visits that have failed on several servers at once are repeated alone."""

import pytest

from roles.roll.beside_visits import visit_alone
from roles.roll.failure import Outcome, TurnReport
from tests.unit.doubles.examples import FRESH_HOST, RUNNING
from tests.unit.doubles.fake_visits import FakeVisits


@pytest.mark.parametrize(
    ("together", "alone", "attempts", "outcome"),
    [
        ("sessions: logged out", None, 2, Outcome.HEALTHY),
        ("smoke: status 500", "smoke: status 500", 1, Outcome.RESTORED),
        ("readiness: no answer", None, 0, Outcome.RESTORED),
    ],
)
def test_release_fails_only_if_it_fails_alone(
    hosts, monkeypatch, together, alone, attempts, outcome
):
    visits, run = FakeVisits(), hosts.run(restarts="side_by_side")
    visits.finds = alone
    monkeypatch.setattr("roles.roll.visits.Visits", visits.of)
    for name in ("app1", "app2"):
        hosts.surveys[name] = [*FRESH_HOST.splitlines(), *RUNNING]
        run.reports[name] = TurnReport(Outcome.RESTORED, (f"gate failed: {together}",))
    for member in run.members:
        for command in visit_alone._inner(run, member):
            command.function(None, None, *command.args)
    assert len(visits.calls) == attempts
    assert {report.outcome for report in run.reports.values()} == {outcome}
