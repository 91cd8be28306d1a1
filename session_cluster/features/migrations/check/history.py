"""Reads the migration history of the scratch (disposable) database, using probe/History.java."""

import subprocess
from collections.abc import Sequence

from roles.app.log import masked, root_cause
from roles.engine.errors import RefusedError
from session_cluster.commands.check.databases import configuration_of
from session_cluster.commands.check.processes import program
from session_cluster.commands.check.scratch import scratch_password
from session_cluster.features.migrations.analysis.class_path import on_class_path
from session_cluster.features.migrations.analysis.migration import Migration
from session_cluster.shared.cluster.database_urls import address, password_in
from session_cluster.shared.cluster.settings import Settings

HISTORY = "sessioncluster.probe.History"
TABLES = {
    "spring.flyway.table": "flyway_schema_history",
    "spring.liquibase.database-change-log-table": "databasechangelog",
}
READ_SECONDS = 120


def applied(
    migrations: Sequence[Migration], settings: Settings, class_path: str
) -> list[Migration]:
    """Return those of `migrations` that have been applied to the scratch database.

    `class_path` has the probe and the app's database driver. Raises RefusedError if the database
    can't be read.
    """
    if not migrations:
        return []
    rows = _read_history(settings, class_path)
    return [each for each in migrations if any(_matches_history_row(each, row) for row in rows)]


def _matches_history_row(migration: Migration, row: str) -> bool:
    if "::" in row:
        return on_class_path(row) == migration.key
    return f"/{row}".endswith((f"/{migration.name}", f".{migration.name}"))


def _read_history(settings: Settings, class_path: str) -> set[str]:
    """Return an identifier for each applied migration.

    A Flyway migration is identified by its script path or class name, and a Liquibase change set by
    `file::id::author`.
    """
    configuration, url = configuration_of(settings), settings.scratch_database_url
    tables = [configuration.value(name) or default for name, default in TABLES.items()]
    password = scratch_password(settings)
    try:
        result = subprocess.run(
            [program("java"), "-XX:TieredStopAtLevel=1", "-cp", class_path, HISTORY, *tables],
            env={"url": url, "user": settings.scratch_database_user, "password": password},
            capture_output=True,
            errors="replace",
            timeout=READ_SECONDS,
            check=True,
        )
    except subprocess.SubprocessError as error:
        cause = f"no answer in {READ_SECONDS} s"
        if isinstance(error, subprocess.CalledProcessError):
            cause = root_cause(error.stderr)
        raise RefusedError(
            f"The scratch database at {address(url)} can't be read: "
            f"{masked(cause, [password, password_in(url)])}. Start or create it, or correct "
            "scratch_database_url, its user or its password."
        ) from None
    rows = (line.split("\t") for line in result.stdout.splitlines())
    return {"::".join(fields) for kind, *fields in rows if kind == "applied"}
