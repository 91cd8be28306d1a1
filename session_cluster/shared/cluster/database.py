"""Describes the settings of an app that endanger its database."""

from collections.abc import Mapping

from roles.app.artifact import Artifact
from roles.app.classes import CLASSES
from roles.app.configuration import Configuration
from roles.app.schema_drops import SchemaDrop, schema_drops
from session_cluster.shared.cluster.database_urls import bypassing_urls
from session_cluster.shared.cluster.settings import Settings


def drop_problem(drop: SchemaDrop) -> str:
    source = f"in {drop.source}" if drop.source else "as Spring Boot's default for this database"
    return (
        f"{drop.name}={drop.value} {source} drops the app's tables whenever an instance "
        f"{'starts or stops' if drop.at_stop else 'starts'}, so each release deletes the site's "
        "data."
    )


def drop_remedy(drop: SchemaDrop) -> str:
    # spring_properties overrides only the files that Spring reads.
    is_overridable = not drop.source or drop.source.startswith((*CLASSES, "app_files"))
    place = "in spring_properties" if is_overridable else "there"
    return f'Set "{drop.name}": "{drop.safe_value}" {place}.'


def ddl_warnings(artifact: Artifact, settings: Settings) -> list[str]:
    """Return what a deploy will refuse, for the commands that prepare one."""
    drops = schema_drops(artifact, Configuration(artifact, settings, {}))
    return [f"{drop_problem(each)} {drop_remedy(each)}" for each in drops]


def bypass_error(name: str) -> str:
    return (
        f"app_jar has {name}, which names another database than your SPRING_DATASOURCE_URL, and "
        f"the app would use it. Set {name} in spring_properties, with its user and password."
    )


def bypass_errors(artifact: Artifact, settings: Settings, secrets: Mapping[str, str]) -> list[str]:
    return list(map(bypass_error, bypassing_urls(Configuration(artifact, settings, secrets))))
