"""Finds settings of an app that endanger its database."""

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.migrations.reading import schema_mode
from session_cluster.cluster.settings import Settings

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
