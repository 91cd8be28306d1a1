"""Small JARs."""

from collections.abc import Mapping
from pathlib import Path
from zipfile import ZipFile


def write_jar(
    path: Path,
    manifest: str = "Main-Class: a.B\r\n",
    content: bytes = b"site",
    classes: Mapping[str, int] | None = None,
) -> Path:
    """Write a JAR that can be deployed, or one with another manifest.

    `classes` has the names of further class files, and the Java version that each is compiled for.
    """
    with ZipFile(path, "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", manifest)
        archive.writestr("site.class", content)
        for name, java in (classes or {}).items():
            archive.writestr(name, bytes.fromhex("cafebabe0000") + bytes([0, 44 + java]) + b"rest")
    return path


def write_app(path: Path, *libraries: str, **files: str) -> Path:
    """Write a JAR with empty libraries, and with .properties files."""
    with ZipFile(write_jar(path), "a") as archive:
        for library in libraries:
            archive.writestr(f"BOOT-INF/lib/{library}.jar", "")
        for name, text in files.items():
            archive.writestr(f"BOOT-INF/classes/{name}.properties", text)
    return path
