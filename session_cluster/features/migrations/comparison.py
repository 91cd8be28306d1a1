"""Compares the database migrations of the desired revision and of the running revisions.

The result decides whether the old release may keep running while the new one migrates the database.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache
from posixpath import dirname
from typing import Literal

from pyinfra.api.state import StateStage

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.hibernate import schema_mode
from roles.app.revisions import has_stored_revision, revisions_after
from roles.app.schema_drops import schema_drop
from roles.engine.member import Member
from roles.engine.steps.once import Once
from session_cluster.features.migrations.analysis.judging import judge
from session_cluster.features.migrations.analysis.migration import (
    CALLBACK_KEY,
    UNREADABLE_KEY,
    Judgement,
    Migration,
    applied_checksum,
    edited,
    pending,
)
from session_cluster.features.migrations.stored import (
    StoredMigrations,
    read_list,
)
from session_cluster.features.migrations.verdicts import ANY_RELEASE, Verdict
from session_cluster.shared.run.run import Run
from session_cluster.shared.run.running_drops import JPA_DROP, drops_at_stop

Method = Literal["", "compatible", "breaking"]
Setting = Literal["auto", "compatible", "breaking"]
HIBERNATE_UPDATES = (
    "With ddl-auto=update, Hibernate changes the schema in ways that the kit can't see."
)


@dataclass(frozen=True)
class Changes:
    """The database changes of a deploy or rollback, and how to roll them out.

    `method` is "compatible" if the old release may keep running during the migrations, "breaking"
    if the old release must stop first, and "" if there is nothing to migrate.

    `left` holds the migrations that remain applied in the database although the desired revision
    lacks them, as after a rollback. `unseen` holds messages about possible schema changes that the
    kit can't analyse. `doubts` holds warnings that the kit may not have found all migrations.

    `drops_schema` is true if the new release drops the tables at its start, or the old one at its
    stop. The old release must then stop first, or it would take the new release's tables with it.

    `crossed` names the changes in the database that may break a rollback's release.
    """

    new: Sequence[Judgement] = ()
    edited: Sequence[Migration] = ()
    left: Sequence[Migration] = ()
    unseen: Sequence[str] = ()
    method: Method = ""
    doubts: Sequence[str] = ()
    drops_schema: bool = False
    crossed: Sequence[str] = ()

    @property
    def judged_method(self) -> Method:
        if self.drops_schema or any(each.risk != "compatible" for each in self.new):
            return "breaking"
        return "compatible" if self.new or self.unseen else ""


def compare(desired: Sequence[Migration], running: Sequence[StoredMigrations]) -> Changes:
    """Return how the `desired` migrations differ from those of any running revision."""
    in_jar = [each for each in desired if not each.is_outside]
    new = {each.key for old in running for each in pending(in_jar, old.checksums)}
    changed = {each.key for old in running for each in edited(in_jar, old.checksums)}
    new |= {each.key for old in running for each in _from_other_folders(in_jar, old)}
    keys = {key for each in desired for key in each.keys}
    left = {
        each.key: each
        for old in running
        for each in old.migrations
        if keys.isdisjoint(each.keys) and not each.key.startswith((UNREADABLE_KEY, CALLBACK_KEY))
    }
    unseen = [
        f"The kit can't see the migrations in {e.name}."
        for e in desired
        if e.is_outside and not e.doubt
    ]
    if any(old.is_estimate for old in running):
        unseen.append(
            "An earlier kit has installed the running release, so changes within a migration's "
            "file go unnoticed this time."
        )
    earlier = [each for each in desired if each.key not in new]
    due = [each for each in in_jar if each.key in new or each.always_runs]
    applied = {key: checksum for old in running for key, checksum in old.checksums.items()}
    repeated = [each for each in due if applied_checksum(each, applied) is not None]
    # `judge` derives the current schema from the SQL of the applied migrations. The migrations in
    # `left` are applied, but the new JAR lacks their SQL. Pass them with an empty text, which tells
    # `judge` that their effect on the schema is unknown.
    left_without_sql = [replace(each, text="") for each in left.values()]
    judged = judge(due, [*left_without_sql, *earlier], repeated)
    return Changes(
        # Besides the new migrations, `judged` has old migrations that run at every start, such as
        # Liquibase's runAlways changesets. The running release already works with these old
        # migrations, so report them only if they are rated as breaking.
        [each for each in judged if each.migration.key in new or each.risk == "breaking"] or (),
        [each for each in in_jar if each.key in changed],
        list(left.values()),
        unseen,
        doubts=tuple(dict.fromkeys(each.doubt for each in desired if each.doubt)),
    )


def _from_other_folders(desired: Sequence[Migration], running: StoredMigrations) -> list[Migration]:
    """Return the desired migrations that reuse the version of a migration in another folder.

    For example, the running revision has db/h2/V1__init.sql, and the desired revision has
    db/mysql/V1__init.sql. If the two files differ in content, the MySQL file counts as new.
    """
    listed = {each.key: each for each in running.migrations}
    return [
        each
        for each in desired
        if (old := listed.get(each.key))
        if dirname(old.file) != dirname(each.file) and old.checksum != each.checksum
    ]


def for_new_release(changes: Changes, configuration: Configuration, setting: Setting) -> Changes:
    """Add Hibernate's possible schema changes, and choose the rollout method.

    `setting` is the value of the setting `migrations`.
    """
    if schema_mode(configuration) == "update":
        changes = replace(changes, unseen=[*changes.unseen, HIBERNATE_UPDATES])
    return _with_method(changes, setting)


def _with_method(changes: Changes, setting: Setting) -> Changes:
    return replace(changes, method=changes.judged_method if setting == "auto" else setting)


def _replaced(run: Run) -> dict[str, Member]:
    """Map each revision that the rollout replaces to a server that has the revision."""
    return {
        revision: server
        for server in run.cluster.app
        if (revision := run.facts(server).revision)
        and has_stored_revision(run.facts(server), revision)
        if revision != run.decision.revision and run.needs_update(server)
    }


def _of_deploy(run: Run, artifact: Artifact, replaced: dict[str, Member]) -> Changes:
    desired, setting = run.migrations.planned(), run.settings.migrations
    changes = compare(desired, [read_list(run, s, name, desired) for name, s in replaced.items()])
    configuration = Configuration(artifact, run.settings, run.decision.secrets)
    # Without the allowance, the new JVM would stop instead, so the old one can keep serving.
    drops_at_start = schema_drop(configuration) and JPA_DROP in run.settings.accepted_differences
    if drops_at_start or any(each.setting for each in drops_at_stop(run, configuration)):
        return replace(changes, drops_schema=True, method="breaking")
    if all(run.facts(server).release == run.decision.release for server in replaced.values()):
        # The JAR is unchanged, and only the settings differ. There can still be new migrations, if
        # the settings point Flyway or Liquibase to another location.
        return _with_method(replace(changes, unseen=()), setting if changes.new else "auto")
    return for_new_release(changes, configuration, setting)


def _of_first_deploy(run: Run) -> Changes:
    """Return a `Changes` that holds only the warnings for a site's first deploy.

    For example, the kit warns if the app uses Flyway but no migration files were found. A first
    deploy needs no compatibility check, because no old release is running.
    """
    if any(run.facts(server).revision for server in run.cluster.app):
        return Changes()
    placeholders = (each for each in run.migrations.planned() if each.is_opaque)
    return Changes(doubts=tuple(dict.fromkeys(each.doubt for each in placeholders if each.doubt)))


def verdicts_on(
    changes: Changes, setting: Setting, release: str, running: Sequence[str]
) -> Iterator[Verdict]:
    """Yield the verdicts of a deploy that replaces the releases in `running` with `release`."""
    for each in changes.new:
        if each.risk == "compatible" and setting != "breaking":
            survivors = [ANY_RELEASE]
        else:
            # The operator vouches for the running releases, but not for those before them.
            survivors = list(running) if setting == "compatible" else []
        yield Verdict(each.migration.key, each.migration.checksum, each.migration.name, survivors)
    if setting == changes.method == "breaking" and not changes.new:
        name = f"those of {release}, which was deployed with migrations=breaking"
        yield Verdict(f"release:{release}", "", name, [release])


def compare_for_rollback(
    release: str, target: StoredMigrations, later: Sequence[StoredMigrations]
) -> Changes:
    """Return what the `later` revisions have left in the database of the restored `release`."""
    known = target.checksums
    applied = {each.key: each for old in later for each in old.migrations}
    left = [each for key, each in applied.items() if key not in known and not each.is_callback]
    verdicts = [each for old in later for each in old.verdicts]
    judged = {each.key for each in verdicts}
    breaking = (
        each.name
        for each in verdicts
        if each not in target.verdicts and known.get(each.key) != each.checksum
        if each.may_break(release)
    )
    # An earlier kit stored no verdicts, and no plan has judged a migration in a new location.
    unjudged = (each.name for each in left if judged.isdisjoint(each.keys))
    return Changes(left=left, crossed=sorted({*breaking, *unjudged}))


def _of_rollback(run: Run, replaced: dict[str, Member]) -> Changes:
    all_facts = {server.name: run.facts(server) for server in run.cluster.app}
    # A server that has joined later lacks the verdicts of earlier deploys.
    servers = sorted(run.cluster.app, key=lambda server: -len(run.facts(server).history))

    def read(revision: str, likely: Sequence[Migration] = ()) -> StoredMigrations:
        holders = (each for each in servers if has_stored_revision(run.facts(each), revision))
        return read_list(run, next(holders, servers[0]), revision, likely)

    # The database also keeps the migrations of the revisions that were rolled back before.
    target = run.decision.revision
    later = list(map(read, dict.fromkeys([*revisions_after(all_facts, target), *replaced])))
    if not any(each.migrations or each.verdicts for each in later):
        return Changes()
    stored = read(target, [each for old in later for each in old.migrations])
    changes = compare_for_rollback(run.decision.release, stored, later)
    return replace(changes, crossed=()) if run.settings.migrations == "compatible" else changes


def _find_changes(run: Run) -> Changes:
    artifact = run.decision.artifact
    if not run.command.changes_revision:
        return Changes()
    if not (replaced := _replaced(run)):
        return _of_first_deploy(run)
    if not artifact:
        return _of_rollback(run, replaced)
    changes = _of_deploy(run, artifact, replaced)
    running = [run.facts(server).release or "" for server in replaced.values()]
    setting, release = run.settings.migrations, run.decision.release
    run.migrations.verdicts = list(verdicts_on(changes, setting, release, running))
    return changes


@cache
def _changes(run: Run, stage: StateStage) -> Once[Changes]:
    return Once(lambda: _find_changes(run))


def changes_of(run: Run) -> Changes:
    """Return the database changes, as determined before the rollout; raises RefusedError."""
    return _changes(run, run.stage).get()
