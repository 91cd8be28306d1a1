"""An app leaves something else in place of its report or its saved sessions. The files are real."""

import os
from pathlib import Path

import pytest

from tests.unit.doubles.lone_server import LoneServer

NUMBERS = "loaded 7\nlive 7\nexpired 7\nunsaveable 0\nsaved 7\ndamaged 0\n"


def link(path, outside):
    path.symlink_to(outside / "file")


def link_to_folder(path, outside):
    path.symlink_to(outside)


def pipe(path, outside):
    os.mkfifo(path)


def folder(path, outside):
    (path / "inner").mkdir(parents=True)
    (path / "link").symlink_to(outside)


def huge_file(path, outside):
    with path.open("wb") as file:
        file.truncate(2**36)


@pytest.fixture(params=[link, link_to_folder, pipe, folder, huge_file])
def put(request, tmp_path):
    """Yield a function that replaces a file. Afterwards, what links point to must be unchanged."""
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "file").write_text(NUMBERS)

    def replace(path):
        Path(path).unlink(missing_ok=True)
        request.param(Path(path), outside)

    yield replace
    file = outside / "file"
    assert (list(outside.iterdir()), file.read_text(), file.stat().st_nlink) == ([file], NUMBERS, 1)


@pytest.fixture
def host(tmp_path):
    server = LoneServer(tmp_path / "host")
    server.files.make_folder(os.path.dirname(server.layout.current))
    server.release("blue", "old")
    server.visit("blue", 2)
    yield server
    server.files.remove(str(tmp_path / "host"))


def test_restart_keeps_the_sessions_with_real_files(host):
    sessions = host.jvm("blue").sessions
    assert host.start("blue", "new") and host.reply.sessions == (2, 0)
    assert host.do("accept", "blue") and host.jvm("blue").sessions == sessions
    assert not host.files.names(host.systemd.slots["blue"].sessions_folder)


def test_number_of_sessions_is_unknown_with_such_a_report(host, put):
    put(host.jvm("blue").environment["SLOT_REPORT"])
    assert (host.slot("blue").sessions, host.slot("blue").unsaveable) == (None, None)
    assert host.start("blue", "new") and host.reply.sessions == (2, 0)


@pytest.mark.parametrize(
    ("name", "said"),
    [
        ("SESSIONS.ser", (0, 2)),
        ("SESSIONS.count", (2, 0)),
        ("next.ser", (2, 0)),
    ],
)
def test_restart_completes_and_counts_truly_whatever_the_app_leaves(host, put, name, said):
    jvm, sessions_folder = host.jvm("blue"), host.systemd.slots["blue"].sessions_folder
    shut_down = jvm.shut_down
    jvm.shut_down = lambda: (shut_down(), put(f"{sessions_folder}/{name}"))
    assert host.start("blue", "new") and host.reply.sessions == said
    assert host.do("accept", "blue") and not host.files.names(sessions_folder)


def test_slot_is_emptied_whatever_the_app_leaves(host, put):
    sessions_folder = host.systemd.slots["blue"].sessions_folder
    host.release("green", "new")
    put(f"{sessions_folder}/saved.ser")
    assert host.do("stop", "blue") and not host.files.exists(sessions_folder)
