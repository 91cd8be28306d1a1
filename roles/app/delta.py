"""Works out which parts of a JAR a server lacks, so that only these parts are uploaded.

Spring Boot stores libraries in a JAR uncompressed, and a server has the libraries of its running
release as separate files. scripts/release.sh reassembles the new JAR from these files and from the
uploaded parts, which are usually just the app's own classes.
"""

from collections.abc import Collection, Iterator
from functools import cache
from hashlib import file_digest
from pathlib import Path
from shutil import copyfileobj
from tempfile import TemporaryDirectory
from zipfile import ZIP_STORED

from roles.app.archive import Section, open_archive, stored_entry


class Delta:
    """The bytes to upload for a JAR, and the instructions for reassembling the JAR.

    `path` is a temporary file with the bytes to upload. The file is deleted with this object.
    `pieces` has one line for each consecutive piece of the JAR. `sent 4096` stands for the next
    4096 bytes of the upload. `kept SHA256` stands for the server's library with that checksum.
    """

    def __init__(self, jar: Path, kept: Collection[str]) -> None:
        """Write the JAR to `path`, without the libraries whose checksums are in `kept`."""
        self._folder = TemporaryDirectory(prefix="session-cluster-")
        self.path = Path(self._folder.name) / "parts"
        lines = []
        with jar.open("rb") as stream, self.path.open("wb") as parts:
            for start, end, checksum in _pieces(jar, kept):
                if checksum is None:
                    copyfileobj(Section(stream, start, end - start), parts)
                    lines.append(f"sent {end - start}")
                else:
                    lines.append(f"kept {checksum}")
        self.pieces = "\n".join(lines)


@cache
def delta(jar: Path, kept: frozenset[str]) -> Delta:
    """Return a JAR's delta. It is cached, so that servers with the same libraries reuse it."""
    return Delta(jar, kept)


def _pieces(jar: Path, kept: Collection[str]) -> Iterator[tuple[int, int, str | None]]:
    """Yield the start offset, end offset and SHA-256 of each piece of the JAR.

    The SHA-256 is None for a piece that must be uploaded.
    """
    offset = 0
    libraries = _libraries(jar) if kept else ()
    for start, end, checksum in libraries:
        if checksum in kept:
            yield offset, start, None
            yield start, end, checksum
            offset = end
    yield offset, jar.stat().st_size, None


@cache
def _libraries(jar: Path) -> list[tuple[int, int, str]]:
    """Return where each uncompressed library starts and ends, and its SHA-256."""
    found = []
    with open_archive(jar) as archive, jar.open("rb") as stream:
        for entry in sorted(archive.infolist(), key=lambda entry: entry.header_offset):
            if entry.compress_type == ZIP_STORED and entry.filename.endswith(".jar"):
                library = stored_entry(stream, entry)
                checksum = file_digest(library, "sha256").hexdigest()
                found.append((library.start, library.start + library.size, checksum))
    return found
