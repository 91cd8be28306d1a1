"""Spring Boot 2's names of properties."""

from collections.abc import Mapping, Set

from roles.app.spring import canonical


def boot2_variables(environment: Mapping[str, str], configured: Set[str]) -> dict[str, str]:
    """Return the kit's variables under the names of Boot 2; parts/candidate.sh has the same rule.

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
