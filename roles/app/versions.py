"""Reads the app's version from its JAR, and formats release names with that version."""

import re
from collections.abc import Iterator, Mapping
from zipfile import ZipFile

from roles.app.archive import read_entry
from roles.app.limits import CLASS_SIZE

# The accepted form of a version. It allows only harmless characters, because the version is passed
# to shell scripts and printed in terminals.
VERSION = rb"([0-9A-Za-z][0-9A-Za-z._+-]{0,59})[ \t]*\r?$"
BUILD_INFO = re.compile(r"((BOOT|WEB)-INF/classes/)?META-INF/build-info\.properties")
POM_PROPERTIES = re.compile(r"META-INF/maven/[^/]+/[^/]+/pom\.properties")


def read_version(archive: ZipFile, manifest: bytes) -> str:
    """Return the app's version, or "". `manifest` is the main section of the JAR's manifest."""
    for name, text in _sources(archive, manifest):
        found = re.search(rb"(?im)^" + name + rb" *" + VERSION, text)
        # Gradle writes "unspecified" if the project has no version.
        if found and found[1] != b"unspecified":
            return found[1].decode()
    return ""


def _sources(archive: ZipFile, manifest: bytes) -> Iterator[tuple[bytes, bytes]]:
    yield b"Implementation-Version:", manifest
    for pattern, name in ((BUILD_INFO, rb"build\.version="), (POM_PROPERTIES, b"version=")):
        found = [each for each in archive.infolist() if pattern.fullmatch(each.filename)]
        # Skip this source if several files match. A shaded JAR also contains the metadata files of
        # its libraries, and the kit can't tell which file describes the app.
        if len(found) == 1 and found[0].file_size <= CLASS_SIZE:
            yield name, read_entry(archive, found[0].filename, CLASS_SIZE)


def with_version(release: str, versions: Mapping[str, str]) -> str:
    """Return a release's name for display, such as "1.4.0 (8605bbee01fa)"."""
    return f"{version} ({release})" if (version := versions.get(release)) else release
