"""Finds settings of an app that endanger its database."""

from collections.abc import Mapping

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.hibernate import schema_mode
from session_cluster.shared.cluster.database_urls import bypassing_urls
from session_cluster.shared.cluster.settings import Settings

WIPES = {"create": "starts", "create-drop": "starts or stops"}


def ddl_warnings(artifact: Artifact, settings: Settings) -> list[str]:
    configuration = Configuration(artifact, settings, {})
    mode = schema_mode(configuration)
    if mode not in WIPES or ":mem:" in configuration.value("spring.datasource.url"):
        return []
    return [
        f"With ddl-auto={mode}, Hibernate drops the app's tables whenever an instance "
        f"{WIPES[mode]}, so each release deletes the site's data. Set "
        '"spring.jpa.hibernate.ddl-auto": "validate" in spring_properties.'
    ]


def bypass_errors(artifact: Artifact, settings: Settings, secrets: Mapping[str, str]) -> list[str]:
    return [
        f"app_jar has {name}, which names another database than your SPRING_DATASOURCE_URL, and "
        f"the app would use it. Set {name} in spring_properties, with its user and password."
        for name in bypassing_urls(Configuration(artifact, settings, secrets))
    ]
