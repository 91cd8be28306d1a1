"""Detects whether a JAR may replace the Java serialization that Spring Session uses for Redis."""

import re
from functools import cache
from pathlib import Path
from zipfile import ZIP_STORED, ZipFile

from roles.app.archive import UNREADABLE, read_archive, read_entry, stored_entry
from roles.app.limits import CLASS_SIZE

# Code can't create or implement a serializer without naming a type from this package.
PACKAGE = b"springframework/data/redis/serializer/"
XML_PACKAGE = PACKAGE.replace(b"/", b".")
# Libraries that never replace the serializer. Some refer to the package, and the rest are large.
KNOWN_LIBRARY = re.compile(
    r"/(spring-(aop|beans|boot|context|core|data|expression|security|session|tx|web|webmvc)"
    r"|tomcat|netty|reactor|lettuce|jackson|hibernate|byte-buddy|micrometer|logback|aspectjweaver)"
    r"-[^/]*$"
)


@cache
def may_have_own_serializer(jar: Path) -> bool:
    """Return False only if neither the app nor its libraries refer to a serializer for Redis."""
    try:
        with jar.open("rb") as stream, read_archive(stream) as archive:
            if _names_serializer(archive):
                return True
            for entry in archive.infolist():
                if not entry.filename.endswith(".jar") or KNOWN_LIBRARY.search(entry.filename):
                    continue
                is_stored = entry.compress_type == ZIP_STORED
                content = stored_entry(stream, entry) if is_stored else archive.open(entry)
                with content, read_archive(content) as library:
                    if _names_serializer(library):
                        return True
    except (OSError, *UNREADABLE):
        return True
    return False


def _names_serializer(archive: ZipFile) -> bool:
    return any(
        (XML_PACKAGE if name.endswith(".xml") else PACKAGE) in read_entry(archive, name, CLASS_SIZE)
        for name in archive.namelist()
        if name.endswith((".class", ".xml"))
    )
