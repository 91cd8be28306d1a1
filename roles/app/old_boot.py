"""Older versions of Spring Boot: their names of properties, and the features that they lack."""

from collections.abc import Mapping, Set

from roles.app.artifact import Artifact
from roles.app.dependencies import boot_is_before, boot_version
from roles.app.spring import canonical
from roles.cluster import Cluster


def boot2_variables(environment: Mapping[str, str], configured: Set[str]) -> dict[str, str]:
    """Return the kit's variables under the names of Boot 2; parts/asked.sh has the same rule.

    Each refers to the newer variable, so that a new password or address is changed in one place.
    An operator who has `configured` Redis's address gets none of the kit's login.
    """
    has_own_redis = not configured.isdisjoint(
        map(canonical, ("spring.redis.host", "spring.redis.url"))
    )
    aliases = {
        name: _boot2_name(name) for name in environment if not (has_own_redis and "_REDIS_" in name)
    }
    return {alias: f"${{{name}}}" for name, alias in aliases.items() if alias != name}


def _boot2_name(name: str) -> str:
    if name.startswith("SPRING_DATA_REDIS_"):
        return name.replace("_DATA", "", 1).removesuffix("_ENABLED")
    return name.replace("MAXHTTPREQUESTHEADERSIZE", "MAXHTTPHEADERSIZE")


def version_error(artifact: Artifact, cluster: Cluster) -> str | None:
    """Report a feature of the site that the app's Spring Boot lacks; None if it has all."""
    settings = cluster.settings
    uses_kits_redis = settings.uses_redis and not settings.redis_address
    features = (
        (
            uses_kits_redis and settings.redis_tls,
            (3, 1),
            "trust the CA of the kit's Redis",
            "set redis_tls to False",
        ),
        (cluster.replicates, (2, 7), "log in to Sentinel", "use one Redis host"),
        (
            uses_kits_redis,
            (2, 4),
            "log in to Redis with a user name",
            "set session_profile to sticky",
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
