"""release.sh and archive.sh: unpacking a JAR, even if its code is hostile."""

import os
import subprocess
import tarfile
from io import BytesIO
from pathlib import Path

import pytest

from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import Commands
from roles.agent.machine.files import Files
from roles.agent.machine.machine import machine_of
from roles.agent.slots.revisions import is_whole
from roles.app.artifact import WAR
from roles.app.files import unpacking_sandbox
from roles.app.paths import AppPaths
from tests.unit.doubles.loopback_nginx import wait_until
from tests.unit.doubles.role import PROJECT
from tests.unit.doubles.unpacking_server import EXTRACTS, UnpackingServer

THIS_MACHINE = machine_of(Clock(), Files(), Commands(), print)
LAYERS = {"app.jar": "thin\n", "lib/a.jar": "lib\n"}
NOT_EXTRACTED = {"app.jar": "fat"}
NO_ARCHIVE_WARNING = "no class archive: the app does not start without network and settings"
NO_ARCHIVE = {"java.options": f"# {NO_ARCHIVE_WARNING}\n"}


@pytest.fixture
def server(tmp_path: Path) -> UnpackingServer:
    return UnpackingServer(tmp_path)


def archive(server: UnpackingServer) -> dict[str, str]:
    options = f"-XX:SharedArchiveFile={server.release}/app.jsa\n"
    return {"app.jsa": "classes\n", "java.options": options}


def assert_unpacked(server: UnpackingServer, files: dict[str, str]) -> None:
    """Check that the release has exactly these files, and that nothing is next to it."""
    assert server.files() == files
    assert [path.name for path in server.releases.iterdir()] == [server.release.name]
    assert not server.ran_free()


def test_release_has_extracted_layers_and_class_archive(server: UnpackingServer) -> None:
    unpacked = server.unpack()
    assert unpacked.succeeded and unpacked.lines == []
    assert_unpacked(server, LAYERS | archive(server))
    for path in (server.release, *server.release.rglob("*")):
        assert path.stat().st_mode & 0o7777 == (0o755 if path.is_dir() else 0o644), path


def test_new_label_gets_the_files_but_not_the_class_archive(server):
    server.version = "1.2"
    assert server.unpack().succeeded and server.relabel().succeeded
    assert server.files() == LAYERS | {"java.options": "", "version": "1.2\n"}
    assert is_whole(THIS_MACHINE, str(server.release))


def test_new_label_does_not_copy_a_file_that_has_rotted(server):
    server.unpack()
    damaged = server.release
    (damaged / "lib/a.jar").write_text("rot\n")
    # A fault of the disk leaves the file's ctime as it was.
    wait_until(lambda: (damaged / "SHA256SUMS").touch() or is_whole(THIS_MACHINE, str(damaged)))
    relabelled = server.relabel()
    assert not relabelled.succeeded and "don't match their checksums" in relabelled.lines[0]
    assert [path.name for path in server.releases.iterdir()] == [damaged.name]
    assert not is_whole(THIS_MACHINE, str(damaged))


def test_war_is_not_extracted_but_has_class_archive(server: UnpackingServer) -> None:
    assert server.unpack(jar=WAR).succeeded
    assert_unpacked(server, {"app.war": "fat"} | archive(server))


def test_archive_is_dropped_if_the_java_command_does_not_start_with_it(server):
    (server.folder / "refuses-archive").touch()
    assert server.unpack().succeeded
    assert_unpacked(server, LAYERS | NO_ARCHIVE)


def test_code_of_jar_runs_in_sandbox_with_time_limit(
    server: UnpackingServer,
) -> None:
    server.unpack()
    assert len(server.asked()) == 2
    for properties in server.asked():
        assert {*unpacking_sandbox(AppPaths("site")), "RuntimeMaxSec=120"} <= properties
        assert f"WorkingDirectory={server.folder}/state" in properties


def test_folders_that_code_of_jar_can_write_to_are_deleted(server: UnpackingServer) -> None:
    server.unpack()
    for properties in server.asked():
        (writable,) = (
            word.partition("=")[2] for word in properties if word.startswith("ReadWrite")
        )
        assert Path(writable).parent == server.releases and not Path(writable).exists()
        (bound,) = (word.partition("=")[2] for word in properties if word.startswith("BindPaths="))
        pairs = [pair.split(":") for pair in bound.split()]
        assert {str(Path(source).parent) for source, _ in pairs} == {writable}
        own = {str(server.folder / name) for name in ("state", "logs", "cache")}
        assert {place for _, place in pairs} == {*own, "/tmp", "/var/tmp"}


def test_code_of_jar_gets_spring_profile_but_no_settings(server: UnpackingServer) -> None:
    server.unpack()
    assert server.environment() == {
        "SPRING_PROFILES_ACTIVE=prod",
        "SPRING_AUTOCONFIGURE_EXCLUDE=a.B,c.D",
        "SPRING_MAIN_BANNERMODE=off",
        "SERVER_PORT=0",
        "LANG=C.UTF-8",
    }


@pytest.mark.parametrize(
    "extracts",
    [
        "exit 1",
        "exit 0",
        'mkdir "$layers"; echo other >"$layers/other.jar"',
        f'{EXTRACTS}; ln -s {{secret}} "$layers/lib/b.jar"',
        f'{EXTRACTS}; rm "$layers/app.jar"; ln -s {{secret}} "$layers/app.jar"',
        f'{EXTRACTS}; mkfifo "$layers/lib/b.jar"',
        f'{EXTRACTS}; truncate -s 1T "$layers/lib/b.jar"',
        'mkfifo "$layers"',
        # Writes its own archive to the pipe from which root unpacks.
        'for to in /proc/$PPID/fd/*; do [ ! -p "$to" ] || cat {folder}/forged.tar >"$to"; done'
        f"; {EXTRACTS}",
    ],
)
def test_jar_is_not_extracted_if_layers_are_missing_or_unsafe(
    server: UnpackingServer, extracts: str
) -> None:
    forge(server.folder / "forged.tar", server.folder)
    places = {"{secret}": str(server.secret), "{folder}": str(server.folder)}
    for name, place in places.items():
        extracts = extracts.replace(name, place)
    assert server.unpack(extracts).succeeded
    assert_unpacked(server, NOT_EXTRACTED | archive(server))
    assert server.secret.read_text() == "5e55ion"


def forge(file: Path, outside: Path) -> None:
    """Write a tar file with paths outside of the folder where it is unpacked."""
    link = tarfile.TarInfo("lib")
    link.type, link.linkname = tarfile.SYMTYPE, str(outside)
    paths = ("app.jar", "lib/secret", "../../secret", str(outside / "secret"))
    with tarfile.open(file, "w") as archive:
        archive.addfile(link)
        for path in paths:
            member = tarfile.TarInfo(path)
            member.size = len(b"forged")
            archive.addfile(member, BytesIO(b"forged"))


@pytest.mark.parametrize(
    "starts",
    [
        'ln -s {secret} "$archive"',
        'ln -s /dev/zero "$archive"',
        'mkfifo "$archive"',
        'mkdir "$archive"',
        'truncate -s 1T "$archive"',
        ': >"$archive"',
        "exit 0",
        'echo classes >"$archive"; exit 1',
    ],
)
def test_release_has_no_class_archive_if_the_file_is_invalid(
    server: UnpackingServer, starts: str
) -> None:
    unpacked = server.unpack(starts=starts.replace("{secret}", str(server.secret)))
    assert unpacked.succeeded and unpacked.lines == [NO_ARCHIVE_WARNING]
    assert_unpacked(server, LAYERS | NO_ARCHIVE)
    assert server.secret.read_text() == "5e55ion"


@pytest.mark.parametrize(("available_mb", "has_archive"), [(511, False), (512, True)])
def test_class_archive_needs_free_memory(server, available_mb, has_archive):
    awk = server.folder / "bin/awk"
    awk.write_text(
        '#!/bin/sh\n[ "$2" = /proc/meminfo ] || exec /usr/bin/awk "$@"\n'
        f'echo MemAvailable: {available_mb * 1024} kB | /usr/bin/awk "$1"'
    )
    awk.chmod(0o755)
    assert server.unpack().succeeded
    assert (server.release / "app.jsa").exists() == has_archive


def test_class_archive_is_renewed_for_another_java(server: UnpackingServer) -> None:
    library = server.folder / "lib/server/libjvm.so"
    library.parent.mkdir(parents=True)
    library.touch()
    script = f'. "{PROJECT}/roles/app/scripts/parts/java.sh"; wants_archive "$0" "$1"'
    is_outdated = ["sh", "-c", script, f"{server.folder}/bin/java", str(server.release)]
    for moment in (1, 2):
        os.utime(library, (moment, moment))
        assert server.unpack(uploads=moment == 1, starts=f'echo {moment} >"$archive"').succeeded
        assert subprocess.run(is_outdated).returncode == 1
        assert server.files()["app.jsa"] == f"{moment}\n"
    os.utime(library, (3, 3))
    assert subprocess.run(is_outdated).returncode == 0


def test_leftovers_of_an_interrupted_run_are_not_used(server: UnpackingServer) -> None:
    for left in (".unpacking", ".unpacking.layers", ".unpacking.scratch"):
        (server.releases / left).mkdir()
        (server.releases / left / "app.jsa").symlink_to(server.secret)
    assert server.unpack().succeeded
    assert_unpacked(server, LAYERS | archive(server))
