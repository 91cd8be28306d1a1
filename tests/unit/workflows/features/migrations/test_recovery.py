"""What the recovery from a failed release does and advises, once a migration has run."""

from contextlib import nullcontext
from unittest.mock import Mock

import pytest

from roles.profile import Profile
from session_cluster.rollout import recovery
from session_cluster.rollout.migration_log import RAN
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Goal, Plan, Problem, Slot, Step, StepError
from tests.unit.doubles.examples import UPLOAD

SERVERS = ("app1", "app2")
PREVIOUS = dict.fromkeys(SERVERS, ("0ld.1", Profile.STICKY))
KEEP_MIGRATIONS = "The next release must have the completed migrations unchanged"


class FailedRelease:
    """A release that has migrated the database, and has failed in its watch."""

    def __init__(self, hosts, patch):
        self.hosts, self.goals = hosts, []
        self.previous_release_starts, self.failing_servers = True, set()
        self.migrates = "compatible"
        migrations = {("app1", "V2__change.sql"): RAN}
        self.record = Mock(started=True, releases={"app1": "2ew"}, migrations=migrations)
        observer = Mock()
        observer.previous_revisions.return_value = PREVIOUS
        observer.releases.return_value = dict.fromkeys(SERVERS, "0ld")
        patch.setattr(recovery, "Observer", lambda run: observer)
        patch.setattr(recovery, "fresh_caches", lambda run: nullcontext())

    def recover(self, journey=UPLOAD):
        """Return what the recovery says; `goals` then has the rollouts that have succeeded."""
        failed = Mock(goal=Goal("run", (8080,)), planned_migration=self.migrates, start_pages=None)
        error = StepError(Step(Action.WATCH), [Problem("app1", "it is worse")])
        run = self.hosts.run(journey=journey)
        run.record = self.record
        recovering = recovery.Recovery(run, self._rollout_for)
        return " ".join(recovering.recover(failed, error))

    def _rollout_for(self, goal):
        def execute():
            if goal.revisions and not self.previous_release_starts:
                raise StepError(Step(Action.CHECK), [Problem("app1", "no column title")])
            self.goals.append(goal)

        rollout = Mock(goal=goal, execute=execute, plan=Plan())
        rollout.site.slots = [
            Slot(server, "blue", state="active", revision="0ld.1") for server in SERVERS
        ]
        rollout.checks.tester.find_journey_error = lambda slot: (
            "status 500" if slot.server in self.failing_servers else None
        )
        return rollout


@pytest.fixture
def release(hosts, monkeypatch):
    return FailedRelease(hosts, monkeypatch)


def test_previous_release_returns_if_it_works_with_the_migrated_database(release):
    said = release.recover()
    assert [goal.revisions for goal in release.goals] == [PREVIOUS]
    assert "V2__change.sql" in said and KEEP_MIGRATIONS in said


def test_release_stays_if_the_previous_one_fails_with_the_migrated_database(release):
    release.migrates, release.previous_release_starts = "breaking", False
    said = release.recover()
    assert [(goal.revisions, goal.draining) for goal in release.goals] == [({}, "force")]
    assert "no column title" in said


def test_release_stays_after_a_breaking_migration_if_the_journey_proves_nothing(release):
    release.migrates = "breaking"
    release.recover(journey=[{"get": "/"}])
    assert [goal.revisions for goal in release.goals] == [{}]


@pytest.mark.parametrize(("failing", "skipped"), [({"app2"}, {"app2"}), (set(SERVERS), set())])
def test_servers_that_fail_now_get_no_visitors_unless_all_do(release, failing, skipped):
    release.failing_servers = failing
    said = release.recover()
    assert set(release.goals[-1].failing) == skipped
    assert KEEP_MIGRATIONS not in said
