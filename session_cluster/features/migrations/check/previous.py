"""Implements `check --previous`, which tests the previous release against the new migrations.

The previous release starts first, on the scratch (disposable) database. The new release then
migrates that database. The report shows whether the previous release still passes the journey (a
test visitor's scripted requests), and how a deploy would proceed.
"""

from collections.abc import Callable, Sequence
from contextlib import ExitStack

import click

from roles.app.artifact import read_artifact
from roles.app.dependencies import missing_session_starters
from roles.engine.errors import RefusedError
from roles.profile import Profile
from session_cluster.commands.check.browser import Browser
from session_cluster.commands.check.databases import configuration_of
from session_cluster.commands.check.instance import AppError, LocalApp
from session_cluster.commands.check.nginx import load_balancer
from session_cluster.commands.check.report import Finding, Previous
from session_cluster.commands.check.settings import local_cluster
from session_cluster.commands.check.stages import Stages
from session_cluster.commands.check.unpacking import unpack_with_probe
from session_cluster.features.migrations.analysis.reading import read_migrations
from session_cluster.features.migrations.check.history import applied
from session_cluster.features.migrations.comparison import Changes, compare, for_new_release
from session_cluster.features.migrations.stored import StoredMigrations
from session_cluster.features.migrations.wording import planned
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.database_urls import EMBEDDED_DATABASE
from session_cluster.shared.cluster.reported_settings import with_reported
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.output.plan import names
from session_cluster.shared.visits.walk import StepFailedError

RECREATE = "create the scratch database again, empty or as a copy of the site's"
UNFIT = f"If an earlier check has changed the schema, {RECREATE}."

OVERRIDE = (
    " If the rest of the previous release also works with the new schema, deploy with --data "
    "migrations=compatible."
)


def try_previous(previous: Settings, stages: Stages) -> bool:
    """Test the previous release, update the report, and return whether the new release started.

    Raises RefusedError if the scratch database is missing, embedded, unreadable or already
    migrated.
    """
    settings, report, jar = stages.settings, stages.report, previous.jar.name
    url = settings.scratch_database_url
    if not url or EMBEDDED_DATABASE.match(url):
        raise RefusedError(
            "--previous needs a database server that both releases can use: set "
            "scratch_database_url (docs/check.md)."
        )
    changes = _changes_between(previous, settings)
    new = [each.migration for each in changes.new if not each.migration.repeats]
    if done := applied(new, settings, stages.app.class_path):
        raise RefusedError(
            f"The scratch database already has {names(done)}, so the check can't show what that "
            f"does to {jar}. The kit undoes no migration: {RECREATE}."
        )
    with ExitStack() as stack:
        trial = Trial(stages, stack)
        if error := trial.start_previous(previous):
            report.add([Finding("migration", f"Before any new migration, {jar} {error}", UNFIT)])
            report.previous = _previous_result(jar, None, changes)
            return False
        has_started = trial.start_new()
        # Test the previous release even if the new release didn't start, because the new release
        # may have run migrations before it failed.
        failure = trial.visit_again()
    is_migrated = has_started and (not new or bool(applied(new, settings, stages.app.class_path)))
    if failure:
        report.add([_failure_finding(jar, failure, changes)])
    elif has_started and not is_migrated:
        problem = f"The new release has started, but the scratch database lacks {names(new)}."
        report.add([Finding("migration", problem, "Check that the app migrates when it starts.")])
    report.previous = _previous_result(jar, False if failure else is_migrated or None, changes)
    return has_started


class Trial:
    """Runs the previous release behind nginx, and the new release without traffic."""

    def __init__(self, stages: Stages, stack: ExitStack) -> None:
        self.stages, self.stack, self.folder = stages, stack, stages.folder / "previous"

    def start_previous(self, settings: Settings) -> str:
        """Start the previous release and run the journey; return the failure, or ""."""
        click.echo("Starting the previous release …", err=True)
        self.folder.mkdir()
        arguments = unpack_with_probe(read_artifact(settings.jar), self.folder).arguments
        cluster = self._cluster(settings)
        try:
            self._old = self._start(cluster, arguments)
        except AppError as error:
            return f"can't run: {error}"
        reported = self._old.reported()
        self.stack.enter_context(load_balancer(cluster, self.folder, reported))
        local = with_reported(cluster.settings, reported)
        url = f"{local.scheme}://{local.site_host}"
        self._old_visitor, self._new_visitor = (
            Browser(local, url, local.visitor_port) for _ in range(2)
        )
        for browser in (self._old_visitor, self._new_visitor):
            self.stack.callback(browser.leave)
        failure = self._failure(self._old_visitor.visit_and_reject_error_pages)
        return failure and f"fails: {failure}"

    def start_new(self) -> bool:
        click.echo("Starting the new release, which migrates …", err=True)
        try:
            self._start(self._cluster(self.stages.settings), self.stages.app.arguments)
        except AppError as error:
            self.stages.report.add([Finding("start", f"In the new release, {error}", error.fix)])
            return False
        return True

    def visit_again(self) -> str:
        """Test the previous release after the migrations; return the first failure, or "".

        The visitor whose session predates the migrations is tested first, then a new visitor.
        """
        failure = self._failure(self._old_visitor.look)
        self._old_visitor.leave()
        return failure or self._failure(self._new_visitor.visit_and_reject_error_pages)

    def _cluster(self, settings: Settings) -> Cluster:
        is_clustered = settings.session_profile.in_redis
        uses_redis = is_clustered and not missing_session_starters(read_artifact(settings.jar))
        port = self.stages.redis.port
        cluster = local_cluster(settings, Profile.CLUSTERED if uses_redis else Profile.STICKY, port)
        return Cluster(cluster.settings, cluster.lb, cluster.app[:1], cluster.redis)

    def _start(self, cluster: Cluster, arguments: Sequence[str]) -> LocalApp:
        port = cluster.settings.app_port
        instance = LocalApp(self.folder / str(port), port, self.stack)
        instance.start(cluster, arguments, self.stages.redis.password)
        instance.wait_until_ready(cluster.settings.readiness_timeout)
        return instance

    def _failure(self, visit: Callable[[], None]) -> str:
        self._old.ignore_errors_so_far()
        try:
            visit()
        except StepFailedError as error:
            logged = self._old.error()
            return f"{error}. The app logged {logged}" if logged else f"{error}."
        return ""


def _changes_between(previous: Settings, settings: Settings) -> Changes:
    old, new = (
        read_migrations(read_artifact(each.jar), configuration_of(each))
        for each in (previous, settings)
    )
    changes = compare(new, [StoredMigrations(old)])
    return for_new_release(changes, configuration_of(settings), settings.migrations)


def _previous_result(jar: str, survives: bool | None, changes: Changes) -> Previous:
    migrations = [
        {"name": each.migration.name, "risk": each.risk, "reason": each.reason}
        for each in changes.new
    ]
    plan = list(planned(changes, introduction="A deploy: "))
    if changes.method == "breaking":
        plan.append(f"Visitors wait once.{OVERRIDE}" if survives else "Visitors wait once.")
    return Previous(jar, survives, migrations, changes.method, plan)


def _failure_finding(jar: str, failure: str, changes: Changes) -> Finding:
    """Return the finding for a previous release that fails after the migrations."""
    problem = f"After the new release has started, {jar} fails: {failure}"
    if changes.method == "breaking":
        fix = (
            "A deploy stops it in time, but no rollback to it is possible. To avoid that and the "
            "wait, migrate in two steps: docs/releases.md."
        )
        return Finding("migration", problem, fix, severity="warning")
    fix = (
        "A deploy would let it serve visitors meanwhile. Deploy with --data migrations=breaking, "
        "or migrate in two steps: docs/releases.md."
    )
    return Finding("migration", problem, fix)
