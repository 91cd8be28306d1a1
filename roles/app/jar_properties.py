"""The Spring properties in an app's JAR, and the profiles that they apply to."""

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import Any
from zipfile import ZipFile

import javaproperties
import yaml

from roles.app.classes import CLASSES
from roles.app.spring import canonical, flattened

TOKEN = re.compile(r"[()&|!]|[^\s()&|!]+")
# The files that Spring Boot reads in a JAR (Externalized Configuration). Profiles override plain
# files, config/ overrides the root, and .properties overrides YAML.
FILE = re.compile(
    r"(?P<config>config/)?application(-(?P<profile>[^/]+))?\.(?P<kind>properties|ya?ml)"
)
ON_PROFILE = canonical("spring.config.activate.on-profile")
# Separates the documents in a .properties file.
SEPARATOR = re.compile(r"^[#!]---\s*$", re.MULTILINE)
IMPORT = canonical("spring.config.import")
INDEX = re.compile(r"\[\d+\]$")


def accepts(expression: str, profiles: Collection[str]) -> bool:
    """Return whether a profile expression matches the active profiles; False if it is invalid."""
    tokens = [*TOKEN.findall(expression)][::-1]
    try:
        return _any_of(tokens, profiles) and not tokens
    except IndexError:
        return False


def _any_of(tokens: list[str], profiles: Collection[str]) -> bool:
    found = [_all_of(tokens, profiles)]
    while tokens and tokens[-1] == "|":
        tokens.pop()
        found.append(_all_of(tokens, profiles))
    return any(found)


def _all_of(tokens: list[str], profiles: Collection[str]) -> bool:
    found = [_one(tokens, profiles)]
    while tokens and tokens[-1] == "&":
        tokens.pop()
        found.append(_one(tokens, profiles))
    return all(found)


def _one(tokens: list[str], profiles: Collection[str]) -> bool:
    token = tokens.pop()
    if token == "!":
        return not _one(tokens, profiles)
    if token == "(":
        found = _any_of(tokens, profiles)
        tokens.pop()
        return found
    return token in profiles


class SpringYaml(yaml.SafeLoader):
    """Loads YAML with all values as strings, because Spring converts types by its own rules."""

    yaml_implicit_resolvers = {  # noqa: RUF012
        first: [(tag, pattern) for tag, pattern in resolvers if tag.endswith((":null", ":merge"))]
        for first, resolvers in yaml.SafeLoader.yaml_implicit_resolvers.items()
    }


@dataclass(frozen=True)
class Document:
    """A file in the JAR, or a part of one; `profile` is the one in its name, or ""."""

    file: str
    profile: str
    properties: tuple[tuple[str, Any], ...]
    imported_by: "Document | None" = None

    def applies(self, profiles: frozenset[str]) -> bool:
        """Return whether Spring uses it with these profiles."""
        if self.imported_by is not None and not self.imported_by.applies(profiles):
            return False
        conditions = self.values(ON_PROFILE)
        return self.profile in ("", *profiles) and (
            not conditions or any(accepts(condition, profiles) for condition in conditions)
        )

    def values(self, name: str) -> list[str]:
        """Return the elements of a list property, by its canonical name."""
        return [
            part.strip()
            for key, value in self.properties
            if canonical(INDEX.sub("", key)) == name
            for element in (value if isinstance(value, list) else [value])
            for part in str(element).split(",")
        ]


@dataclass(frozen=True)
class Property:
    """A property in the JAR, and the document that sets it."""

    name: str
    value: Any
    document: Document


def read_documents(archive: ZipFile) -> tuple[Document, ...]:
    """Read the files in a JAR or a WAR that Spring reads properties from; later ones win.

    Invalid files are ignored here: Spring will report them.
    """
    found = []
    for name in archive.namelist():
        folder = next((folder for folder in CLASSES if name.startswith(folder)), None)
        if folder and (match := FILE.fullmatch(name.removeprefix(folder))):
            rank = (bool(match["profile"]), bool(match["config"]), match["kind"] == "properties")
            found.append((rank, name, match["profile"] or "", match["kind"]))
    return tuple(
        document
        for _, name, profile, kind in sorted(found)
        for properties in _parts(archive.read(name), kind)
        for document in _with_imports(archive, Document(name, profile, properties))
    )


def _with_imports(archive: ZipFile, document: Document) -> Iterator[Document]:
    """Yield a document, then the files it imports from the JAR, which override it."""
    yield document
    root = next(folder for folder in CLASSES if document.file.startswith(folder))
    for location in document.values(IMPORT):
        location = location.removeprefix("optional:")
        is_absolute = location.startswith("classpath:")
        folder = root if is_absolute else f"{document.file.rpartition('/')[0]}/"
        path = folder + location.removeprefix("classpath:").lstrip("/")
        stem, _, kind = path.rpartition(".")
        wanted = re.compile(rf"{re.escape(stem)}(?:-([^/]+))?\.{re.escape(kind)}")
        for name in sorted(archive.namelist(), key=len):
            found = wanted.fullmatch(name)
            # Imports in imported files are ignored.
            if found and name != document.file:
                for properties in _parts(archive.read(name), kind):
                    yield Document(name, found[1] or "", properties, document)


def active_properties(documents: tuple[Document, ...], spring_profiles: str) -> list[Property]:
    """Return the properties that apply to profiles such as "prod,metrics"; later ones win."""
    general = _applying(documents, frozenset())
    included = list_elements(effective(general, "spring.profiles.include"))
    profiles = [*filter(None, spring_profiles.split(",")), *included] or ["default"]
    # The list grows, because a group may contain other groups.
    for profile in profiles:
        group = list_elements(effective(general, f"spring.profiles.group.{profile}"))
        profiles += [member for member in group if member not in profiles]
    return _applying(documents, frozenset(profiles))


def _applying(documents: tuple[Document, ...], profiles: frozenset[str]) -> list[Property]:
    return [
        Property(name, value, document)
        for document in documents
        if document.applies(profiles)
        for name, value in document.properties
        if value is not None
    ]


def effective(properties: list[Property], name: str) -> list[Property]:
    """Return the entries that set a property: several if a list has one entry per element.

    All are from the last document that sets it, because Spring doesn't merge lists.
    """
    wanted = canonical(name)
    found = [each for each in properties if canonical(INDEX.sub("", each.name)) == wanted]
    return [each for each in found if each.document is found[-1].document]


def list_elements(entries: list[Property]) -> list[str]:
    """Return the elements of a list property from its entries."""
    return [
        text
        for value in (entry.value for entry in entries)
        for part in (value if isinstance(value, list) else str(value).split(","))
        if (text := str(part).strip())
    ]


def _parts(content: bytes, kind: str) -> Iterator[tuple[tuple[str, Any], ...]]:
    if kind == "properties":
        for part in SEPARATOR.split(content.decode("latin-1")):
            yield tuple(javaproperties.loads(part).items())
        return
    try:
        parts = list(yaml.load_all(content, SpringYaml))
    except (yaml.YAMLError, UnicodeDecodeError):
        return
    yield from (tuple(flattened(part)) for part in parts if isinstance(part, dict))
