"""Servers get only the parts of a JAR that they lack."""

import os
from hashlib import sha256
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZIP_STORED, ZipFile

import pytest

from roles.app.delta import delta
from tests.unit.doubles.unpacking_server import UnpackingServer

LIBRARIES = {f"lib{number}.jar": os.urandom(200_000) for number in range(40)}


def write_jar(file: Path, libraries: dict[str, bytes], text: str, method: int) -> bytes:
    with ZipFile(file, "w", method) as archive:
        archive.writestr("BOOT-INF/classes/Site.class", text * 1000)
        for name, content in libraries.items():
            archive.writestr(f"BOOT-INF/lib/{name}", content)
    return file.read_bytes()


@pytest.mark.parametrize(
    ("kept", "method", "share"),
    [
        ({*LIBRARIES}, ZIP_STORED, 0.02),
        ({*LIBRARIES} - {"lib0.jar", "lib39.jar"}, ZIP_STORED, 0.06),
        (set(), ZIP_STORED, 1),
        # Its libraries are not stored as they are.
        ({*LIBRARIES}, ZIP_DEFLATED, 1),
    ],
)
def test_server_gets_the_parts_that_it_lacks(
    tmp_path: Path, kept: set[str], method: int, share: float
) -> None:
    jar = tmp_path / "site.jar"
    whole = write_jar(jar, LIBRARIES, "new", method)
    server = UnpackingServer(tmp_path)
    running = server.releases / "running"
    (running / "lib").mkdir(parents=True)
    sums = {name: sha256(LIBRARIES[name]).hexdigest() for name in sorted(kept)}
    for name in kept:
        (running / "lib" / name).write_bytes(LIBRARIES[name])
    lines = [f"{checksum}  ./lib/{name}\n" for name, checksum in sums.items()]
    (running / "SHA256SUMS").write_text("".join(lines))
    (server.folder / "current").symlink_to(running)
    parts = delta(jar, frozenset(sums.values()))
    sent = parts.path.read_bytes()
    assert len(sent) <= share * len(whole)
    assert server.receive(whole, sent, parts.pieces).succeeded
    assert (server.release / "app.jar").read_bytes() == whole


def test_damaged_library_is_noticed(tmp_path: Path) -> None:
    jar = tmp_path / "site.jar"
    whole = write_jar(jar, LIBRARIES, "new", ZIP_STORED)
    server = UnpackingServer(tmp_path)
    received = server.receive(whole, whole[:-1] + b"x", f"sent {len(whole)}")
    assert not received.succeeded and not server.release.exists()
    assert received.lines == ["The JAR differs from the one on the control machine: deploy again."]
