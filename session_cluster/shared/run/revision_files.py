"""Reads the files of a revision from an app server."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache

from roles.agent.queries import read_settings
from roles.agent.queries.read_settings import SettingsQuery
from roles.agent.slots.candidate import decoded_files
from roles.agent.slots.environment_file import Environment, parse_environment
from roles.agent.slots.facts import SlotFacts
from roles.app.passwords import SECRET_NAME, passwords_in_urls, secrets_in_text
from roles.engine.agent import call_of
from roles.engine.errors import RefusedError
from roles.engine.known_secrets import remember
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from session_cluster.shared.run.hosts import ClusterHosts

READING_TIMEOUT = 60


@dataclass(frozen=True, repr=False)
class RevisionFiles:
    """A revision's settings, with their secrets. `app_files` maps names to content."""

    environment: Environment
    properties: str
    unit: str
    app_files: Mapping[str, bytes]


def running_files(hosts: ClusterHosts, server: Member) -> RevisionFiles:
    """Return the files that are installed for the active slot, including manual edits."""
    return _read(hosts, server, SettingsQuery(), hosts.facts(server).fingerprint)


def stored_files(hosts: ClusterHosts, server: Member, revision: str) -> RevisionFiles:
    """Return a stored revision's files, from another server if `server` doesn't have it."""
    holders = (
        each
        for each in (server, *hosts.cluster.app)
        if any(kept.name == revision for kept in hosts.facts(each).revisions)
    )
    holder = next(holders, server)
    return _read(hosts, holder, SettingsQuery(revision), hosts.facts(holder).fingerprint)


def slot_files(hosts: ClusterHosts, server: Member, slot: SlotFacts) -> RevisionFiles:
    """Return the files with which a slot has passed its health checks."""
    return _read(hosts, server, SettingsQuery(slot=slot.name), slot.fingerprint)


@cache
def _read(
    hosts: ClusterHosts, server: Member, query: SettingsQuery, fingerprint: str | None
) -> RevisionFiles:
    """`fingerprint` is only a cache key, so that a server is read again after it has changed."""
    call = call_of(read_settings.main, hosts.paths.layout, query)
    reply = reply_in(read_settings.SettingsFiles, hosts.ask(server, *call, READING_TIMEOUT))
    if isinstance(reply, NoReply):
        raise RefusedError(
            f"{server.name}: can't read the app's settings ({reply.reason}). "
            "See `session-cluster status`, and run the command again."
        )
    found = decoded_files(reply.lines)
    text, properties, unit = (
        found.pop(name, b"").decode(errors="replace")
        for name in ("environment", "properties", "unit")
    )
    environment = parse_environment(text)
    remember(
        value
        for name, value in environment.variables.items()
        if name in hosts.settings.app_secrets or SECRET_NAME.search(name)
    )
    remember(secrets_in_text(properties) + passwords_in_urls(text))
    app_files = {name.removeprefix("files/"): content for name, content in found.items()}
    return RevisionFiles(environment, properties, unit, app_files)
