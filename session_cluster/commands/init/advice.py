"""Tells the user what to know about a new site, and what to change before its deploy."""

from collections.abc import Iterator
from os import environ
from pathlib import Path

import click

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import (
    keeps_own_sessions,
    missing_session_starters,
    own_session_store,
)
from roles.app.sandbox_paths import forbidden_paths
from roles.engine.errors import RefusedError
from roles.engine.short_messages import shortened
from roles.profile import Profile
from session_cluster.commands.init.app import (
    missing_libraries,
    placeholder_advice,
)
from session_cluster.commands.init.database import (
    LOCK_ADVICE,
    missing_database,
    unlocked_job_warnings,
)
from session_cluster.commands.init.profiles import undecided_profiles
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.database import ddl_warnings
from session_cluster.shared.cluster.jar_checks import refuse_packaged_contradictions
from session_cluster.shared.cluster.journey import variables
from session_cluster.shared.cluster.redis_use import (
    data_without_redis,
    forced_redis_sessions,
    redis_warnings,
)
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.cluster.staging import (
    inherited_servers,
    inherited_servers_error,
    is_on_own_host,
    is_staging,
)
from session_cluster.shared.comparison.overrides import example_environment

# The variables that systemd or Spring Boot gives to every app.
PROVIDED = (
    *("HOME", "USER", "LOGNAME", "PATH", "LANG", "PID"),
    *("STATE_DIRECTORY", "LOGS_DIRECTORY", "CACHE_DIRECTORY"),
)
MOST_NAMED = 10


def explain_sticky(artifact: Artifact, cluster: Cluster) -> None:
    if keeps_own_sessions(artifact):
        click.echo(f"The sessions stay where {own_session_store(artifact)} stores them.")
        return
    for lines in missing_libraries(artifact, missing_session_starters(artifact)):
        click.echo(
            "The app has no Spring Session, so its sessions are in memory (sticky), and a crash "
            f"ends them. To use clustered later:\n{lines}\n"
            'Then add a host to `redis` in the inventory, and set session_profile to "clustered".\n'
        )
    clustered = cluster.settings.model_copy(update={"session_profile": Profile.CLUSTERED})
    for warning in redis_warnings(artifact, clustered):
        click.echo(f"In clustered: {warning}\n")


def site_warnings(artifact: Artifact, cluster: Cluster) -> Iterator[str]:
    """Yield warnings about the site and the app that don't prevent a deploy."""
    settings = cluster.settings
    if settings.server_names and not settings.uses_tls and not settings.nginx_site:
        yield 'The site will use plain HTTP. For HTTPS, set tls = "acme": docs/growing.md.'
    yield from forced_redis_sessions(artifact, settings)
    yield from data_without_redis(artifact, settings)
    yield from missing_database(artifact, settings)
    yield from _unset_variables(artifact, cluster)
    yield from ddl_warnings(artifact, settings)
    yield from (each.sentence for each in forbidden_paths(artifact, settings, {}))
    configuration = Configuration(artifact, settings, {})
    if jobs := list(unlocked_job_warnings(artifact, configuration, len(cluster.app))):
        yield "\n".join([*jobs, LOCK_ADVICE])


def _unset_variables(artifact: Artifact, cluster: Cluster) -> Iterator[str]:
    """Yield a warning, not an error, because Spring resolves only the properties that are read."""
    environment = dict.fromkeys((*PROVIDED, *cluster.settings.app_secrets), "")
    environment |= example_environment(cluster, artifact, {})
    configuration = Configuration(artifact, cluster.settings, environment)
    users = {
        variable: entry.name
        for entry in configuration.entries.values()
        # A variable's value may be a secret, and Logback has its own variables for patterns.
        if entry.source not in ("app_secrets", "app_env_file")
        and not entry.name.startswith("logging.pattern.")
        for variable in configuration.unset_variables(entry.text)
    }
    named = [f"${{{shortened(name)}}} (in {shortened(user)})" for name, user in users.items()]
    if named:
        more = f" and {len(named) - MOST_NAMED} more" if named[MOST_NAMED:] else ""
        yield (
            f"Nothing sets {', '.join(named[:MOST_NAMED])}{more}, so the app may not start. Set "
            "each variable in app_environment, app_secrets or app_env_file: docs/apps.md."
        )


def _staging_errors(artifact: Artifact, settings: Settings, inventory: Path) -> Iterator[str]:
    if not is_staging(settings, inventory):
        return
    inherited = inherited_servers(artifact, settings, {}, Settings.model_fields)
    # Whether localhost is production's host is left to the dry run, which knows the addresses.
    if servers := [each for each in inherited if not is_on_own_host(each)]:
        yield inherited_servers_error(servers, inventory)


def app_errors(artifact: Artifact, cluster: Cluster, inventory: Path) -> Iterator[str]:
    """Yield what to change in the app, in its settings and in this machine's environment."""
    yield from missing_libraries(
        artifact, missing_session_starters(artifact) if cluster.redis else ()
    )
    yield from undecided_profiles(artifact, cluster.settings)
    yield from placeholder_advice(artifact, cluster.settings.active_profiles)
    try:
        refuse_packaged_contradictions(artifact, cluster.settings)
    except RefusedError as error:
        yield str(error)
    yield from redis_warnings(artifact, cluster.settings)
    yield from _staging_errors(artifact, cluster.settings, inventory)
    for name in variables(cluster.settings.journey):
        if name not in environ:
            yield f"Put the test user's password into the variable {name}."
    for name in cluster.settings.app_secrets:
        if name not in environ:
            yield f"Put the database's password into the variable {name}."
