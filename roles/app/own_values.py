"""Finds out where the kit overrides a Spring property from the app's configuration files.

The module also works out which kit settings would preserve the app's values. The `init` command
writes these settings, and a deploy suggests them in warnings.
"""

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from math import ceil
from typing import Any

from roles.agent.slots.environment import EXCLUDE
from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.documents import INDEX
from roles.app.jar_properties import active_properties, effective, list_elements
from roles.app.settings import AppSettings
from roles.app.spring import SPRING_TIME, canonical, configured_names, reserved_property_reason
from roles.engine.durations import seconds_of
from roles.engine.installed_files import checksum
from roles.engine.short_messages import shortened

FILE_SIZE = "spring.servlet.multipart.max-file-size"
REQUEST_SIZE = "spring.servlet.multipart.max-request-size"
FORM_SIZE = "server.tomcat.max-http-form-post-size"
# Each tuple lists alternative properties for one value, with the highest precedence first.
SERVER_TIMEOUTS = ("server.servlet.session.timeout", "server.reactive.session.timeout")
TIMEOUTS = ("spring.session.timeout", *SERVER_TIMEOUTS)
NAMESPACES = ("spring.session.data.redis.namespace", "spring.session.redis.namespace")
# The properties whose values `init` copies from the app into the setting spring_properties, so that
# the kit's defaults don't replace them. The other properties that the kit sets aren't copied,
# because their values must match the kit's nginx, Redis and health checks.
COPIED = (
    FILE_SIZE,
    REQUEST_SIZE,
    FORM_SIZE,
    "server.tomcat.max-swallow-size",
    "server.max-http-header-size",
    "server.max-http-request-header-size",
    "server.tomcat.max-http-response-header-size",
    "server.forward-headers-strategy",
    "server.servlet.session.tracking-modes",
    "server.servlet.session.cookie.same-site",
    "spring.lifecycle.timeout-per-shutdown-phase",
)
# Properties that are never reported as overridden. EXCLUDE is the list of excluded
# auto-configurations, which the kit extends but doesn't replace. spring.profiles.active has a
# separate warning.
NOT_COMPARED = (EXCLUDE, "spring.profiles.active")
# The properties that `init --adopt` converts into settings of the kit. That command takes over a
# hand-made site, and reads the values from the app that already runs on the server.
ADOPTED = (
    # `init --adopt` chooses a free port for the new JVM, because the old app's port is still in
    # use.
    "server.port",
    *TIMEOUTS,
    *NAMESPACES,
    *(
        f"{prefix}.{name}"
        for prefix in ("spring.data.redis", "spring.redis")
        for name in ("host", "port", "username", "password")
    ),
)
SIZE = re.compile(r"(-?\d{1,18}) *([KMGT]?B)?")
BYTES = {None: 1, "B": 1, "KB": 2**10, "MB": 2**20, "GB": 2**30, "TB": 2**40}
# The kit's default size limit for a request: 10 MB for an upload (the setting upload_limit_mb),
# plus 1 MB for the rest of the form.
DEFAULT_REQUEST_MB = 11
MOST_UPLOAD_MB, YEAR = 1024, 365 * 86_400


@dataclass(frozen=True)
class Override:
    """An overridden property: `own` is the app's value in `file`, `used` the effective value."""

    name: str
    own: str
    used: str
    file: str

    @property
    def mark(self) -> str:
        """The override's checksum. It is stored on the hosts, so that only one deploy warns."""
        return checksum(canonical(self.name), self._change)[:12]

    @property
    def _change(self) -> str:
        if re.search("password|certificate", canonical(self.name)):
            return "another value"
        return f"{shortened(self.used)} instead of {shortened(self.own)}"

    @property
    def sentence(self) -> str:
        return f"The app gets {self._change} for {self.name} ({self.file}). {self._remedy}."

    @property
    def _remedy(self) -> str:
        settings = settings_for({self.name: self.own})
        reason = reserved_property_reason(self.name.replace("spring.redis.", "spring.data.redis."))
        if reason and not settings:
            return f"The kit must set it: {reason}"
        lines = [f"{name} = {json.dumps(value)}" for name, value in settings.items()]
        if not reason:
            lines.append(f'"{self.name}": {json.dumps(shortened(self.own))} in spring_properties')
        # The kit's settings have no value for "unlimited", so they can only approximate it.
        is_unlimited = self.own.startswith("-") or self.own == "0"
        goal = "To come closest" if is_unlimited and settings else "To keep it"
        return f"{goal}, set {' and '.join(lines)}"


def overrides(
    artifact: Artifact, settings: AppSettings, environment: Mapping[str, str]
) -> Iterator[Override]:
    """Yield each overridden property of the app's configuration files.

    `environment` is the app's complete environment, including the operator's variables.
    """
    operator_variables = {
        *settings.app_environment,
        *settings.app_secrets,
        *settings.env_file_variables,
    }
    names = {canonical(name) for name in environment.keys() - operator_variables}
    # Also compare the properties that `init` has copied into spring_properties. If a later JAR
    # changes such a property, the old copy still takes precedence, so the operator needs a warning.
    names |= configured_names([settings.spring_properties]).intersection(map(canonical, COPIED))
    names -= set(map(canonical, NOT_COMPARED))
    if settings.app_user:
        # For an adopted app (`init --adopt` sets app_user), skip the properties that were copied
        # from the running app. For example, the JAR sets a session timeout of 30m, but the old app
        # ran with 2h. The kit's 2h then changes nothing, so a warning would be wrong.
        names -= {*map(canonical, ADOPTED), *configured_names([settings.spring_properties])}
    documents = artifact.documents + settings.file_documents
    packaged = active_properties(documents, settings.active_profiles, *settings.given_properties)
    packaged = [each for each in packaged if canonical(INDEX.sub("", each.name)) in names]
    if not packaged:
        return
    running = Configuration(artifact, settings, environment)
    without_secrets = Configuration(artifact, settings.model_copy(update={"app_env_file": ""}), {})
    for name in sorted(names):
        if not (entries := effective(packaged, name)):
            continue
        written = ",".join(list_elements(entries))
        own, used = running.resolved(written), ",".join(running.values(name))
        if own and _normalised_value(name, own) != _normalised_value(name, used):
            # If a placeholder may have resolved to a secret, show the unresolved text instead.
            is_public = own == without_secrets.resolved(written)
            file = shortened(entries[-1].document.file.rpartition("/")[2])
            yield Override(
                INDEX.sub("", entries[-1].name), own if is_public else written, used, file
            )


def _normalised_value(name: str, value: str) -> object:
    """Normalise a value, so that spellings such as 30m and 1800 compare as equal."""
    if name.endswith("size") and (size := _bytes(value)) is not None:
        return size
    if "timeout" in name:
        with suppress(ValueError):
            return seconds_of(value, "s" if name.endswith("sessiontimeout") else "ms")
    return value if name.endswith("namespace") else value.lower()


def _bytes(size: str) -> int | None:
    found = SIZE.fullmatch(size.upper())
    return int(found[1]) * BYTES[found[2]] if found else None


def own_settings(configuration: Configuration, uses_spring_session: bool) -> dict[str, Any]:
    """Return the settings needed to keep the kit's defaults from overriding the app's values."""
    timeouts = TIMEOUTS if uses_spring_session else SERVER_TIMEOUTS
    names = (*timeouts, *NAMESPACES, FILE_SIZE, REQUEST_SIZE, FORM_SIZE, "server.port")
    return settings_for({name: configuration.value(name) for name in names})


def settings_for(properties: Mapping[str, str]) -> dict[str, Any]:
    """Return the kit's settings that best reproduce the given Spring properties."""
    values = {canonical(name): value for name, value in properties.items() if value}

    def given(*names: str) -> list[str]:
        return [values[name] for name in map(canonical, names) if name in values]

    found: dict[str, Any] = {}
    for namespace in given(*NAMESPACES)[:1]:
        if re.fullmatch("[A-Za-z0-9:_-]+", namespace):
            found["session_namespace"] = namespace
    for time in given(*TIMEOUTS)[:1]:
        with suppress(ValueError):
            found["session_timeout"] = _session_timeout(time)
    if sizes := list(filter(None, map(_bytes, given(FILE_SIZE, REQUEST_SIZE, FORM_SIZE)))):
        # A negative size means unlimited. nginx must allow the largest request that the app
        # accepts.
        largest = MOST_UPLOAD_MB if min(sizes) < 0 else ceil(max(sizes) / BYTES["MB"])
        # Never lower upload_limit_mb below the default. This setting limits all requests, whereas
        # each Spring property limits only one kind, such as forms. If the app has a low limit,
        # `init` copies that property into spring_properties.
        if largest > DEFAULT_REQUEST_MB:
            found["upload_limit_mb"] = min(largest, MOST_UPLOAD_MB)
    for port in given("server.port"):
        if re.fullmatch("[0-9]{4,5}", port) and 1024 <= int(port) <= 65_535:
            found["app_port"] = int(port)
    return found


def _session_timeout(time: str) -> str:
    seconds = 0 if time.startswith("-") else int(seconds_of(time, "s"))
    # In Tomcat, a timeout of 0 or less means that sessions never expire. The closest value of the
    # setting session_timeout is its maximum, 365d.
    if not 0 < seconds < YEAR:
        return "365d"
    if seconds % 60:
        return f"{seconds}s"
    return f"{seconds // 60}m" if seconds % 3600 else f"{seconds // 3600}h"


def can_be_copied(override: Override) -> bool:
    """Return whether `init` puts the app's value into spring_properties."""
    name = canonical(override.name)
    # Don't copy a shutdown timeout that has no unit, because the kit would reject it in
    # spring_properties.
    is_valid = "timeout" not in name or bool(SPRING_TIME.fullmatch(override.own))
    return is_valid and name in map(canonical, COPIED)
