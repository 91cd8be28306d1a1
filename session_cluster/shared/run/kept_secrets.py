"""Puts today's secrets into the files of an earlier revision, so that a leaked one stays replaced.

A secret keeps its earlier value if its account differs too (credentials.py), or if today's revision
doesn't have it. These functions are pure.
"""

import re
from collections.abc import Iterator, Mapping, Set
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

import yaml

from roles.agent.slots.environment import ANY_REDIS
from roles.agent.slots.environment_file import APP_FILES, Environment
from roles.app.files import properties_text
from roles.app.jar_properties import active_properties
from roles.app.own_files import configuration_in, files_sum
from roles.app.passwords import secrets_in_text
from roles.app.spring import canonical
from roles.engine.known_secrets import NO_SECRET, without_secrets
from session_cluster.shared.run.credentials import Credentials
from session_cluster.shared.run.revision_files import RevisionFiles

SECRET_FILE = re.compile(
    r"(?i)\.(p12|pfx|p8|pk8|jks|jceks|keytab)$"
    r"|(key|keystore|password|secret|token|credential)s?(\.(txt|json|der|bin))?$"
)
PUBLIC_HALF = re.compile(rb"-----BEGIN (CERTIFICATE|(RSA )?PUBLIC KEY)-----")
# These variables hold several settings, of which only some are secrets.
COMPOUND = ("JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "SPRING_APPLICATION_JSON")


@dataclass(frozen=True, repr=False)
class Configuration:
    """A revision's files, parsed. `declared` and `private` are as in `Credentials`."""

    files: RevisionFiles
    declared: Set[str]
    private: Set[str]

    @cached_property
    def variables(self) -> dict[str, str]:
        """The variables, without the kit's own for Redis, which the agent keeps up to date."""
        return {
            name: value
            for name, value in self.files.environment.variables.items()
            if not ANY_REDIS.match(name) or name in self.declared | self.private
        }

    @cached_property
    def properties(self) -> dict[Any, Any]:
        # A manual edit on the server may have made the YAML invalid.
        with suppress(yaml.YAMLError):
            if isinstance(parsed := yaml.safe_load(self.files.properties), dict):
                return parsed
        return {}

    @cached_property
    def file_properties(self) -> dict[str, str]:
        profiles = self.variables.get("SPRING_PROFILES_ACTIVE", "")
        found = active_properties(configuration_in(self.files.app_files), profiles)
        return {each.name: str(each.value) for each in found}

    @cached_property
    def credentials(self) -> Credentials:
        given = self.file_properties | dict(_leaves(self.properties)) | self.variables
        return Credentials(given, self.declared, self.private)


@dataclass(frozen=True)
class Restored:
    """The files that a rollback installs, and the names of the secrets that keep today's value."""

    files: RevisionFiles
    kept: tuple[str, ...] = ()


def with_todays_secrets(old: Configuration, today: Configuration) -> Restored:
    keys = {key for key in today.credentials.values if _is_kept(key, old, today)}
    app_files = {**old.files.app_files, **_kept_files(old.files, today.files, keys)}
    environment = _environment(old, today, keys)
    if app_files != old.files.app_files:
        # The next deploy tells by this checksum whether app_files have changed.
        checksum = files_sum(dict(sorted(app_files.items())))
        environment = environment.with_notes({APP_FILES: checksum})
    files = replace(old.files, environment=environment, app_files=app_files)
    files = replace(files, properties=_properties(replace(old, files=files), today, keys))
    changed_files = [name for name in app_files if app_files[name] != old.files.app_files.get(name)]
    names = [today.credentials.names[key] for key in keys]
    return Restored(files, (*sorted(names), *sorted(changed_files)))


def earlier_values(restored: Configuration, today: Configuration) -> list[str]:
    """Return the names of the secrets, URLs and key files that a rollback changes."""
    then, now = restored.credentials, today.credentials
    names = [
        name
        for key, name in then.names.items()
        if then.values[key] != now.values.get(key)
        if then.is_secret(key) or (then.is_url(key) and key in now.values)
    ]
    names += [
        name
        for name, content in restored.files.app_files.items()
        if content != today.files.app_files.get(name) and _is_secret_file(name, content)
    ]
    return sorted(names)


def _is_kept(key: str, old: Configuration, today: Configuration) -> bool:
    then, now = old.credentials, today.credentials
    if then.values.get(key) == now.values[key]:
        return False
    if now.names[key] in COMPOUND:
        return _differ_only_in_secrets(then.values.get(key, ""), now.values[key])
    is_secret = now.is_secret(key) or (key in then.values and then.is_secret(key))
    subjects = then.subjects(key) | now.subjects(key)
    return is_secret and then.account(key, subjects) == now.account(key, subjects)


def _differ_only_in_secrets(old: str, new: str) -> bool:
    def skeleton(text: str) -> str:
        secrets = (each for each in secrets_in_text(text) if not NO_SECRET.fullmatch(each))
        return without_secrets(text, secrets)

    return skeleton(old) == skeleton(new)


def _environment(old: Configuration, today: Configuration, keys: Set[str]) -> Environment:
    """Replace the secrets among the variables, and add those that only today's revision has."""
    environment, known = old.files.environment, set(map(canonical, old.variables))
    replaced = {
        name: today.credentials.values[canonical(name)]
        for name in environment.variables
        if canonical(name) in keys
    }
    added = today.files.environment.select(lambda name: canonical(name) in keys - known)
    return environment.with_variables(replaced | added)


def _properties(old: Configuration, today: Configuration, keys: Set[str]) -> str:
    """Replace the secrets in spring_properties, and add those that are still missing or outdated.

    These properties override the ones in app_files, so that no file of the operator needs an edit.
    """
    values = {key: today.credentials.values[key] for key in keys}
    properties = _with_values(old.properties, values)
    present = {canonical(name) for name, _ in _leaves(properties)}
    for key in sorted(keys - present):
        if old.credentials.values.get(key) == values[key]:
            continue
        name = today.credentials.names[key]
        # Spring takes a list from one source only, so repeat the list's other elements.
        if start := re.match(r".*?\[(?=\d)", name):
            properties |= {
                other: values.get(canonical(other), value)
                for other, value in old.file_properties.items()
                if other.startswith(start[0])
            }
        properties[name] = values[key]
    return old.files.properties if properties == old.properties else properties_text(properties)


def _children(name: str, value: Any) -> Iterator[tuple[Any, str]]:
    """Yield the keys of a dictionary or a list, each with Spring's name for its value."""
    if isinstance(value, dict):
        yield from ((key, f"{name}.{key}" if name else str(key)) for key in value)
    elif isinstance(value, list):
        yield from ((index, f"{name}[{index}]") for index in range(len(value)))


def _leaves(value: Any, name: str = "") -> Iterator[tuple[str, str]]:
    if not isinstance(value, dict | list):
        yield name, "" if value is None else str(value)
    for key, inner_name in _children(name, value):
        yield from _leaves(value[key], inner_name)


def _with_values(value: Any, values: Mapping[str, str], name: str = "") -> Any:
    if not isinstance(value, dict | list):
        return values.get(canonical(name), value)
    copy = value.copy()
    for key, inner_name in _children(name, value):
        copy[key] = _with_values(value[key], values, inner_name)
    return copy


def _kept_files(old: RevisionFiles, today: RevisionFiles, keys: Set[str]) -> dict[str, bytes]:
    changed = {
        name: content
        for name, content in today.app_files.items()
        if content != old.app_files.get(name)
    }
    secret = {name for name, content in changed.items() if _is_secret_file(name, content)}
    return {
        name: content
        for name, content in changed.items()
        if name in secret
        # A private key works only with its certificate or its public key.
        or (secret and PUBLIC_HALF.match(content.lstrip()))
        or (name in old.app_files and _has_same_settings(name, old.app_files[name], content, keys))
    }


def _is_secret_file(name: str, content: bytes) -> bool:
    is_secret = SECRET_FILE.search(name) or b"PRIVATE KEY-----" in content
    return bool(is_secret) and not _properties_in(name, content)


def _has_same_settings(name: str, old: bytes, new: bytes, keys: Set[str]) -> bool:
    """Return whether two versions of a file differ in nothing but secrets that are kept."""
    before, after = _properties_in(name, old), _properties_in(name, new)
    if not before:
        return _differ_only_in_secrets(old.decode("latin-1"), new.decode("latin-1"))
    others = [[pair for pair in each if canonical(pair[0]) not in keys] for each in (before, after)]
    return before != after and others[0] == others[1]


def _properties_in(name: str, content: bytes) -> list[tuple[str, Any]]:
    """Return the properties of all profiles; [] unless Spring reads the file."""
    return [pair for each in configuration_in({name: content}) for pair in each.properties]
