"""Both slots have one /tmp, which only the supervisor cleans."""

import os
from pathlib import Path
from time import time
from unittest.mock import Mock

import pytest

from roles.agent.earlier_formats.in_slots.old_revisions import EMPTIES_TMP
from roles.agent.machine.commands import Commands
from roles.agent.machine.files import Files
from roles.agent.machine.machine import machine_of
from roles.agent.slots import temporary_files
from roles.agent.slots.temporary_files import DAY, clean_temporary_files
from roles.agent.steps import install_slots
from tests.unit.doubles.lone_server import LoneServer

WORK, DOCBASE = "tomcat.8080.1234567890123456/files/Tomcat", "tomcat-docbase.8080.6543210987654321"


def options(server, slot, name):
    """Return the values of a systemd option in the kit's drop-ins of a slot."""
    folder = server.layout.unit_file.replace(".service", f"@{slot}.service.d")
    lines = b"".join(server.files.tree(folder).values()).decode().splitlines()
    return [line.partition("=")[2] for line in lines if line.startswith(f"{name}=")]


def unit(*lines):
    return "\n".join(["[Service]", *lines, "ExecStart=java -jar /opt/shop/releases/1/app.jar\n"])


@pytest.mark.parametrize(("user", "is_shared"), [("shop", True), ("ubuntu", False)])
def test_slots_of_one_user_mount_the_same_folder(user, is_shared):
    server = LoneServer()
    server.release("blue", "1", unit_text=unit("User=shop"))
    server.release("green", "1", unit_text=unit(f"User={user}"))
    folder = "/var/cache/session-cluster/shop@shop"
    assert options(server, "blue", "BindPaths") == [f"{folder}:/tmp {folder}:/var/tmp"]
    for name in ("BindPaths", "CacheDirectory"):
        assert (options(server, "green", name) == options(server, "blue", name)) == is_shared


def test_revision_of_an_earlier_kit_does_not_empty_it():
    server = LoneServer()
    server.release("blue", "1", unit_text=unit(EMPTIES_TMP, "ExecStartPre=/bin/ln a b"))
    assert options(server, "blue", "ExecStartPre") == ["", "/bin/ln a b"]


def test_upgrade_keeps_the_files_of_the_active_jvm():
    server = LoneServer()
    server.release("blue", "1")
    layout = server.layout
    server.files.remove(layout.unit_file.replace(".service", "@blue.service.d"))
    server.files.write(f"{layout.app_temporary}@blue/draft", "a draft")
    machine = server.machine._replace(systemd=Mock())
    install_slots.main(machine, layout, install_slots.Shared("", ""))
    mounted = options(server, "blue", "BindPaths")[0].partition(":")[0]
    assert server.files.text(f"{mounted}/draft") == "a draft"


class Host:
    """Real files, with a clock that a test sets. This process stands for the JVM."""

    def __init__(self, folder):
        self.layout = LoneServer(folder).layout
        self.tmp = Path(self.layout.temporary_folder("shop"))
        self.files = Files()

    def create(self, *paths):
        for path in paths:
            (self.tmp / path).parent.mkdir(parents=True, exist_ok=True)
            if path.endswith("/"):
                (self.tmp / path).mkdir()
            else:
                (self.tmp / path).write_text("content")

    def start_jvm(self, at, slot="blue"):
        runtime = f"{self.layout.slot_runtime}@{slot}"
        os.makedirs(runtime, exist_ok=True)
        Path(f"{runtime}.sum").touch()
        os.utime(f"{runtime}.sum", (at, at))

    def left_at(self, now):
        machine = machine_of(Mock(now=lambda: now), self.files, Commands(), print)
        systemd = Mock(main_process=lambda unit: os.getpid())
        clean_temporary_files(machine._replace(systemd=systemd), self.layout)
        return set(os.listdir(self.tmp))


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


def test_leftovers_go_after_ten_days_but_folders_with_a_fixed_name_stay(host):
    host.create("draft", f"{WORK}/part", f"{DOCBASE}/", "uploads/a.png")
    host.start_jvm(time() + 2 * DAY)
    assert len(host.left_at(time() + 9 * DAY)) == 4
    assert host.left_at(time() + 11 * DAY) == {"uploads"}
    assert not os.listdir(host.tmp / "uploads")


def test_files_of_the_oldest_running_jvm_stay_even_on_a_full_disk(host):
    host.start_jvm(time())
    host.create("library.so", f"{WORK}/", f"{DOCBASE}/")
    host.start_jvm(time() + 50 * DAY, "green")
    host.files.free_bytes = lambda path: 0
    assert len(host.left_at(time() + 100 * DAY)) == 3 and (host.tmp / WORK).exists()


def test_older_file_stays_if_the_jvm_has_read_it_or_has_it_open(host, monkeypatch):
    monkeypatch.setattr(temporary_files, "is_temporary", lambda path: str(host.tmp) in path)
    host.create("read", "open", "unused")
    start = time() + 20 * DAY
    os.utime(host.tmp / "read", (start - DAY / 2, 0))
    host.start_jvm(start)
    with open(host.tmp / "open"):
        assert host.left_at(start + 20 * DAY) == {"read", "open"}


def test_folder_that_fills_its_disk_loses_its_oldest_files_first(host):
    host.create("older", "newer")
    (host.tmp / "older").write_bytes(os.urandom(1_000_000))
    os.utime(host.tmp / "newer", (time() + 2 * DAY, 0))
    host.files.free_bytes = lambda path: 500_000
    assert host.left_at(time() + 2.5 * DAY) == {"newer"}


def test_links_and_other_apps_are_left_alone(host):
    other = Path(f"{host.layout.app_temporary}-2@shop")
    host.create("draft")
    other.mkdir()
    (other / "draft").touch()
    (host.tmp / "link").symlink_to(other)
    assert not host.left_at(time() + 11 * DAY) and (other / "draft").exists()
