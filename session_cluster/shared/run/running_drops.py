"""Finds the running releases that would drop the new release's tables when they stop."""

from typing import NamedTuple

from roles.app.configuration import Configuration
from roles.app.dependencies import has_library
from roles.app.schema_drops import HIBERNATE, SchemaDrop, database_url, drops_in
from session_cluster.shared.cluster.database_urls import database_name
from session_cluster.shared.run.run import Run
from session_cluster.shared.run.running_apps import RunningApp, restored_app, running_apps


class DropAtStop(NamedTuple):
    """A running app and its property. `drop` is None if the app's JAR can't be read."""

    app: RunningApp
    drop: SchemaDrop | None


def drops_at_stop(run: Run, desired: Configuration) -> list[DropAtStop]:
    """Only Hibernate drops at a stop, so any other app costs no round trip."""
    artifact = run.decision.artifact or restored_app(run)[0].artifact
    if not has_library(artifact, HIBERNATE):
        return []
    found = []
    for app in (each for each in running_apps(run) if each.slot.process):
        if app.jar.unread:
            found.append(DropAtStop(app, None))
        elif _may_share_database(app.configuration, desired):
            drops = drops_in(app.jar.artifact, app.configuration, app.jar.read)
            found += [DropAtStop(app, each) for each in drops if each.at_stop]
    return found


def _may_share_database(running: Configuration, desired: Configuration) -> bool:
    # Ignore the servers, because one server may have several names.
    return database_name(database_url(running)) == database_name(database_url(desired))
