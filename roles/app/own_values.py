"""Finds out where the kit overrides a Spring property from the app's configuration files.

The module also works out how the settings would preserve the app's values, for `init` and for a
deploy's warnings.
"""

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.documents import INDEX
from roles.app.environment import TIMEOUTS, upload_limits
from roles.app.jar_properties import active_properties, effective, list_elements
from roles.app.settings import AppSettings
from roles.app.spring import canonical, reserved_property_reason
from roles.engine.durations import seconds_of
from roles.engine.installed_files import checksum
from roles.engine.short_messages import shortened
from roles.site import UPLOAD_MB

NAMESPACES = ("spring.session.data.redis.namespace", "spring.session.redis.namespace")
# The settings that override the app's properties only if the operator sets them.
OPTIONAL_SETTINGS = {
    **dict.fromkeys(map(canonical, TIMEOUTS), "session_timeout"),
    **dict.fromkeys(map(canonical, upload_limits(UPLOAD_MB)), "upload_limit_mb"),
}
SIZE = re.compile(r"(-?\d{1,18}) *([KMGT]?B)?")
BYTES = {None: 1, "B": 1, "KB": 2**10, "MB": 2**20, "GB": 2**30, "TB": 2**40}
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
        if setting := OPTIONAL_SETTINGS.get(canonical(self.name)):
            return f"To keep it, remove {setting} from the settings"
        settings = settings_for({self.name: self.own})
        reason = reserved_property_reason(self.name.replace("spring.redis.", "spring.data.redis."))
        if reason and not settings:
            return f"The kit must set it: {reason}"
        lines = [f"{name} = {json.dumps(value)}" for name, value in settings.items()]
        if not reason:
            lines.append(f'"{self.name}": {json.dumps(shortened(self.own))} in spring_properties')
        return f"To keep it, set {' and '.join(lines)}"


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
    # default_profile.py compares the profiles.
    names.discard(canonical("spring.profiles.active"))
    if settings.app_user:
        # For an adopted app (`init --adopt` sets app_user), skip the properties that were copied
        # from the running app. For example, the JAR sets a session timeout of 30m, but the old app
        # ran with 2h. The kit's 2h then changes nothing, so a warning would be wrong.
        names -= set(map(canonical, ADOPTED))
    documents = Configuration(artifact, settings, {}).documents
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
            spelling = INDEX.sub("", entries[-1].name)
            shown = own if is_public else written
            yield Override(spelling, shown, used, file)


def _normalised_value(name: str, value: str) -> object:
    """Normalise a value, so that spellings such as 30m and 1800 compare as equal."""
    if name.endswith("size") and (size := SIZE.fullmatch(value.strip().upper())):
        return int(size[1]) * BYTES[size[2]]
    if "timeout" in name:
        with suppress(ValueError):
            return seconds_of(value, "s" if name.endswith("sessiontimeout") else "ms")
    return value if name.endswith("namespace") else value.lower()


def own_settings(configuration: Configuration) -> dict[str, Any]:
    """Return the settings that give the app its own port and Redis namespace."""
    return settings_for({name: configuration.value(name) for name in (*NAMESPACES, "server.port")})


def settings_for(properties: Mapping[str, str]) -> dict[str, Any]:
    """Return the kit's settings that reproduce the given Spring properties."""
    values = {canonical(name): value for name, value in properties.items() if value}
    namespace = next((values[name] for name in map(canonical, NAMESPACES) if name in values), "")
    port = values.get(canonical("server.port"), "")
    found: dict[str, Any] = {}
    if re.fullmatch("[A-Za-z0-9:_-]+", namespace):
        found["session_namespace"] = namespace
    if re.fullmatch("[0-9]{4,5}", port) and 1024 <= int(port) <= 65_535:
        found["app_port"] = int(port)
    return found
