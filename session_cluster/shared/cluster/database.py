"""Describes the settings of an app that endanger its database."""

from collections.abc import Mapping

from roles.app.artifact import Artifact
from roles.app.classes import CLASSES
from roles.app.configuration import Configuration
from roles.app.schema_drops import SchemaDrop, certain_drop
from session_cluster.shared.cluster.database_urls import bypassing_urls
from session_cluster.shared.cluster.settings import Settings


def drop_error(drop: SchemaDrop) -> str:
    # spring_properties overrides only the files that Spring reads.
    place = "in spring_properties" if drop.source.startswith((*CLASSES, "app_files")) else "there"
    return (
        f"{drop.name}={drop.value} in {drop.source} drops the app's tables whenever an instance "
        f"{'starts or stops' if drop.at_stop else 'starts'}, so each release deletes the site's "
        f'data. Set "{drop.name}": "update" {place}.'
    )


def ddl_warnings(artifact: Artifact, settings: Settings) -> list[str]:
    """Return what a deploy will refuse, for `init`."""
    drop = certain_drop(Configuration(artifact, settings, {}))
    return [drop_error(drop)] if drop else []


def bypass_error(name: str) -> str:
    return (
        f"app_jar has {name}, which names another database than your SPRING_DATASOURCE_URL, and "
        f"the app would use it. Set {name} in spring_properties, with its user and password."
    )


def bypass_errors(artifact: Artifact, settings: Settings, secrets: Mapping[str, str]) -> list[str]:
    return list(map(bypass_error, bypassing_urls(Configuration(artifact, settings, secrets))))
