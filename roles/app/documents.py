"""Reads the files in a JAR that Spring takes its properties from."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any
from zipfile import ZipFile

import javaproperties

from roles.app.archive import read_entry
from roles.app.classes import CLASSES
from roles.app.limits import (
    CONFIGURATION_SIZE,
    MOST_CONFIGURATION_FILES,
    LimitError,
    SizeBudget,
    check_size,
)
from roles.app.profile_expression import accepts
from roles.app.spring import canonical, flattened
from roles.app.spring_yaml import read_yaml
from roles.engine.short_messages import shortened

# Matches the configuration files that Spring Boot reads from a JAR. In Spring's order of
# precedence, application-prod.yml overrides application.yml, a file in config/ overrides a file in
# the root, and .properties overrides YAML.
FILE = re.compile(
    r"(?P<config>config/)?application(-(?P<profile>[^/]+))?\.(?P<kind>properties|ya?ml)"
)
KINDS = (".properties", ".yml", ".yaml")
ON_PROFILE = canonical("spring.config.activate.on-profile")
ON_PLATFORM = canonical("spring.config.activate.on-cloud-platform")
IMPORT = canonical("spring.config.import")
# Properties whose names start with these prefixes contain lists or profile expressions, such as
# "prod & !eu". Parsing a huge list or expression would be slow. So each comma and operator counts
# towards the limit on the number of configuration values (MOST_VALUES in limits.py).
EXPRESSION_PREFIXES = (canonical("spring.profiles"), canonical("spring.config"))
INDEX = re.compile(r"\[\d+\]$")
LONE_SURROGATE = re.compile(r"[\ud800-\udfff]")
Properties = tuple[tuple[str, Any], ...]

# Separates the documents in a .properties file.
SEPARATOR = re.compile(r"[#!]---\s*")
# Matches a comment, or a line together with its continuation lines. The kit joins continuation
# lines itself, because javaproperties takes quadratic time for that.
LINE = re.compile(r"[ \t\f]*+[#!].*|(?:[^\\\n]++|\\[\s\S]?)++")
CONTINUATION = re.compile(r"(\\\\)|\\\n[ \t\f]*")


@dataclass(frozen=True)
class Document:
    """A configuration file in the JAR, or one document of a multi-document file.

    `profile` is the Spring profile in the file's name, or "". `malformed_line` is the number of an
    invalid line, which makes the app's start fail if Spring reads the file.
    """

    file: str
    profile: str
    properties: Properties
    imported_by: "Document | None" = None
    malformed_line: int | None = None

    def applies(self, profiles: frozenset[str]) -> bool:
        """Return whether Spring uses this document when the given profiles are active."""
        if self.imported_by is not None and not self.imported_by.applies(profiles):
            return False
        if self._is_for_a_cloud:
            return False
        return (not self.profile or self.profile in profiles) and (
            not self._conditions or any(accepts(each, profiles) for each in self._conditions)
        )

    @cached_property
    def _is_for_a_cloud(self) -> bool:
        return any(each.lower() != "none" for each in self.values(ON_PLATFORM))

    @cached_property
    def _conditions(self) -> list[str]:
        return self.values(ON_PROFILE)

    def values(self, name: str) -> list[str]:
        """Return the elements of a list property, by its canonical name."""
        return [
            part.strip()
            for key, value in self.properties
            if canonical(INDEX.sub("", key)) == name
            for element in (value if isinstance(value, list) else [value])
            for part in str(element).split(",")
        ]


def read_documents(archive: ZipFile, shown_as: str = "") -> tuple[Document, ...]:
    """Read the configuration files of a JAR or a WAR; later documents override earlier ones.

    YAML that the kit can't parse is ignored, because Spring will either accept it or report the
    error itself. Raises LimitError.

    `shown_as` changes how messages name each file. With shown_as="app_files", a message shows
    app_files['application.yml'] instead of BOOT-INF/classes/application.yml.
    """
    reader, found = _DocumentReader(archive), []
    for name in reader.names:
        if match := FILE.fullmatch(name.split("/", 2)[2]):
            rank = (bool(match["profile"]), bool(match["config"]), match["kind"] == "properties")
            found.append((rank, name, match["profile"] or ""))
    try:
        return tuple(
            replace(each, file=f"{shown_as}[{each.file.split('/', 2)[2]!r}]") if shown_as else each
            for _, name, profile in sorted(found)
            for document in reader.read(name, profile)
            for each in (document, *reader.imports(document))
        )
    except LimitError as error:
        raise LimitError(
            f"{error} in its configuration, which {shortened(reader.current)} exceeds"
        ) from None


class _DocumentReader:
    """Reads configuration files, and limits their total size, because they all stay in memory."""

    def __init__(self, archive: ZipFile) -> None:
        self._archive, self._allowance = archive, SizeBudget(CONFIGURATION_SIZE)
        self._files, self._size, self.current = 0, 0, ""
        own = (name for name in archive.namelist() if name.startswith(CLASSES))
        self.names = sorted((name for name in own if name.endswith(KINDS)), key=len)

    def read(self, name: str, profile: str, importer: Document | None = None) -> list[Document]:
        self.current = name
        self._count(self._archive.getinfo(name).file_size)
        content = read_entry(self._archive, name, CONFIGURATION_SIZE)
        if name.endswith(".properties"):
            parts, malformed = read_properties(content.decode("latin-1"), self._allowance)
        else:
            parts, malformed = read_yaml(content, self._allowance) or [], None
        return [
            Document(name, profile, self._properties(part), importer, malformed)
            for part in parts
            if isinstance(part, dict)
        ]

    def imports(self, document: Document) -> Iterator[Document]:
        """Yield the files that a document imports from the JAR; nested imports are ignored."""
        root = next(folder for folder in CLASSES if document.file.startswith(folder))
        for location in document.values(IMPORT):
            self.current = document.file
            self._count(0)
            location = location.removeprefix("optional:")
            is_absolute = location.startswith("classpath:")
            folder = root if is_absolute else f"{document.file.rpartition('/')[0]}/"
            path = folder + location.removeprefix("classpath:").lstrip("/")
            stem, _, kind = path.rpartition(".")
            for name in (name for name in self.names if name.startswith(stem)):
                found = re.fullmatch(r"(?:-([^/]+))?\.(\w+)", name.removeprefix(stem))
                if found and found[2] == kind and name != document.file:
                    yield from self.read(name, found[1] or "", document)

    def _count(self, size: int) -> None:
        self._files, self._size = self._files + 1, self._size + size
        check_size(self._size, CONFIGURATION_SIZE)
        if self._files > MOST_CONFIGURATION_FILES:
            raise LimitError(f"at most {MOST_CONFIGURATION_FILES:,} files and imports")

    def _properties(self, part: dict[str, Any]) -> Properties:
        properties = tuple((_encodable(key), _encodable(value)) for key, value in flattened(part))
        for key, value in properties:
            if canonical(key).startswith(EXPRESSION_PREFIXES):
                self._allowance.spend(sum(map(str(value).count, ",&|!(")))
        return properties


def _encodable(value: Any) -> Any:
    if isinstance(value, list):
        return list(map(_encodable, value))
    return LONE_SURROGATE.sub("?", value) if isinstance(value, str) else value


def read_properties(text: str, allowance: SizeBudget) -> tuple[list[Any], int | None]:
    """Parse a .properties file; return (documents, number of the first malformed line).

    The line number is None for a valid file. For a malformed file, the list has one empty document.
    """
    text = text.replace("\r\n", "\n").replace("\r", "\n")
    allowance.spend(text.count("\n"), len(text))
    parts: list[dict[str, str]] = [{}]
    for line in LINE.finditer(text):
        if SEPARATOR.fullmatch(line[0]):
            parts.append({})
            continue
        joined = CONTINUATION.sub(r"\1", line[0]).lstrip(" \t\f")
        # If a line has only a backslash and the next line starts with # or !, Java reads the # or !
        # as part of a key. javaproperties would skip the joined line as a comment, so escape the
        # first character.
        if line[0].lstrip().startswith("\\") and joined.startswith(("#", "!")):
            joined = f"\\{joined}"
        try:
            parts[-1] |= javaproperties.loads(joined)
        except javaproperties.InvalidUEscapeError:
            return [{}], text.count("\n", 0, line.start()) + 1
    return parts, None
