"""Visitors don't notice an upgrade from a released version, which then leaves the hosts alone."""

import json
import os
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from shlex import join

import pytest

from lab import commands
from lab.inventory import lab_groups
from lab.light import JAVA, JOURNEY
from lab.topology import PROJECT, Topology
from lab.versions import export
from roles.engine.version import VERSION
from session_cluster.shared.cluster.paths import Paths
from tests.apps.library_releases import library
from tests.lab import releases
from tests.lab.databases import empty_database, install_databases
from tests.lab.regulars import regulars
from tests.lab.rig import APP, CLOUD, JAVA_OPTS, WORKER, Rig, wait_until

# Only real JVMs show that sessions survive Tomcat's restart. Format 1 can't run light app servers.
ONE_VM = {"counts": {"app": 1}}
ONE_OF_EACH = {"counts": {"lb": 1, "app": 1, "redis": 1}}
LIGHT = {"counts": {"lb": 1, "app": 2, "redis": 1}, "light": True}
STICKY, CLUSTERED = "session_profile=sticky", "session_profile=clustered"
NO_WATCH = "watch_seconds=0"


@dataclass(frozen=True)
class Site:
    """The lab's hosts in an inventory that every version reads, without the lab's settings."""

    rig: Rig
    inventory: Path

    def release(self, name: str) -> str:
        make = releases.light if self.rig.topology.light else releases.release
        return make(self.inventory.with_name(name))

    def run(self, kit: Path, script: str, *data: str) -> str:
        """Run a version of the kit; its modules come before those of this checkout."""
        light = (f"java_command={JAVA}", f"journey={json.dumps(JOURNEY)}")
        data = (JAVA_OPTS, "smoke_timeout=60", *(light if self.rig.topology.light else ()), *data)
        command = [f"{commands.BIN}/pyinfra", "-y", str(self.inventory), script]
        command += [f"--data={each}" for each in data]
        environment = {**os.environ, "PYTHONPATH": str(kit)}
        ended = subprocess.run(command, cwd=kit, env=environment, capture_output=True, text=True)
        assert ended.returncode == 0, ended.stdout + ended.stderr
        return ended.stdout + ended.stderr

    def assert_stops(self, older: Path, *data: str) -> None:
        """Check that a kit of an earlier format leaves the upgraded hosts' apps alone."""
        started = self.rig.started()
        with pytest.raises(AssertionError, match=r"is in use by java|step: Is a directory"):
            self.run(older, "deploy.py", *data)
        assert self.rig.started() == started


@pytest.fixture
def site(hosts: dict, tmp_path: Path) -> Iterator[Site]:
    """Provide hosts to which no version has deployed yet."""
    rig = Rig(Topology(f"session-upgrade{WORKER}", "bookworm", cloud=CLOUD, memory_gb=4, **hosts))
    with rig.running():
        keys = ("ssh_hostname", "address", "ssh_user", "ssh_key", "ssh_known_hosts_file", "_sudo")
        lines = (
            f"{group} = {[(name, {key: data[key] for key in keys}) for name, data in members]}\n"
            for group, members in lab_groups(rig.topology).items()
        )
        (tmp_path / "site.py").write_text("".join(lines))
        yield Site(rig, tmp_path / "site.py")


@pytest.mark.parametrize(
    ("commit", "hosts", "profile"),
    [
        pytest.param("e99301da", ONE_VM, STICKY, marks=pytest.mark.core, id="e99301da-sticky"),
        pytest.param("e99301da", LIGHT, CLUSTERED, id="e99301da-clustered"),
        pytest.param("d9b26dd5", ONE_VM, STICKY, id="d9b26dd5-sticky"),
        pytest.param("d9b26dd5", LIGHT, CLUSTERED, id="d9b26dd5-clustered"),
        pytest.param("c077cf9f", ONE_VM, STICKY, id="c077cf9f-sticky"),
        pytest.param("c077cf9f", LIGHT, CLUSTERED, id="c077cf9f-clustered"),
        pytest.param("264c74bc", ONE_VM, STICKY, id="264c74bc-sticky"),
        pytest.param("264c74bc", LIGHT, CLUSTERED, id="264c74bc-clustered"),
    ],
)
def test_upgrade_keeps_a_draining_slot_and_its_revision(site, tmp_path, commit, profile):
    rig, older = site.rig, export(commit, tmp_path / "older")
    site.run(older, "deploy.py", site.release("1.jar"), STICKY)
    assert f'"{VERSION}"' not in rig.run("app1", f"cat {Paths(APP).audit_log}")
    first = rig.releases()
    second = (site.release("2.jar"), profile, NO_WATCH, "linger=30m")
    with regulars(rig) as visitors:
        site.run(older, "deploy.py", *second)
        visitors.join()
        before = rig.slots()
        output = site.run(PROJECT, "deploy.py", *second)
        processes = {slot["process"] for slot in rig.slots().values()}
        assert before["active"]["process"] in processes and len(processes) == 2
        # If this version gives the app other settings, they start in the draining slot.
        announced = re.search(r"Restarts .* with the active release|Requests for .* wait", output)
        assert before["draining"]["process"] in processes or announced, output
        site.run(PROJECT, "rollback.py", f"release={first['app1']}", profile)
        assert rig.releases() == first


@pytest.mark.parametrize("hosts", [ONE_VM], ids=["c077cf9f"])
def test_upgrade_restarts_nothing_and_only_the_next_release_drains(site, tmp_path):
    rig, first = site.rig, site.release("1.jar")
    site.run(export("c077cf9f", tmp_path / "older"), "deploy.py", first, STICKY)
    started = rig.started()
    with regulars(rig):
        site.run(PROJECT, "deploy.py", first, STICKY)
        assert rig.started() == started
        output = site.run(PROJECT, "deploy.py", site.release("2.jar"), STICKY, NO_WATCH)
        assert "drains, because an earlier version of the kit has started its JVM" in output
        assert rig.slots()["draining"]["process"] == started["app1"]


@pytest.mark.parametrize("hosts", [ONE_VM], ids=["c077cf9f"])
def test_restart_in_place_loads_the_sessions_that_an_earlier_kit_has_saved(site, tmp_path):
    site.run(export("c077cf9f", tmp_path / "older"), "deploy.py", site.release("1.jar"), STICKY)
    in_place = (site.release("2.jar"), STICKY, NO_WATCH, "restarts=in_place")
    with regulars(site.rig):
        assert "could not be inspected" in site.run(PROJECT, "deploy.py", *in_place)


@pytest.mark.parametrize("hosts", [ONE_VM], ids=["d9b26dd5"])
def test_swap_to_sticky_keeps_the_sessions_of_a_jvm_that_reports_no_cookie_name(site, tmp_path):
    cookie = b"\nserver.servlet.session.cookie.name: STUDIO\n"
    named = releases.release(tmp_path / "1.jar", change=lambda text: text + cookie)
    site.run(export("d9b26dd5", tmp_path / "older"), "deploy.py", named, CLUSTERED)
    started = site.rig.started()
    with regulars(site.rig):
        site.run(PROJECT, "deploy.py", named, CLUSTERED)
        assert site.rig.started() == started
        output = site.run(PROJECT, "deploy.py", named, STICKY, NO_WATCH)
        # That JVM can't move its sessions. `drain` restarts it with this version's library.
        assert site.rig.slots()["draining"]["process"] == started["app1"]
        site.run(PROJECT, "drain.py", named, STICKY)
        assert [slot["store"] for slot in site.rig.slots().values()] == ["sticky"]
    assert "The name of the session cookie on app1 (blue) is unknown" in output


# Connects to the hold service, and asks its question only when the file /run/ask exists.
LATE_QUESTION = """import os, socket, sys, time
asking = socket.socket(socket.AF_UNIX)
asking.connect(sys.argv[1])
answer = open("/run/answer", "wb", 0)
while not os.path.exists("/run/ask"):
    time.sleep(0.1)
asking.send(b"GET /any HTTP/1.0\\r\\n\\r\\n")
answer.write(asking.recv(100))
"""


@pytest.mark.parametrize("hosts", [{"counts": {"app": 1}, "light": True}], ids=["264c74bc"])
def test_upgrade_lets_the_earlier_hold_service_finish(site, tmp_path):
    rig, paths, release = site.rig, Paths(APP), site.release("1.jar")
    site.run(export("264c74bc", tmp_path / "older"), "deploy.py", release, STICKY)
    rig.run("app1", join(["systemd-run", "python3", "-c", LATE_QUESTION, paths.hold_socket]))
    wait_until(lambda: rig.run("app1", "find /run -maxdepth 1 -name answer"))
    site.run(PROJECT, "deploy.py", release, STICKY, NO_WATCH)
    rig.run("app1", f"touch /run/ask && test ! -e {paths.earlier_hold_script}")
    wait_until(lambda: "X-Backend: 10." in rig.run("app1", "cat /run/answer"), 20)
    unit = Path(paths.hold_unit_file).name
    processes = f"ps -eo unit:99,pid,comm | awk '$1 == \"{unit}\" {{ print $2, $3 }}'"
    main = rig.run("app1", f"systemctl show -p MainPID --value {unit}").strip()
    wait_until(lambda: rig.run("app1", processes).split() == [main, "python3"], 20)
    # This version's own reload, and a start.
    for action in ("reload", "restart"):
        rig.run("app1", f"systemctl {action} {unit}")
        wait_until(lambda: len(rig.run("app1", processes).split()) == 2, 20)
        assert rig.run("app1", f"systemctl show -p NRestarts --value {unit}").strip() == "0"
        asked = f"curl -si --unix-socket {paths.hold_socket} http://hold/any"
        assert "X-Backend: 10." in rig.run("app1", asked)


@pytest.mark.parametrize("hosts", [LIGHT], ids=["ed41728-sticky"])
def test_upgrade_keeps_the_two_instances_of_format_2(site, tmp_path):
    rig, older = site.rig, export("ed41728", tmp_path / "older")
    first, second = site.release("1.jar"), site.release("2.jar")
    site.run(older, "deploy.py", first, STICKY)
    with regulars(rig) as visitors:
        # The first release lingers, and neither process can save its sessions.
        site.run(older, "deploy.py", second, STICKY)
        visitors.join(with_api_clients=False)
        started = rig.started()
        site.run(PROJECT, "deploy.py", second, STICKY)
        assert rig.started() == started and "draining" in rig.slots()
        site.assert_stops(older, first, STICKY)


@pytest.mark.parametrize(
    ("commit", "hosts", "profile"),
    [
        pytest.param("ed41728", LIGHT, CLUSTERED, marks=pytest.mark.sweep, id="ed41728-clustered"),
        pytest.param("7b47fce", LIGHT, CLUSTERED, marks=pytest.mark.sweep, id="7b47fce-clustered"),
        pytest.param("fa9026a", LIGHT, STICKY, marks=pytest.mark.sweep, id="fa9026a-sticky"),
        pytest.param("16bd434", ONE_OF_EACH, CLUSTERED, id="16bd434-clustered"),
    ],
)
def test_upgrade_with_a_release_can_be_rolled_back(site, tmp_path, commit, profile):
    rig, older = site.rig, export(commit, tmp_path / "older")
    first, second = site.release("1.jar"), site.release("2.jar")
    site.run(older, "deploy.py", first, profile)
    before = rig.releases()
    with regulars(rig) as visitors:
        output = site.run(PROJECT, "deploy.py", second, profile, "watch_seconds=5")
        # Format 1 had no firewall, and its JVM's Redis client keeps random UDP ports.
        assert "No firewall" not in output, output
        visitors.join()
        site.run(PROJECT, "rollback.py", profile)
        assert rig.releases() == before
        # Otherwise version 0.1.0 refuses to restart a single server, before it meets the new state.
        site.assert_stops(older, first, profile, "allow_downtime=true")


@pytest.mark.sweep
@pytest.mark.parametrize("hosts", [ONE_OF_EACH], ids=["ed41728"])
def test_migrations_are_compared_with_a_release_of_an_earlier_kit(site, tmp_path):
    rig, older = site.rig, export("ed41728", tmp_path / "older")
    install_databases(rig)
    data = empty_database(rig, "postgresql", "flyway")
    first = f"app_jar={library(tmp_path / '1.jar', 'add')}"
    # That version's journey has no step for a login.
    site.run(older, "deploy.py", first, *data, 'journey=[{"get": "/"}]')
    renamed = f"app_jar={library(tmp_path / '2.jar', 'add', 'rename')}"
    with regulars(rig, *data):
        output = site.run(PROJECT, "deploy.py", renamed, *data, NO_WATCH)
    assert "New migration V3__rename.sql" in output and "V2__add.sql" not in output
