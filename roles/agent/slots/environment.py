"""Reads and changes the variables with which the app reaches Redis and stores its sessions."""

import re

from roles.agent.slots.environment_file import PROFILE, Environment
from roles.agent.slots.session_store import SessionStore

# Setting these variables to "none" stops Spring Session's indexed repository from configuring
# Redis, which the kit has already done. Spring Boot 3.x reads the first name, 4.x the second.
CONFIGURE_ACTIONS = (
    "SPRING_SESSION_REDIS_CONFIGUREACTION",
    "SPRING_SESSION_DATA_REDIS_CONFIGUREACTION",
)
# Marks a revision that keeps its own data in Redis. roles/redis/own_data.py defines the value.
REDIS_DATA = "SESSION_CLUSTER_REDIS_DATA"
# The prefix of the variables that the library applies only if the app doesn't set the property.
FALLBACK = "SESSION_CLUSTER_FALLBACK_"
# The auto-configurations that the library turns off. The stored revisions of kit 0.8.0 have them in
# Spring's own variable.
KIT_EXCLUSIONS, EXCLUDE = "SESSION_CLUSTER_EXCLUDE", "SPRING_AUTOCONFIGURE_EXCLUDE"
NAMESPACE = "SPRING_SESSION_REDIS_NAMESPACE"
PASSWORDS = ("SPRING_DATA_REDIS_PASSWORD", "SPRING_DATA_REDIS_SENTINEL_PASSWORD")
# Patterns for the names of variables.
ANY_REDIS = re.compile(f"({FALLBACK})?SPRING_[A-Z_]*(REDIS|SESSIONCLUSTER)")
REDIS_HOSTS = re.compile("SPRING_DATA_REDIS_(HOST|PORT|SENTINEL_[A-Z]*)")
BOOT2_REDIS_HOSTS = re.compile("SPRING_REDIS_(HOST|PORT|SENTINEL_[A-Z]*)")
REDIS_PLACE = re.compile(
    f"{REDIS_HOSTS.pattern}|SPRING_DATA_REDIS_SSL_[A-Z]*|SPRING_SSL_BUNDLE_PEM_SESSIONCLUSTER_[A-Z_]*"
)


def with_profile_of(current: Environment, draining: Environment) -> Environment:
    """Return the `current` settings, changed to the session profile of a draining JVM.

    The session profile determines whether sessions are stored in memory or in Redis. A draining JVM
    must keep its profile when it restarts with the current settings.
    """
    if current.profile == draining.profile:
        return current
    kept = current.without(lambda name: name in _exclusions_in(current))
    # The draining JVM must keep the Redis and the namespace that contain its sessions. Unless the
    # operator has changed either, the current Redis password and hosts replace the old ones.
    if _changes_session_store(draining, current):
        kept = kept.without(ANY_REDIS.match)
    variables = {**draining.select(ANY_REDIS.match), **kept.variables, **_exclusions_in(draining)}
    return Environment(variables, {**kept.notes, PROFILE: draining.profile})


def _exclusions_in(environment: Environment) -> dict[str, str]:
    """Return the variable with the kit's exclusions, but not one with only the operator's."""
    if environment.profile.in_redis:
        return {}
    name = KIT_EXCLUSIONS if environment.value(KIT_EXCLUSIONS) else EXCLUDE
    return environment.select(lambda each: each == name)


def with_redis_password(old: Environment, password: str) -> Environment:
    """Put the current Redis password into an old environment, whose password may be invalid."""
    return old.with_replaced(dict.fromkeys(PASSWORDS, password)) if password else old


def uses_own_redis(environment: Environment, app_name: str) -> bool:
    """Return whether the app uses a Redis that the kit manages.

    Such a Redis is recognised by the Redis username, which the kit sets to the app's name.
    """
    return environment.value("SPRING_DATA_REDIS_USERNAME") == app_name


def with_redis_place(old: Environment, user: str, current: Environment) -> Environment:
    """Put the current Redis hosts and TLS settings into an old environment."""
    place = current.select(REDIS_PLACE.fullmatch)
    if not place or not uses_own_redis(old, user) or old.select(REDIS_PLACE.fullmatch) == place:
        return old
    moved = old.without(REDIS_PLACE.fullmatch).with_variables(place)
    if not old.value("SPRING_REDIS_USERNAME").startswith("${"):
        return moved
    # Spring Boot 2 reads SPRING_REDIS_* instead of SPRING_DATA_REDIS_*. roles/app/spring.py defines
    # those variables as references, such as SPRING_REDIS_HOST="${SPRING_DATA_REDIS_HOST}".
    # Regenerate the references to match the new variables.
    hosts = filter(REDIS_HOSTS.fullmatch, place)
    references = {name.replace("_DATA", "", 1): f"${{{name}}}" for name in hosts}
    return moved.without(BOOT2_REDIS_HOSTS.fullmatch).with_variables(references)


def redis_places(environment: Environment) -> list[str]:
    """Return ADDRESS:PORT of Redis, or of each Sentinel. IPv6 addresses are in brackets."""
    places = environment.value("SPRING_DATA_REDIS_SENTINEL_NODES").replace(",", " ").split()
    if address := environment.value("SPRING_DATA_REDIS_HOST"):
        host = f"[{address}]" if ":" in address else address
        places.append(f"{host}:{environment.value('SPRING_DATA_REDIS_PORT')}")
    return places


def session_store_in(environment: Environment) -> SessionStore | None:
    """Return the Redis session store of an environment; None if sessions are in memory."""
    return _redis_in(environment) if environment.profile.in_redis else None


def _redis_in(environment: Environment) -> SessionStore | None:
    namespace, addresses = environment.value(NAMESPACE), redis_places(environment)
    if not namespace or not addresses:
        return None
    uses_tls = environment.value("SPRING_DATA_REDIS_SSL_ENABLED") == "true"
    return SessionStore(namespace, tuple(addresses), uses_tls)


def _changes_session_store(old: Environment, new: Environment) -> bool:
    old_store, new_store = session_store_in(old), _redis_in(new)
    return bool(old_store and new_store and not old_store.has_same_sessions_as(new_store))
