"""Converts the old app's profile, session and Redis properties to the kit's settings.

The old app is a Spring Boot app that was deployed without the kit. The kit is taking it over.
"""

from collections.abc import Iterator
from urllib.parse import unquote, urlsplit

from roles.app.artifact import Artifact
from roles.app.classes import CLASSES
from roles.app.configuration import Configuration
from roles.app.own_values import own_settings
from roles.app.spring import canonical
from roles.app.written_values import session_timeout_of, timeout_entries

REDIS_PASSWORD = "ADOPTED_REDIS_PASSWORD"
REDIS_PORT = "6379"


def _redis(configuration: Configuration, name: str) -> str:
    """Return a Redis property by its Spring Boot 3 name, falling back to the Boot 2 name."""
    return configuration.value(f"spring.data.redis.{name}") or configuration.value(
        f"spring.redis.{name}"
    )


def redis_login(configuration: Configuration) -> tuple[dict[str, object], str]:
    """Return a pair: the kit's settings for using the old app's Redis, and the Redis password."""
    url = urlsplit(_redis(configuration, "url"))
    host = url.hostname or _redis(configuration, "host") or "localhost"
    password = unquote(url.password or "") or _redis(configuration, "password")
    port = str(url.port or _redis(configuration, "port") or REDIS_PORT)
    found = {
        "redis_address": "127.0.0.1" if host == "localhost" else host,
        "redis_port": port != REDIS_PORT and port.isdecimal() and int(port),
        "redis_user": unquote(url.username or "") or _redis(configuration, "username"),
        "redis_password_from": password and REDIS_PASSWORD,
        "redis_tls": url.scheme == "rediss"
        or "true" in (_redis(configuration, "ssl.enabled"), _redis(configuration, "ssl")),
    }
    return {name: value for name, value in found.items() if value}, password


def redis_obstacles(configuration: Configuration) -> Iterator[str]:
    if _redis(configuration, "database") not in ("", "0"):
        yield "The old app uses another Redis database than 0, the only one that the kit uses."
    if _redis(configuration, "sentinel.master") or _redis(configuration, "cluster.nodes"):
        yield "The old app uses Redis Sentinel or Cluster, which the kit can't use from outside."


def redis_notes(configuration: Configuration) -> Iterator[str]:
    for name in ("spring.data.redis.url", "spring.redis.url"):
        entry = configuration.entries.get(canonical(name))
        if entry and entry.source.startswith("/"):
            yield (
                f"{name} in {entry.source} overrides redis_address. Remove it there before you "
                "move to another Redis."
            )


def session_settings(artifact: Artifact, configuration: Configuration) -> dict[str, object]:
    """Return kit settings that reproduce the old app's Spring profiles and session properties.

    Without these settings, the kit's defaults would override the app's properties.
    """
    profiles = ",".join(configuration.values("spring.profiles.active"))
    found: dict[str, object] = {"spring_profiles": profiles, **own_settings(configuration)}
    # A deploy reads the JAR's timeout itself, but can't see the old app's files and options.
    entry = next(timeout_entries(artifact, configuration), None)
    is_in_jar = entry and entry.source.startswith(CLASSES) and "${" not in entry.text
    if not is_in_jar and (timeout := session_timeout_of(artifact, configuration)):
        found["session_timeout"] = timeout
    return found
