"""Finds the session timeout and the limits that the app's own properties ask for.

Each deploy reads these values from its JAR, so the settings need no copy. A setting wins.
"""

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from math import ceil

from roles.agent.limits import DEFAULT_SESSION_SECONDS
from roles.app.artifact import Artifact
from roles.app.configuration import Configuration, PropertyEntry
from roles.app.dependencies import has_library, keeps_own_sessions
from roles.app.documents import INDEX
from roles.app.settings import AppSettings
from roles.app.spring import (
    REDIS_AUTO_CONFIGURATIONS,
    SHUTDOWN_PHASE,
    SHUTDOWN_SECONDS,
    canonical,
    configured_shutdown_seconds,
)
from roles.engine.durations import in_largest_unit, seconds_of
from roles.site import FORM_ALLOWANCE_MB, MOST_UPLOAD_MB, UPLOAD_MB

SIZES = (
    "spring.servlet.multipart.max-file-size",
    "spring.servlet.multipart.max-request-size",
    "server.tomcat.max-http-form-post-size",
)
# The kit's defaults for these properties give way to the app's values, unless upload_limit_mb is
# set.
UPLOAD_PROPERTIES = (*SIZES, "server.tomcat.max-swallow-size")
# Boot 4.2 has renamed server.forward-headers-strategy, and doesn't start if both names are set.
NEW_FORWARDING = "server.request.header.forwarded.strategy"
# The kit's defaults for these properties always give way. Its other variables don't, because they
# must match nginx, Redis and the health checks.
APP_PROPERTIES = (
    "server.max-http-header-size",
    "server.max-http-request-header-size",
    "server.tomcat.max-http-response-header-size",
    "server.forward-headers-strategy",
    NEW_FORWARDING,
    "server.servlet.session.tracking-modes",
    "spring.lifecycle.timeout-per-shutdown-phase",
)
# Alternative properties for the session timeout, with the highest precedence first.
SERVER_TIMEOUTS = ("server.servlet.session.timeout", "server.reactive.session.timeout")
TIMEOUTS = ("spring.session.timeout", *SERVER_TIMEOUTS)
# A timeout of 0 or less means "never" to Tomcat, but ends each session at once in Redis.
ENDLESS_TIMEOUT = "365d"
SIZE = re.compile(r"(-?\d{1,18}) *([KMGT]?B)?")
BYTES = {None: 1, "B": 1, "KB": 2**10, "MB": 2**20, "GB": 2**30, "TB": 2**40}


@dataclass(frozen=True, kw_only=True)
class WrittenValues:
    """The values for one revision, from its settings or else from the app's properties."""

    # The timeout in all session profiles; None leaves it to Spring.
    session_timeout: str | None
    # The largest upload that nginx must let through.
    upload_limit_mb: int
    # The time that systemd must allow for each phase of Spring's shutdown.
    shutdown_seconds: int
    # The canonical names of the properties for which the kit sets no default.
    left_to_app: frozenset[str] = frozenset()

    @property
    def session_seconds(self) -> int:
        return int(seconds_of(self.session_timeout or DEFAULT_SESSION_SECONDS, "s"))


def written_values(
    settings: AppSettings,
    artifact: Artifact | None = None,
    secrets: Mapping[str, str] | None = None,
) -> WrittenValues:
    """Return a revision's values; without an `artifact`, only the settings count."""
    shutdown = configured_shutdown_seconds(*settings.given_properties)
    if artifact is None:
        return WrittenValues(
            session_timeout=settings.session_timeout,
            upload_limit_mb=settings.upload_limit_mb or UPLOAD_MB,
            shutdown_seconds=SHUTDOWN_SECONDS if shutdown is None else shutdown,
        )
    app = Configuration(artifact, settings, secrets or {})
    names = APP_PROPERTIES if settings.upload_limit_mb else APP_PROPERTIES + UPLOAD_PROPERTIES
    written = {canonical(INDEX.sub("", entry.name)) for entry in app.in_order}
    return WrittenValues(
        session_timeout=settings.session_timeout or session_timeout_of(artifact, app),
        upload_limit_mb=settings.upload_limit_mb or _upload_limit_mb(app),
        shutdown_seconds=_shutdown_seconds(app) if shutdown is None else shutdown,
        left_to_app=frozenset(map(canonical, names)) & written,
    )


def keeps_sessions_in_redis(artifact: Artifact, app: Configuration) -> bool:
    """Return whether the app would use Spring Session for Redis without the kit."""
    return (
        has_library(artifact, "spring-session-data-redis")
        and not keeps_own_sessions(artifact)
        and set(app.values("spring.autoconfigure.exclude")).isdisjoint(REDIS_AUTO_CONFIGURATIONS)
        and app.value("spring.session.store-type").lower() in ("", "redis")
    )


def timeout_entries(artifact: Artifact, app: Configuration) -> Iterator[PropertyEntry]:
    """Yield the timeouts that would count without the kit, with the highest precedence first."""
    uses_spring_session = keeps_sessions_in_redis(artifact, app) or keeps_own_sessions(artifact)
    for name in TIMEOUTS if uses_spring_session else SERVER_TIMEOUTS:
        if app.value(name):
            yield app.entries[canonical(name)]


def session_timeout_of(artifact: Artifact, app: Configuration) -> str | None:
    """Return the app's timeout as a value of session_timeout; None if it has no valid one."""
    entry = next(timeout_entries(artifact, app), None)
    with suppress(ValueError):
        return _as_setting(app.value(entry.name).strip()) if entry else None
    return None


def _as_setting(time: str) -> str:
    seconds = 0 if time.startswith("-") else ceil(seconds_of(time, "s"))
    is_endless = not 0 < seconds < seconds_of(ENDLESS_TIMEOUT)
    return ENDLESS_TIMEOUT if is_endless else in_largest_unit(seconds)


def bytes_of(size: str) -> int | None:
    found = SIZE.fullmatch(size.strip().upper())
    return int(found[1]) * BYTES[found[2]] if found else None


def _upload_limit_mb(app: Configuration) -> int:
    sizes = [size for name in SIZES if (size := bytes_of(app.value(name)))]
    # A negative size means unlimited.
    largest = max(
        (MOST_UPLOAD_MB if size < 0 else ceil(size / BYTES["MB"]) for size in sizes), default=0
    )
    # Never go below the default. nginx's limit applies to all requests, whereas each Spring
    # property limits only one kind, such as forms.
    return largest if largest > UPLOAD_MB + FORM_ALLOWANCE_MB else UPLOAD_MB


def _shutdown_seconds(app: Configuration) -> int:
    # A short phase must not shorten the time in which the JVM saves its sessions.
    with suppress(ValueError):
        return max(ceil(seconds_of(app.value(SHUTDOWN_PHASE), "ms")), SHUTDOWN_SECONDS)
    return SHUTDOWN_SECONDS
