"""Spring's properties: their spellings, and which of them the kit controls."""

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Set
from functools import cache
from math import ceil
from typing import Any

from roles.app.limits import CONFIGURATION_SIZE, LimitError, SizeBudget
from roles.engine.durations import seconds_of
from roles.engine.short_messages import shortened, shown

# The auto-configuration classes to exclude in order to turn off Spring Session or Redis. Each class
# is listed under both its Spring Boot 3 name and its Spring Boot 4 name. Listing both is harmless,
# because Spring Boot ignores the exclusion of an unknown class.
SESSION_AUTO_CONFIGURATIONS = (
    "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration",
    "org.springframework.boot.session.data.redis.autoconfigure.SessionDataRedisAutoConfiguration",
)
REDIS_AUTO_CONFIGURATIONS = (
    *SESSION_AUTO_CONFIGURATIONS,
    "org.springframework.boot.autoconfigure.data.redis.RedisAutoConfiguration",
    "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration",
)
_REDIS = "for an external Redis, use redis_address, redis_user and redis_password_from"
_LOCATION = "pass your locations as a -D option in app_java_opts, which keeps the kit's file"
# The properties that only the kit may set. Each value is a hint for the error message. The hint
# either names the kit's setting to use instead, or explains why the property is reserved.
OWNED = {
    "server.address": "the load balancers connect to it",
    "server.port": "use app_port",
    "server.ssl.enabled": "the load balancers connect to the app over HTTP",
    "server.shutdown": "a server must finish its requests before it stops",
    "server.servlet.session.timeout": "use session_timeout",
    "spring.session.timeout": "use session_timeout",
    "spring.session.redis.namespace": "use session_namespace",
    "spring.session.data.redis.namespace": "use session_namespace",
    "spring.session.store-type": "use session_profile",
    "spring.profiles.active": "use spring_profiles",
    "spring.config.location": _LOCATION,
    "spring.config.additional-location": _LOCATION,
    "spring.data.redis.host": _REDIS,
    "spring.data.redis.port": "use redis_port",
    "spring.data.redis.database": "apps are separated by the prefixes of their keys",
    "spring.data.redis.url": _REDIS,
    "spring.data.redis.ssl.enabled": "use redis_tls",
    "spring.data.redis.username": _REDIS,
    "spring.data.redis.password": _REDIS,
    "java.opts": "use app_java_opts",
}
# Spring Boot ignores spring.data.redis.host and spring.data.redis.port if a property with one of
# these prefixes is set.
REDIS_OVERRIDES = (
    "spring.data.redis.url",
    "spring.data.redis.sentinel",
    "spring.data.redis.cluster",
    "spring.data.redis.masterreplica",
)
# The scalar types allowed in spring_properties. Subclasses such as enums are rejected, because they
# can't be written as YAML.
PLAIN = (str, int, float, bool, type(None))
ACCEPTED = "a string, a number, true or false, null, a list or a dictionary"
SHUTDOWN_PHASE = "SPRING_LIFECYCLE_TIMEOUTPERSHUTDOWNPHASE"
# The time limit of each phase of Spring's shutdown, such as finishing open requests.
SHUTDOWN_SECONDS = 20
# Matches a duration with a unit, in Spring's syntax. A plain number is rejected, because Spring
# would read it as milliseconds.
SPRING_TIME = re.compile(r"(?i)[0-9]+([num]?s|[mhd])|P([0-9]+D)?(T[0-9.HMS]+)?")


@cache
def canonical(name: str) -> str:
    """Return the same text for all spellings of a property: dotted, kebab, camel, or upper case.

    This follows Spring Boot's relaxed binding: in environment variables, dots become _ and dashes
    are removed.
    """
    return re.sub("[._-]", "", name.lower())


def variable_name(name: str) -> str:
    """Return the environment variable for a property."""
    return name.replace(".", "_").replace("-", "").upper()


_REASONS = {canonical(name): reason for name, reason in OWNED.items()}
_OVERRIDES = tuple(map(canonical, REDIS_OVERRIDES))


def overrides_redis_host(name: str) -> bool:
    """Return whether Spring Boot ignores Redis's host and port if this property is set."""
    return canonical(name).startswith(_OVERRIDES)


def flattened(properties: Mapping[str, Any], prefix: str = "") -> Iterator[tuple[str, Any]]:
    """Yield nested properties with their dotted names."""
    for key, value in properties.items():
        name = f"{prefix}.{key}" if prefix else key
        if isinstance(value, dict):
            yield from flattened(value, name)
        else:
            yield name, value


def application_json(environment: Mapping[str, Any]) -> dict[str, Any]:
    """Return the properties in SPRING_APPLICATION_JSON; none if it is unset or invalid."""
    try:
        found = json.loads(str(environment.get("SPRING_APPLICATION_JSON") or "{}"))
        SizeBudget(CONFIGURATION_SIZE).measure(found)
    except (ValueError, RecursionError, LimitError):
        return {}
    return found if isinstance(found, dict) else {}


def reserved_property_reason(name: str) -> str | None:
    """Return why only the kit may set a property; None if the operator may too."""
    return _REASONS.get(canonical(name)) or (_REDIS if overrides_redis_host(name) else None)


def reserved_property_error(properties: Mapping[str, Any], setting: str) -> str | None:
    """Return an error message for the first property that only the kit may set, or None."""
    for name, _ in flattened(properties):
        if reason := reserved_property_reason(name):
            return f"{setting} has {shortened(name)}, which the kit sets itself: {reason}."
    return None


def configured_values(name: str, *settings: Mapping[str, Any]) -> list[Any]:
    """Return all values that an operator sets for a property, under any spelling of its name.

    The last value in the list takes precedence.
    """
    properties = (pair for each in settings for pair in flattened(each))
    return [value for key, value in properties if canonical(key) == canonical(name)]


def configured_names(settings: Iterable[Mapping[str, Any]]) -> frozenset[str]:
    """Return the canonical names of the properties that an operator sets."""
    return frozenset(canonical(name) for each in settings for name, _ in flattened(each))


def properties_error(properties: object) -> str | None:
    """Report the first key or value that YAML can't represent; None if there is none."""
    try:
        SizeBudget(CONFIGURATION_SIZE).measure(properties)
    except LimitError as error:
        return f"spring_properties is too large: expected {error}."
    return _type_error(properties, "spring_properties")


def _type_error(value: object, path: str) -> str | None:
    if type(value) is dict:
        for key, inner in value.items():
            if type(key) is not str:
                return f"{shortened(path)} has the key {shown(key)}: expected a string."
            if error := _type_error(inner, f"{path}[{key!r}]"):
                return error
    elif type(value) is list:
        for number, inner in enumerate(value):
            if error := _type_error(inner, f"{path}[{number}]"):
                return error
    elif type(value) not in PLAIN:
        return f"{shortened(path)} is {shown(value)}: expected {ACCEPTED}."
    return None


def shutdown_error(*settings: Mapping[str, Any]) -> str | None:
    """Return an error message if a shutdown timeout is not a duration with a unit; else None."""
    for value in configured_values(SHUTDOWN_PHASE, *settings):
        if _spring_seconds(value) is None and "${" not in str(value):
            return (
                f"spring.lifecycle.timeout-per-shutdown-phase is {shown(value)}: expected a "
                "duration with a unit, such as 45s, 2m or PT1M, because the kit derives systemd's "
                "stop timeout from it."
            )
    return None


def configured_shutdown_seconds(*settings: Mapping[str, Any]) -> int | None:
    """Return the operator's timeout of one shutdown phase, if there is one."""
    values = configured_values(SHUTDOWN_PHASE, *settings)
    return _spring_seconds(values[-1]) if values else None


def _spring_seconds(value: object) -> int | None:
    try:
        return ceil(seconds_of(value)) if SPRING_TIME.fullmatch(str(value)) else None
    except ValueError:
        return None


def boot2_variables(environment: Mapping[str, str], configured: Set[str]) -> dict[str, str]:
    """Return aliases of the kit's variables for Redis, with the names that Spring Boot 2 reads.

    An example is SPRING_REDIS_HOST=${SPRING_DATA_REDIS_HOST}. Each alias refers to the original
    variable, so that a password or address only has to be changed in one place.
    roles/agent/slots/environment.py applies the same naming rule on the hosts.

    `configured` has the canonical names of the operator's properties. If the operator has set
    spring.redis.host or spring.redis.url, the app uses a separate Redis. The Redis aliases are then
    omitted, because they would make the app send the kit's credentials to that Redis.
    """
    has_own_redis = not configured.isdisjoint(
        map(canonical, ("spring.redis.host", "spring.redis.url"))
    )
    return {
        name.replace("_DATA", "", 1).removesuffix("_ENABLED"): f"${{{name}}}"
        for name in environment
        if name.startswith("SPRING_DATA_REDIS_") and not has_own_redis
    }
