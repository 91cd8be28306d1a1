"""Tells the rollout how a release migrates the database, and stores its list of migrations."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from roles.engine.member import Member
from session_cluster.features.migrations.comparison import changes_of
from session_cluster.features.migrations.stored import desired_migrations
from session_cluster.features.migrations.wording import planned
from session_cluster.rollout.extensions import Extensions
from session_cluster.shared.output.plan import Topic, names
from session_cluster.shared.run.run import Run


def app_started(run: Run, server: Member, locations: Sequence[str]) -> Iterator[str]:
    migrations = desired_migrations(run)
    migrations.reported[server.name] = tuple(locations)
    if run.facts(server).revision and (unplanned := migrations.unplanned(server.name)):
        yield (
            f"the app has migrations that the plan has not judged: {names(unplanned)}. The next "
            "plan knows their location"
        )


def recovery_advice(run: Run) -> Iterator[str]:
    if left := changes_of(run).left:
        yield (
            f"That release may fail because of {names(left)}, which the database keeps. Deploy a "
            "fix on top of the current release instead."
        )


EXTENSIONS = Extensions(
    rollout_sections=lambda runner: [(Topic.DATABASE, planned(changes_of(runner.run)))],
    goal=lambda run, goal: replace(goal, migrates=changes_of(run).method),
    revision_files=lambda run, server: desired_migrations(run).files(server.name),
    app_started=app_started,
    recovery_advice=recovery_advice,
)
