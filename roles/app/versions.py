"""The version that an app's build has given it, and how a release is shown with it."""

import re
from collections.abc import Iterator, Mapping
from zipfile import ZipFile

from roles.app.archive import read_entry
from roles.app.limits import CLASS_SIZE

# Anything else is not shown, because it reaches scripts and terminals.
VERSION = rb"([0-9A-Za-z][0-9A-Za-z._+-]{0,59})[ \t]*\r?$"
BUILD_INFO = re.compile(r"((BOOT|WEB)-INF/classes/)?META-INF/build-info\.properties")
OF_MAVEN = re.compile(r"META-INF/maven/[^/]+/[^/]+/pom\.properties")


def read_version(archive: ZipFile, manifest: bytes) -> str:
    """Return the version in a JAR; "" if it has none. `manifest` is its main section."""
    for name, text in _sources(archive, manifest):
        found = re.search(rb"(?im)^" + name + rb" *" + VERSION, text)
        # Gradle's word for a project without one.
        if found and found[1] != b"unspecified":
            return found[1].decode()
    return ""


def _sources(archive: ZipFile, manifest: bytes) -> Iterator[tuple[bytes, bytes]]:
    yield b"Implementation-Version:", manifest
    for pattern, name in ((BUILD_INFO, rb"build\.version="), (OF_MAVEN, b"version=")):
        found = [each for each in archive.infolist() if pattern.fullmatch(each.filename)]
        # A shaded JAR has those of its libraries too.
        if len(found) == 1 and found[0].file_size <= CLASS_SIZE:
            yield name, read_entry(archive, found[0].filename, CLASS_SIZE)


def with_version(release: str, versions: Mapping[str, str]) -> str:
    """Return a release as people read it, such as "1.4.0 (8605bbee01fa)"."""
    return f"{version} ({release})" if (version := versions.get(release)) else release
