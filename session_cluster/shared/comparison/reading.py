"""Reads the app's running settings from the servers, and pairs them with the desired settings."""

from functools import partial

from roles.agent.slots.environment_file import parse_environment
from roles.app.environment import plain_names
from roles.app.own_files import read_app_files
from roles.engine.member import Member
from roles.engine.steps.once import Once
from roles.redis.app_environment import redis_defaults
from session_cluster.shared.comparison.app_changes import AppChange, AppSetup, read_setup
from session_cluster.shared.run.revision_files import RevisionFiles, running_files
from session_cluster.shared.run.run import Run


def plain_variables(run: Run) -> frozenset[str]:
    """Return the names of the kit's environment variables whose values are safe to print.

    The names are in lower case and without separators, so SERVER_PORT becomes "serverport".
    """
    of_redis = redis_defaults(run.redis.group)
    return plain_names(run.settings, run.settings.uses_tls, of_redis)


def app_changes(run: Run) -> list[AppChange]:
    """Return the configuration changes of the servers that need an update; raises RefusedError.

    Servers on the same revision (a release plus its settings) have the same changes, so the list
    has one entry per revision. A server gets a separate entry if its configuration files have been
    modified since its last successful health check.
    """
    if not run.command.changes_revision:
        return []
    by_state: dict[object, Member] = {}
    for server in run.cluster.app:
        facts = run.facts(server)
        if facts.healthy and run.needs_update(server):
            is_edited = facts.fingerprint != facts.healthy
            by_state.setdefault(server if is_edited else facts.revision, server)
    return [_change_on(run, server) for server in by_state.values()]


def _change_on(run: Run, server: Member) -> AppChange:
    # In a rollback, both the desired and the running configuration must be read from a host. `Once`
    # runs `_desired` in the background, so that the two reads overlap.
    desired = Once(partial(_desired, run, server))
    running = _setup(running_files(run, server))
    return AppChange(running, desired.get(), plain_variables(run), run.command.rolls_back)


def _desired(run: Run, server: Member) -> AppSetup:
    if run.command.installs_jar:
        environment, properties, unit = run.decision.revision_files(server).values()
        app_files = read_app_files(run.settings.app_files)
        return read_setup(parse_environment(environment), properties, unit, app_files)
    return _setup(run.decision.restoration.restored(server).files)


def _setup(files: RevisionFiles) -> AppSetup:
    return read_setup(files.environment, files.properties, files.unit, files.app_files)
