"""Prevents the `check` command from using the deployed site's database.

The command starts the app as a test, and the app would run its migrations and jobs on that
database.
"""

import os
import re
from collections.abc import Collection

from roles.app.artifact import read_artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import has_library
from roles.engine.errors import RefusedError
from session_cluster.shared.cluster.database_urls import (
    DRIVERS,
    EMBEDDED_DATABASE,
    EMBEDDED_DRIVERS,
    MONGO_DRIVER,
    databases,
)
from session_cluster.shared.cluster.secrets import app_secrets
from session_cluster.shared.cluster.settings import Settings

LOOPBACK = re.compile(r"(^|//|@)(localhost|127\.0\.0\.1|\[::1\])(:\d+)?(/[^@]*)?$")
RISK = "The check starts the app, which would run its migrations and jobs there."
CONSENT = "add --allow-database if the app may change this database."


def configuration_of(settings: Settings) -> Configuration:
    """Return the app's Spring properties, using "" for secrets missing from the environment."""
    secrets = {name: os.environ.get(name, "") for name in settings.app_secrets}
    return Configuration(read_artifact(settings.jar), settings, secrets)


def refuse_site_database(
    site: Settings, checked: Settings, has_inventory: bool, replaced: Collection[str] = ()
) -> None:
    """Raise RefusedError if the checked app would use the deployed site's database.

    `site` holds the deployed site's settings, and `checked` holds the same settings with the --data
    overrides applied. `replaced` holds the canonical names of the Spring properties that already
    point to the scratch (disposable) database.

    A database at localhost is allowed if there is no inventory, because it is then assumed to be a
    development database. With an inventory, localhost is checked like any other host. The local
    port could be a tunnel to the site's database, or this machine could be one of the site's
    servers.
    """
    artifact, configuration = read_artifact(checked.jar), configuration_of(checked)
    used = {name: url.partition("?")[0] for name, url in databases(configuration).items()}
    deployed = {url.partition("?")[0] for url in databases(configuration_of(site)).values()}
    for name, url in used.items():
        is_local = EMBEDDED_DATABASE.match(url) or (LOOPBACK.search(url) and not has_inventory)
        if url in deployed and not is_local and name not in replaced:
            entry = configuration.entries[name]
            advice = (
                "scratch_database_url doesn't replace it: override it with --data"
                if replaced
                else "Set scratch_database_url"
            )
            # The URL is left out, because it may contain a password.
            raise RefusedError(
                f"{entry.name} in {entry.source} may be the site's own database. {RISK} {advice} "
                f"(docs/check.md), or {CONSENT}"
            )
    has_driver = has_library(artifact, *DRIVERS, MONGO_DRIVER)
    if has_driver and not (used or replaced or has_library(artifact, *EMBEDDED_DRIVERS)):
        # `app_secrets` raises RefusedError for a missing secret. Report that error first, because
        # the missing secret may hold the database's URL.
        app_secrets(checked)
        raise RefusedError(
            f"{artifact.path.name} has a database driver, but its configuration names no database, "
            f"so its code may connect to the site's own. {RISK} Set scratch_database_url "
            f"(docs/check.md), or {CONSENT}"
        )
