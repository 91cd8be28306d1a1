"""Lists the database migrations of the revisions on the servers.

A server stores a list of migrations with each revision.
"""

import json
from collections.abc import Sequence
from dataclasses import dataclass

from roles.agent.facts import facts_in
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from session_cluster.features.migrations.analysis.migration import Migration
from session_cluster.features.migrations.verdicts import Verdict, parse_verdicts
from session_cluster.shared.run.run import Run

LIST_SECONDS = 60
LIST_MIGRATIONS_SCRIPT = Script(
    "session_cluster/features/migrations/scripts/list_migrations.sh", inputs="revision files"
)


@dataclass(frozen=True)
class StoredMigrations:
    """A revision's migrations.

    `is_estimate` is true if the server has no list for the revision, and the migrations were
    inferred from the names of the release's files.
    """

    migrations: Sequence[Migration]
    is_estimate: bool = False
    verdicts: Sequence[Verdict] = ()

    @property
    def checksums(self) -> dict[str, str]:
        return {key: each.checksum for each in self.migrations for key in each.keys}


def read_list(
    run: Run, server: Member, revision: str, likely: Sequence[Migration] = ()
) -> StoredMigrations:
    """Read a revision's list of migrations from a server.

    The list may be missing if a previous kit version deployed the revision. This function then
    returns an estimate. It takes `likely`, the migrations of another release, and keeps each
    migration whose file also exists in the requested revision.
    """
    has_list = revision in run.facts(server).with_migrations
    if not has_list and not likely:
        return StoredMigrations(())
    if has_list:
        # A list written by a previous kit version lacks Flyway callbacks, such as afterMigrate.sql.
        # The list has all other migrations, so only the callbacks need to be estimated.
        likely = [each for each in likely if each.is_callback]
    files = "\n".join(dict.fromkeys(each.file for each in likely if each.file))
    variables = {"revision": revision, "files": files}
    result = run.ask(server, LIST_MIGRATIONS_SCRIPT, variables, LIST_SECONDS)
    if not result.succeeded:
        raise RefusedError(
            f"{server.name}: the migrations of {revision} can't be read "
            f"({''.join(result.lines[-1:])}). Check the host, and run this again."
        )
    found = facts_in(result.lines)
    contained = [each for each in likely if each.file in found["contains"]]
    if has_list:
        listed = [Migration(*json.loads(line)) for line in found["listed"]]
        has_callbacks = any(each.is_callback for each in listed)
        migrations = listed if has_callbacks else listed + contained
        return StoredMigrations(migrations, verdicts=parse_verdicts(found["verdict"]))
    return StoredMigrations(contained, is_estimate=bool(contained))
