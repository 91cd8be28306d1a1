"""Reports whether the previous release survives the migrations, and the plan of a deploy."""

from roles.app.artifact import read_artifact
from roles.app.migrations.reading import read_migrations
from session_cluster.commands.check.databases import configuration_of
from session_cluster.commands.check.report import Finding, Previous
from session_cluster.rollout.migrations.comparison import Changes, compare, for_new_release
from session_cluster.rollout.migrations.stored import StoredMigrations
from session_cluster.rollout.migrations.wording import planned
from session_cluster.shared.cluster.settings import Settings

OVERRIDE = (
    " If nothing outside the journey uses what changes either, deploy with --data "
    "migrations=compatible."
)


def changes_between(previous: Settings, settings: Settings) -> Changes:
    old, new = (
        read_migrations(read_artifact(each.jar), configuration_of(each))
        for each in (previous, settings)
    )
    changes = compare(new, [StoredMigrations(old)])
    return for_new_release(changes, configuration_of(settings), settings.migrations)


def answer(jar: str, survives: bool | None, changes: Changes) -> Previous:
    migrations = [
        {"name": each.migration.name, "risk": each.risk, "reason": each.reason}
        for each in changes.new
    ]
    plan = list(planned(changes, introduction="A deploy: "))
    if changes.method == "breaking":
        plan.append(f"Visitors wait once.{OVERRIDE}" if survives else "Visitors wait once.")
    return Previous(jar, survives, migrations, changes.method, plan)


def failure_finding(jar: str, failure: str, changes: Changes) -> Finding:
    """Return what it means that the previous release fails after the migrations."""
    problem = f"After the new release has started, {jar} fails: {failure}"
    if changes.method == "breaking":
        fix = (
            "A deploy stops it in time, but no rollback to it is possible. To avoid that and the "
            "wait, migrate in two steps: docs/database.md."
        )
        return Finding("migration", problem, fix, severity="warning")
    fix = (
        "A deploy would let it serve visitors meanwhile. Deploy with --data migrations=breaking, "
        "or migrate in two steps: docs/database.md."
    )
    return Finding("migration", problem, fix)
