"""Reports whether the previous release survives the migrations, and the plan of a deploy."""

from dataclasses import replace

from roles.app.artifact import read_artifact
from roles.app.migrations.reading import read_migrations, schema_mode
from session_cluster.check.databases import configuration_of
from session_cluster.check.report import Finding, Previous
from session_cluster.cluster.settings import Settings
from session_cluster.migrations.comparison import HIBERNATE_UPDATES, Changes, compare
from session_cluster.migrations.stored import Stored
from session_cluster.migrations.wording import planned

OVERRIDE = (
    " If nothing outside the journey uses what changes either, deploy with --data "
    "migrations=compatible."
)


def changes_between(previous: Settings, settings: Settings) -> Changes:
    old, new = (
        read_migrations(read_artifact(each.jar), configuration_of(each))
        for each in (previous, settings)
    )
    changes = compare(new, [Stored(old)])
    if schema_mode(configuration_of(settings)) == "update":
        changes = replace(changes, unseen=[*changes.unseen, HIBERNATE_UPDATES])
    setting = settings.migrations
    return replace(changes, method=changes.judged_method if setting == "auto" else setting)


def answer(jar: str, survives: bool | None, changes: Changes) -> Previous:
    migrations = [
        {"name": each.migration.name, "risk": each.risk, "reason": each.reason}
        for each in changes.new
    ]
    # The plan's last sentence is what the rollout does.
    plan = list(planned(changes))
    if changes.method:
        plan[-1] = f"A deploy: {plan[-1]}"
    if changes.method == "breaking":
        plan.append("Visitors wait once." + OVERRIDE * bool(survives))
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
