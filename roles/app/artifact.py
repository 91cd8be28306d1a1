"""Reads and checks the app's JAR or WAR."""

import re
import zlib
from dataclasses import dataclass, field
from functools import cache
from hashlib import file_digest
from itertools import takewhile
from pathlib import Path
from zipfile import BadZipFile, ZipFile

from roles.app.classes import (
    RedisCode,
    java_of_classes,
    may_guard_actuator,
    own_classes,
    redis_code,
    sets_up_redis,
)
from roles.app.jar_properties import Document, read_documents
from roles.engine.errors import RefusedError

MANIFEST = "META-INF/MANIFEST.MF"
# What zipfile raises for files that are not ZIP archives, or are damaged.
UNREADABLE = (BadZipFile, KeyError, EOFError, RuntimeError, ValueError, zlib.error)
# Characters of the checksum in a release's name: enough to avoid collisions on one site.
RELEASE_LENGTH = 12
# The folder of the sample app's classes.
SAMPLE = "BOOT-INF/classes/kit/sample/"
# The file's name in its release. Tomcat serves the static files of a WAR only if the name ends in
# .war.
JAR, WAR = "app.jar", "app.war"
# Maven and Gradle also leave files that can't be started.
BY_PRODUCT = re.compile(r"-(plain|sources|javadoc|tests)(?=\.[jw]ar$)|(?<=ar)\.original$")


@dataclass(frozen=True)
class Artifact:
    """A JAR or a WAR that can be deployed.

    `java` is the version that its classes need, if known; `documents` are its Spring properties;
    `libraries` are the names of the JARs in it.
    `sets_up_redis` is true if Spring Session sets up Redis whatever its properties are.
    """

    path: Path
    sha256: str
    size: int
    java: int | None = None
    name: str = JAR
    documents: tuple[Document, ...] = ()
    sets_up_redis: bool = False
    libraries: frozenset[str] = frozenset()
    redis_code: RedisCode = field(default_factory=RedisCode)
    may_guard_actuator: bool = False

    def release(self, label: str) -> str:
        """Return the identifier of this JAR's release; each label makes a different one."""
        checksum = self.sha256[:RELEASE_LENGTH]
        return f"{checksum}-{label}" if label else checksum


@cache
def read_artifact(path: Path) -> Artifact:
    """Read a JAR, once per run.

    Raises RefusedError if it is missing, not a JAR, or can't be started with `java -jar`.
    """
    try:
        if not path.is_file():
            raise RefusedError(
                f"app_jar is {str(path)!r}: there is no such file. Build it, or set another path."
            )
        return _read(path)
    except OSError as error:
        raise RefusedError(
            f"app_jar is {str(path)!r}: the file can't be read ({error.strerror}). Make it "
            "readable, or set another path."
        ) from None


@cache
def is_sample(path: Path) -> bool:
    """Return whether a JAR is the kit's sample app; if it can't be read, decide by its name."""
    try:
        with ZipFile(path) as archive:
            return any(name.startswith(SAMPLE) for name in archive.namelist())
    except (OSError, *UNREADABLE):
        return path.name == "sample-app.jar"


def _read(path: Path) -> Artifact:
    try:
        with ZipFile(path) as archive, path.open("rb") as stream:
            main_class = _main_class(archive.read(MANIFEST))
            if main_class is None:
                raise RefusedError(
                    f"app_jar is {str(path)!r}: the JAR has no Main-Class. {_advice(path)}"
                )
            names, classes = archive.namelist(), own_classes(archive)
            is_war = any(name.startswith("WEB-INF/") for name in names)
            return Artifact(
                path,
                sha256=file_digest(stream, "sha256").hexdigest(),
                size=path.stat().st_size,
                java=java_of_classes(archive, main_class),
                name=WAR if is_war else JAR,
                documents=read_documents(archive),
                sets_up_redis=sets_up_redis(archive, classes),
                redis_code=redis_code(classes),
                may_guard_actuator=may_guard_actuator(classes),
                libraries=frozenset(
                    name.rpartition("/")[2] for name in names if name.endswith(".jar")
                ),
            )
    except UNREADABLE:
        raise RefusedError(
            f"app_jar is {str(path)!r}: the file is not a JAR (no ZIP archive, no {MANIFEST}, or "
            "damaged)."
        ) from None


def _advice(path: Path) -> str:
    """Say which file to deploy instead of one that can't be started."""
    executable = path.with_name(BY_PRODUCT.sub("", path.name))
    if executable != path and executable.is_file():
        return f"Deploy {executable} instead, which the same build has created."
    return (
        "Deploy the executable JAR or WAR, which Gradle's bootJar task or "
        "spring-boot-maven-plugin's repackage goal creates."
    )


def _main_class(manifest: bytes) -> str | None:
    # The main section ends at the first empty line; attribute names are case-insensitive.
    main = takewhile(bool, manifest.splitlines())
    found = (re.match(rb"main-class: *([^ ]+)", line, re.IGNORECASE) for line in main)
    return next((match[1].decode(errors="replace") for match in found if match), None)
