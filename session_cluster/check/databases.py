"""Keeps a check away from the site's database, where the app would run migrations and jobs."""

import re

from roles.app.artifact import Artifact, read_artifact
from roles.app.configuration import Configuration, Entry
from roles.app.dependencies import has_library
from roles.engine.errors import RefusedError
from session_cluster.cluster.secrets import app_secrets
from session_cluster.cluster.settings import Settings

EMBEDDED_DATABASE = re.compile(
    r"jdbc:(h2|hsqldb|derby|sqlite|duckdb):(?!(\w+:)?//|tcp:|ssl:)|r2dbc:h2:(mem|file):"
)
URL = re.compile(r"\b(jdbc|r2dbc):\w|\b(mongodb(\+srv)?|postgres(ql)?|mysql|mariadb|neo4j|bolt)://")
# Canonical names of properties and variables with a server's name, such as DB_HOST.
SERVER = re.compile(
    r"(db|database|datasource|datasourceproperties|pg|postgres|sql|mongo|cassandra|elasticsearch)"
    r"(host|hostname|server|servername|uris?|contactpoints)$"
)
LOOPBACK = re.compile(r"(^|//|@)(localhost|127\.0\.0\.1|\[::1\])(:\d+)?(/[^@]*)?$")
DRIVERS = (
    "postgresql-",
    "mysql-connector",
    "mariadb-java",
    "mssql-jdbc",
    "ojdbc",
    "mongodb-driver",
)
EMBEDDED_DRIVERS = ("h2-", "hsqldb-", "derby-", "sqlite-jdbc")
RISK = "The check starts the app, which would run its migrations and jobs there."
CONSENT = "add --allow-database if the app may change this database."


def _databases(artifact: Artifact, settings: Settings, secrets: dict[str, str]) -> dict[str, Entry]:
    """Return the configured databases, by their URLs without options."""
    configuration = Configuration(artifact, settings, secrets)
    return {
        value.partition("?")[0]: entry
        for name, entry in configuration.entries.items()
        if (value := configuration.value(name)) and (URL.search(value) or SERVER.search(name))
    }


def refuse_site_database(site: Settings, checked: Settings, has_inventory: bool) -> None:
    """Raise RefusedError if the app would use a database that a deploy gives it too.

    `checked` are the settings of the `site` after --data. Only without an inventory is a database
    at localhost taken for the developer's own: it could be a tunnel, or this could be the server.
    """
    artifact, secrets = read_artifact(checked.jar), app_secrets(checked.app_secrets)
    used = _databases(artifact, checked, secrets)
    deployed = _databases(artifact, site, secrets)
    for url, entry in used.items():
        is_local = EMBEDDED_DATABASE.match(url) or (LOOPBACK.search(url) and not has_inventory)
        if url in deployed and not is_local:
            # The URL is left out, because it may contain a password.
            raise RefusedError(
                f"{entry.name} in {entry.source} may be the site's own database. {RISK} Override "
                f"it with a scratch database (--data, see docs/check.md), or {CONSENT}"
            )
    if (
        not used
        and has_library(artifact, *DRIVERS)
        and not has_library(artifact, *EMBEDDED_DRIVERS)
    ):
        raise RefusedError(
            f"{artifact.path.name} has a database driver, but its configuration names no database, "
            f"so its code may connect to the site's own. {RISK} Name a scratch database (--data, "
            f"see docs/check.md), or {CONSENT}"
        )
