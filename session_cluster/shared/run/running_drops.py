"""Finds the running releases that drop the schema when they stop."""

from typing import NamedTuple

from roles.agent.slots.facts import SlotFacts
from roles.app.configuration import Configuration
from roles.app.dependencies import has_library
from roles.app.schema_drops import HIBERNATE, database_url, schema_drop
from session_cluster.shared.cluster.accepting import difference_id
from session_cluster.shared.cluster.database_urls import database_name
from session_cluster.shared.run.run import Run
from session_cluster.shared.run.running_apps import RunningApp, restored_app, running_apps

# The library derives the same ID for a drop by Hibernate or EclipseLink.
JPA_DROP = difference_id("schema")


class DropAtStop(NamedTuple):
    """A running app, and its property as NAME=VALUE. That is "" if the app's JAR can't be read."""

    app: RunningApp
    setting: str


def drops_at_stop(run: Run, desired: Configuration) -> list[DropAtStop]:
    """Return the running releases that would drop the desired release's tables when they stop."""
    slots = (slot for server in run.cluster.app for slot in run.facts(server).slots)
    if not any(map(_may_drop_at_stop, slots)):
        return []
    artifact = run.decision.artifact or restored_app(run)[0].artifact
    if not has_library(artifact, HIBERNATE):
        return []
    found = []
    for app in (each for each in running_apps(run) if _may_drop_at_stop(each.slot)):
        if app.jar.unread and not app.slot.is_guarded:
            found.append(DropAtStop(app, ""))
        elif (setting := _setting_of(app)) and _may_share_database(app.configuration, desired):
            found.append(DropAtStop(app, setting))
    return found


def _may_drop_at_stop(slot: SlotFacts) -> bool:
    return bool(slot.process) and (not slot.is_guarded or any(e.at_stop for e in slot.drops))


def _setting_of(app: RunningApp) -> str:
    """Ask the JAR only if the JVM has reported nothing, as one that an earlier kit has started."""
    if app.slot.is_guarded:
        return next(each.setting for each in app.slot.drops if each.at_stop)
    drop = schema_drop(app.configuration)
    return f"{drop.name}={drop.value}" if drop and drop.at_stop else ""


def _may_share_database(running: Configuration, desired: Configuration) -> bool:
    # Ignore the servers, because one server may have several names. The kit may see no URL.
    names = {database_name(database_url(each)) for each in (running, desired)}
    return len(names) == 1 or "" in names
