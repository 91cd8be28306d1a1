"""The list of its migrations that a server keeps with each revision."""

import json
from collections.abc import Sequence
from dataclasses import dataclass

from roles.agent.facts import facts_in
from roles.app.migrations.migration import Migration
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from session_cluster.shared.run.run import Run

LIST_SECONDS = 60


@dataclass(frozen=True)
class StoredMigrations:
    """A revision's migrations. Without a list, they are an estimate from the names of its files."""

    migrations: Sequence[Migration]
    is_estimate: bool = False

    @property
    def checksums(self) -> dict[str, str]:
        return {key: each.checksum for each in self.migrations for key in each.keys}


def render_list(migrations: Sequence[Migration]) -> str:
    return "".join(
        f"{json.dumps([each.key, each.name, each.file, each.checksum])}\n" for each in migrations
    )


def read_list(
    run: Run, server: Member, revision: str, likely: Sequence[Migration] = ()
) -> StoredMigrations:
    """Return the migrations of a revision; without a list, those of `likely` that it has."""
    has_list = revision in run.facts(server).with_migrations
    if not has_list and not likely:
        return StoredMigrations(())
    if has_list:
        # Earlier kits have not listed these.
        likely = [each for each in likely if each.is_callback]
    files = "\n".join(dict.fromkeys(each.file for each in likely if each.file))
    variables = {"revision": revision, "files": files}
    result = run.ask(server, "list_migrations", variables, LIST_SECONDS)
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
        return StoredMigrations(listed if has_callbacks else listed + contained)
    return StoredMigrations(contained, is_estimate=bool(contained))
