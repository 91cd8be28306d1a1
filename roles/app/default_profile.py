"""Finds the app's own Spring profiles that the kit's default profile would turn off.

This allows an early refusal. The library asks Spring, and also sees modules, imports and beans.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from roles.app.artifact import Artifact
from roles.app.configuration import PLACEHOLDER, Configuration
from roles.app.documents import Document
from roles.app.settings import DEFAULT_PROFILE, AppSettings
from roles.app.spring import canonical
from roles.engine.short_messages import shortened

ACTIVE = "spring.profiles.active"
# Spring's profile if no other is active.
DEFAULT = "default"
MAX_LISTED_PROFILES = 20


def displaced_profiles(artifact: Artifact, settings: AppSettings) -> list[str]:
    """Return the app's own profiles if the default turns one of them off, and otherwise none."""
    if settings.spring_profiles is not None:
        return []
    secrets = dict.fromkeys(settings.app_secrets, "")
    variables = settings.app_environment | settings.env_file_variables | secrets
    documents = Configuration(artifact, settings, {}).documents
    return displaced_in(documents, settings.spring_properties, variables)


def displaced_in(
    documents: tuple[Document, ...], properties: Mapping[str, Any], variables: Mapping[str, str]
) -> list[str]:
    with_kit = {**variables, "SPRING_PROFILES_ACTIVE": DEFAULT_PROFILE}
    active = Configuration.of_revision(documents, properties, with_kit).active_profiles
    own = _own_profiles(Configuration.of_revision(documents, properties, variables))
    uses_default = any(
        each.applies(active | {DEFAULT}) and not each.applies(active) for each in documents
    )
    turned_off = {name for name in own if "${" not in name} - active
    is_displaced = bool(turned_off - {DEFAULT}) or (DEFAULT in turned_off and uses_default)
    return list(map(shortened, own[:MAX_LISTED_PROFILES])) if is_displaced else []


def _own_profiles(app: Configuration) -> list[str]:
    written = [each.text for each in app.in_order if canonical(each.name) == canonical(ACTIVE)]
    # Only the JVM knows the value of a placeholder without a default.
    if any(found[2] is None for text in written for found in PLACEHOLDER.finditer(text)):
        return []
    return app.values(ACTIVE) or sorted(app.active_profiles)


def displaced_problem(profiles: Sequence[str]) -> str:
    """Return the end of a sentence about the app, and the remedy."""
    names = ",".join(profiles)
    return (
        f"runs with the Spring profile {names} by itself, which the kit's default profile "
        f"{DEFAULT_PROFILE} turns off: set spring_profiles={names} to keep it, or "
        f"spring_profiles={DEFAULT_PROFILE} if it is meant for development."
    )
