"""What a second JVM would share with a running one. This process stands for the running JVM."""

import fcntl
import os
import sqlite3
from contextlib import closing
from subprocess import PIPE, Popen
from unittest.mock import Mock

import pytest

from roles.agent.machine.commands import Commands
from roles.agent.machine.files import Files
from roles.agent.machine.machine import machine_of
from roles.agent.slots import shared_files as module
from roles.agent.slots.shared_files import shared_files
from roles.app.paths import AppPaths

pytestmark = pytest.mark.skipif(not os.path.exists("/proc/self/fdinfo"), reason="needs Linux")


@pytest.fixture
def found(tmp_path, monkeypatch):
    """Return a function that names the shared database and log, relative to `tmp_path`."""
    for name in ("state/data/shop", "state/logs", "logs", "tmp", "home"):
        (tmp_path / name).mkdir(parents=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(module, "is_temporary", lambda path: path.startswith(f"{tmp_path}/tmp/"))
    folders = {"app_state": f"{tmp_path}/state", "app_logs": f"{tmp_path}/logs"}
    layout = AppPaths("shop").layout._replace(**folders)

    def look(process=None, user="shop", meanwhile=lambda: None):
        machine = machine_of(Mock(sleep=lambda _: meanwhile()), Files(), Commands(), print)
        shared = shared_files(machine, layout, os.getpid() if process is None else process, user)
        return tuple(path.removeprefix(f"{tmp_path}/") for path in shared)

    return look


@pytest.mark.parametrize(
    ("path", "mode", "is_locked", "kind"),
    [
        ("state/a.png", "rb", False, None),
        ("state/a.png", "wb", False, None),
        ("state/store", "r+b", False, "database"),
        ("state/write.lock", "wb", True, "database"),
        ("state/out.txt", "ab", False, "log"),
        ("state/app.log", "rb", False, None),
        ("state/app.log", "r+b", False, "log"),
        ("state/app.log.lck", "wb", True, "log"),
        ("state/logs/access", "wb", False, "log"),
        ("logs/access", "ab", False, "log"),
        ("tmp/upload", "r+b", False, None),
        ("tmp/spring.log", "ab", False, None),
        ("tmp/cache.lock", "wb", True, "database"),
        ("home/store", "r+b", True, None),
        ("home/app.log", "ab", False, None),
    ],
)
def test_open_file_counts_by_how_it_is_open(found, tmp_path, path, mode, is_locked, kind):
    (tmp_path / path).write_text("content")
    with open(path, mode) as file:
        if is_locked:
            fcntl.lockf(file, fcntl.LOCK_EX)
        assert found() == (path * (kind == "database"), path * (kind == "log"))
    assert found() == ("", "")


@pytest.mark.parametrize("mode", ["w+b", "ab"])
def test_upload_in_parts_is_soon_closed(found, mode):
    with open("state/upload", mode) as file:
        assert found(meanwhile=file.close) == ("", "")


def test_deleted_file_is_not_shared(found):
    with open("state/scratch", "w+b"):
        os.unlink("state/scratch")
        assert found() == ("", "")


def test_log_of_an_existing_user_is_noticed_anywhere(found):
    # This process won't do, because its own output may go to a log.
    with open("home/app.log", "ab") as log, Popen("cat", stdin=PIPE, stdout=log, stderr=log) as app:
        assert found(app.pid, user="ubuntu") == ("", "home/app.log")


@pytest.mark.parametrize(
    ("name", "header"),
    [
        ("shop.mv.db", "H:2,block:2,blockSize:1000"),
        ("shop.script", "SET DATABASE UNIQUE NAME HSQLDB0123456789\n"),
        ("shop/service.properties", "#/var/lib/shop\nderby.storage.propertiesId=16\n"),
    ],
)
def test_closed_database_is_known_by_its_header(found, tmp_path, name, header):
    file = tmp_path / "state/data" / name
    file.write_text("an upload with that name")
    assert found() == ("", "")
    file.write_text(header)
    assert found() == found(process=0) == (f"state/data/{name}", "")


@pytest.mark.parametrize(("name", "is_known_if_closed"), [("shop.sqlite", True), ("shop", False)])
def test_sqlite_is_found(found, name, is_known_if_closed):
    with closing(sqlite3.connect(f"state/{name}")) as database:
        database.execute("create table orders (id)")
        assert found() == (f"state/{name}", "")
    assert bool(found()[0]) == is_known_if_closed
