"""Tells the user what to know about a new site, and what to change before its deploy."""

from collections.abc import Iterator
from os import environ

import click

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import (
    keeps_own_sessions,
    missing_session_starters,
    own_session_store,
)
from roles.app.own_values import TIMEOUTS
from roles.app.spring import canonical
from roles.engine.errors import RefusedError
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
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.database import ddl_warnings
from session_cluster.shared.cluster.jar_checks import refuse_packaged_contradictions
from session_cluster.shared.cluster.journey import variables
from session_cluster.shared.cluster.redis_use import (
    data_without_redis,
    forced_redis_sessions,
    redis_warnings,
)
from session_cluster.shared.comparison.overrides import overrides_of


def explain_sticky(artifact: Artifact, cluster: Cluster) -> None:
    if keeps_own_sessions(artifact):
        click.echo(f"The sessions stay where {own_session_store(artifact)} stores them.")
        return
    for lines in missing_libraries(artifact, missing_session_starters(artifact)):
        click.echo(
            "The app has no Spring Session, so its sessions are in memory (sticky), and a crash "
            f"ends them. To use clustered later:\n{lines}"
        )
    clustered = cluster.settings.model_copy(update={"session_profile": Profile.CLUSTERED})
    for warning in redis_warnings(artifact, clustered):
        click.echo(f"In clustered: {warning}\n")


def site_warnings(artifact: Artifact, cluster: Cluster) -> Iterator[str]:
    """Yield warnings about the site and the app that don't prevent a deploy."""
    settings = cluster.settings
    if settings.server_names and not settings.uses_tls and not settings.nginx_site:
        yield 'The site will use plain HTTP. For HTTPS, set tls = "acme": docs/https.md.'
    # Warn if the kit overrides one of the app's session timeouts. This happens if the app sets
    # different timeouts for Spring Session and Tomcat, because the kit has one setting for both.
    for each in overrides_of(cluster, artifact, {}):
        if canonical(each.name) in map(canonical, TIMEOUTS):
            yield each.sentence
    yield from forced_redis_sessions(artifact, settings)
    yield from data_without_redis(artifact, settings)
    yield from missing_database(artifact, settings)
    yield from ddl_warnings(artifact, settings)
    configuration = Configuration(artifact, settings, {})
    if jobs := list(unlocked_job_warnings(artifact, configuration, len(cluster.app))):
        yield "\n".join([*jobs, LOCK_ADVICE])


def app_errors(artifact: Artifact, cluster: Cluster) -> Iterator[str]:
    """Yield what to change in the app, in its settings and in this machine's environment."""
    yield from missing_libraries(
        artifact, missing_session_starters(artifact) if cluster.redis else ()
    )
    yield from placeholder_advice(artifact)
    try:
        refuse_packaged_contradictions(artifact, cluster.settings)
    except RefusedError as error:
        yield str(error)
    yield from redis_warnings(artifact, cluster.settings)
    for name in variables(cluster.settings.journey):
        if name not in environ:
            yield f"Put the test user's password into the variable {name}."
    for name in cluster.settings.app_secrets:
        if name not in environ:
            yield f"Put the database's password into the variable {name}."
