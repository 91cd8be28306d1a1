"""Checks a JAR against the settings."""

from roles.app.artifact import Artifact
from roles.app.classes import CLASSES
from roles.app.configuration import Configuration
from roles.app.dependencies import boot_is_before, boot_version
from roles.app.documents import Document
from roles.app.jar_properties import (
    Property,
    active_profiles,
    active_properties,
    effective,
    list_elements,
)
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS, overrides_redis_host
from roles.engine.errors import RefusedError
from roles.engine.short_messages import shortened
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.settings import Settings

EXCLUDE = "spring.autoconfigure.exclude"


def refuse_packaged_contradictions(artifact: Artifact, settings: Settings) -> None:
    """Raise RefusedError if a JAR's own properties contradict the kit's session settings.

    The kit's environment variables override most packaged properties. But some packaged properties
    would still take effect. For example, Spring Boot prefers a packaged Redis URL to the host and
    port that the kit sets.
    """
    documents, given = Configuration(artifact, settings, {}).documents, settings.given_properties
    _refuse_malformed_file(documents, active_profiles(documents, settings.active_profiles, *given))
    properties = active_properties(documents, settings.active_profiles, *given)
    if settings.uses_redis:
        _refuse_another_store(properties, settings, is_boot2=boot_is_before(artifact, 3))


def _refuse_malformed_file(documents: tuple[Document, ...], profiles: frozenset[str]) -> None:
    for document in documents:
        if document.malformed_line and document.applies(profiles):
            # Don't quote the line, because it may contain a password.
            raise RefusedError(
                f"{_owner(document)} has \\u without four hexadecimal digits in line "
                f"{document.malformed_line} of {shortened(document.file)}, so Spring would not "
                "start. Write each backslash twice, or use / in paths."
            )


def _owner(document: Document) -> str:
    return "app_jar" if document.file.startswith(CLASSES) else "The app"


def _assignment(found: Property) -> str:
    return f"{shortened(found.name)}={shortened(found.value)} in {shortened(found.document.file)}"


def _refuse_another_store(properties: list[Property], settings: Settings, is_boot2: bool) -> None:
    profiles = settings.active_profiles or "none"
    advice = (
        "Remove it, or move it to a profile that is not in spring_profiles "
        f"({profiles}), such as application-dev.yml."
    )
    for found in properties:
        name = found.name.replace("spring.redis", "spring.data.redis") if is_boot2 else found.name
        if overrides_redis_host(name):
            raise RefusedError(
                f"{_owner(found.document)} has {shortened(found.name)} in "
                f"{shortened(found.document.file)}, which "
                f"overrides the Redis host and port that the kit sets. {advice}"
            )
    stores = effective(properties, "spring.session.store-type") if is_boot2 else []
    for store in stores:
        # Only the JVM knows the value of a placeholder.
        may_be_redis = "redis" in str(store.value).lower() or "${" in str(store.value)
        if settings.session_profile.in_redis and not may_be_redis:
            raise RefusedError(
                f"{_owner(store.document)} has {_assignment(store)}, so its sessions "
                f"would not be stored in Redis. {advice}"
            )
    exclusions = effective(properties, EXCLUDE)
    excluded = set(list_elements(exclusions)).intersection(REDIS_AUTO_CONFIGURATIONS)
    if excluded and settings.session_profile.in_redis:
        raise RefusedError(
            f"{_owner(exclusions[0].document)} excludes {min(excluded)} ({EXCLUDE} in "
            f"{shortened(exclusions[0].document.file)}), so its sessions would not be stored in "
            f"Redis. {advice}"
        )


def version_error(artifact: Artifact, cluster: Cluster) -> str | None:
    """Return an error message if the app's Spring Boot is too old for a configured feature."""
    settings = cluster.settings
    uses_kits_redis = settings.uses_redis and not settings.redis_address
    features = (
        (
            uses_kits_redis and settings.redis_tls,
            (3, 1),
            "trust the CA of the kit's Redis",
            f"deploy with {settings.options_without_tls}",
        ),
        (cluster.redis_group.replicates, (2, 7), "log in to Sentinel", "use one Redis host"),
        (
            uses_kits_redis,
            (2, 4),
            "log in to Redis with a user name",
            f"deploy with {settings.options_without_redis}",
        ),
        (not settings.readiness_path, (2, 3), "report its readiness", "set readiness_path"),
    )
    for is_needed, (major, minor), feature, instead in features:
        if is_needed and boot_is_before(artifact, major, minor):
            return (
                f"app_jar has Spring Boot {boot_version(artifact)}, which can't {feature}: upgrade "
                f"it to {major}.{minor} or later, or {instead}."
            )
    return None
