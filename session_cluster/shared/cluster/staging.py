"""Finds the databases, brokers and mail servers that a staging site would share with production.

A staging site must name these servers in its own settings. The JAR and the settings for all
inventories are production's too.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from copy import copy
from dataclasses import replace
from pathlib import Path

from roles.app.artifact import Artifact
from roles.app.classes import CLASSES
from roles.app.configuration import Configuration
from roles.app.settings import DEFAULT_PROFILE
from roles.engine.short_messages import shortened
from session_cluster.shared.cluster.database_urls import (
    EMBEDDED_DATABASE,
    databases,
    without_login_and_options,
)
from session_cluster.shared.cluster.message_servers import NamedServer, message_servers
from session_cluster.shared.cluster.settings import Settings

STAGING = "staging"
# The settings that give properties to the app, with their empty values.
PROPERTY_SETTINGS: Mapping[str, object] = {
    "spring_properties": {},
    "app_environment": {},
    "app_secrets": [],
    "app_env_file": "",
    "app_files": {},
    "app_java_opts": "",
}
STAGING_PROFILE = re.compile(r"(?i)stag(e|ing)")
LOOPBACK = re.compile(r"(^|[/@'])(localhost|127\.0\.0\.1|\[::1\])(?![\w.-])|^jdbc:postgresql:\w+$")
# Stands for the value of one of the site's own settings.
OWN_VALUE = "\0"
MOST_NAMED = 10


def is_staging(settings: Settings, inventory: Path | None) -> bool:
    return settings.staging or (inventory is not None and inventory.stem == STAGING)


def inherited_servers(
    artifact: Artifact, settings: Settings, secrets: Mapping[str, str], own: Collection[str]
) -> list[NamedServer]:
    """Return the app's servers whose address doesn't come from the settings named in `own`."""
    configuration = Configuration(artifact, settings, secrets)
    marked = _with_own_values_marked(configuration, artifact, settings, secrets, own)
    inherited = [
        server
        for server in _servers(artifact, configuration)
        if OWN_VALUE not in without_login_and_options(marked.value(server.entry.name))
    ]
    profiles = settings.active_profiles.split(",")
    others = [name for name in profiles if not STAGING_PROFILE.search(name)]
    if others == profiles or "spring_profiles" not in own:
        return inherited
    # A file such as application-staging.yml is the site's own too, except for the addresses that
    # the app also has without that profile.
    elsewhere = {
        without_login_and_options(server.value)
        for each in (others, [*others, DEFAULT_PROFILE])
        for changed in [settings.model_copy(update={"spring_profiles": ",".join(each)})]
        for server in _servers(artifact, Configuration(artifact, changed, secrets))
    }
    return [each for each in inherited if without_login_and_options(each.value) in elsewhere]


def _servers(artifact: Artifact, configuration: Configuration) -> list[NamedServer]:
    found = [
        NamedServer("database", configuration.entries[name], value)
        for name, value in databases(configuration).items()
        if not EMBEDDED_DATABASE.match(value)
    ]
    return [*found, *message_servers(artifact, configuration)]


def _with_own_values_marked(
    configuration: Configuration,
    artifact: Artifact,
    settings: Settings,
    secrets: Mapping[str, str],
    own: Collection[str],
) -> Configuration:
    """Return the configuration with OWN_VALUE in place of each value from the settings in `own`.

    A URL from the JAR then shows which of its parts come from the site's own variables.
    """
    emptied = {name: empty for name, empty in PROPERTY_SETTINGS.items() if name not in own}
    own_secrets = secrets if "app_secrets" in own else {}
    own_entries = Configuration(artifact, settings.model_copy(update=emptied), own_secrets).in_order
    given = {entry for entry in own_entries if not entry.source.startswith(CLASSES)}
    marked = copy(configuration)
    marked.entries = {
        name: replace(entry, text=OWN_VALUE) if entry in given else entry
        for name, entry in configuration.entries.items()
    }
    return marked


def is_on_own_host(server: NamedServer) -> bool:
    return bool(LOOPBACK.search(without_login_and_options(server.value)))


def inherited_servers_error(servers: Sequence[NamedServer], inventory: Path) -> str:
    """Return the refusal. It leaves out the addresses, because they may contain passwords."""
    lines = [
        f"    the {each.kind} of {shortened(each.entry.name)} in {shortened(each.entry.source)}\n"
        for each in servers[:MOST_NAMED]
    ]
    return (
        f"{inventory.name} is a staging site, but would use servers that may be production's, "
        f"because its own settings don't name them:\n{''.join(lines)}"
        f"Set each property in group_data/{inventory.name}, in the setting that has it now, or "
        "else in spring_properties. To share a server with production, repeat its address there."
    )
