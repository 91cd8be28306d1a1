"""facts.sh on an app server: the app, its releases and its sessions."""

import os
import subprocess
from contextlib import closing
from hashlib import sha256

import pytest

from roles.agent.slots.fingerprint import app_fingerprint
from roles.agent.slots.session_store import SessionStore
from roles.app.artifact import JAR
from roles.app.files import render_environment, render_properties, render_unit
from roles.redis.access import redis_places
from roles.redis.sentinel_files import follower_sum, render_follower
from roles.system.facts import Neighbour
from session_cluster.shared.cluster.peers import app_peers
from tests.unit.doubles.examples import cluster, site_of
from tests.unit.doubles.fake_app import READINESS, FakeApp
from tests.unit.doubles.folder_host import FolderHost

RELEASE = "0123456789ab"
STORE = SessionStore("spring:session", ("192.0.2.21:6379",))


def environment_of(site) -> str:
    return render_environment(site.settings, site.app[0], app_peers(site, "5e55ion"), {})


@pytest.mark.parametrize("profile", ["clustered", "sticky", "local"])
def test_fingerprint_of_app_server_matches_the_one_from_python(
    host: FolderHost, profile: str
) -> None:
    site = cluster(
        session_profile=profile,
        allow_session_loss=True,
        app_java_opts=r"-Da='그림' -Db=\$",
        spring_properties={"site.title": "그림\n"},
    )
    environment, properties = environment_of(site), render_properties(site.settings)
    unit = render_unit(site.settings, "/usr/bin/java", RELEASE, JAR)
    host.write("etc/site.env", environment)
    host.write("etc/application.yml", properties)
    host.activate_slot(unit=unit)
    (host.folder / "current").symlink_to(f"releases/{RELEASE}")
    host.write("state/healthy/fingerprint", "what was healthy\n")
    found = host.facts()
    assert found.fingerprint == app_fingerprint(environment, properties, unit, RELEASE)
    assert (found.release, found.profile, found.active) == (RELEASE, profile, True)
    assert found.slot("active").fingerprint == found.fingerprint
    assert found.healthy == "what was healthy"


@pytest.mark.parametrize(
    ("file", "mode", "exposed"),
    [
        ("site.env", 0o600, False),
        ("site.env", 0o604, True),
        ("application.yml", 0o640, False),
        ("application.yml", 0o644, True),
    ],
)
def test_files_that_others_can_read_are_reported(
    host: FolderHost, file: str, mode: int, exposed: bool
) -> None:
    host.activate_slot()
    for name in ("site.env", "application.yml", "site.service"):
        host.write(f"etc/{name}", "").chmod(0o640 if name != "site.service" else 0o644)
    (host.folder / "etc" / file).chmod(mode)
    assert host.facts().exposed is exposed


@pytest.mark.parametrize(
    ("running", "is_ready"), [("well", True), ("not ready", False), ("", False)]
)
def test_server_is_ready_only_if_its_readiness_check_succeeds(
    host: FolderHost, running: str, is_ready: bool
) -> None:
    host.write("releases/r1/behaviour", "never ready" if running == "not ready" else running)
    with closing(FakeApp(host.folder, {})) as listener:
        host.activate_slot(listener.server_port)
        host.write("running", f"r1 {listener.server_port}" if running else "")
        assert host.facts(app_port=listener.server_port).ready is is_ready


def test_server_is_queried_at_its_current_port(host: FolderHost) -> None:
    host.write("releases/r1/behaviour", "well")
    with closing(FakeApp(host.folder, {})) as listener:
        host.activate_slot(listener.server_port)
        host.write("running", f"r1 {listener.server_port}")
        port = listener.server_port
        host.write("etc/site.env", f"# Readiness: :{port}{READINESS}\n# Actuator: :{port}\n")
        found = host.facts(app_port=1)
    assert found.answers and found.sessions_in_memory == 12


def test_location_of_sessions_is_reported(host: FolderHost) -> None:
    site = cluster()
    host.activate_slot()
    host.write("etc/site.env", environment_of(site))
    host.write("state/slots/blue/checked/environment", environment_of(site))
    found = host.facts()
    assert (found.profile, found.slot("active").reported.actuator) == ("clustered", "/actuator")
    assert found.slot("active").session_store == STORE


def test_location_of_sessions_is_reported_for_draining_slot_and_kept_revisions(
    host: FolderHost,
) -> None:
    clustered = environment_of(cluster(app_name="site"))
    with_caches = environment_of(cluster(session_profile="sticky", redis_key_prefixes=["cache:"]))
    host.activate_slot()
    host.write("state/slots/blue/checked/environment", with_caches)
    host.write("state/slots/green/checked/record", "slot_port=2\nslot_store=clustered\n")
    host.write("state/slots/green/checked/environment", clustered)
    for name, environment in {"r1.1": clustered, "r1.2": with_caches}.items():
        host.write(f"state/revisions/{name}/environment", environment)
        host.write(f"state/revisions/{name}/release", "r1\n")
        host.write(f"state/revisions/{name}/fingerprint", "f1\n")
    found = host.facts()
    assert found.slot("active").session_store is None
    assert found.slot("draining").session_store == STORE
    assert (found.session_store_of, found.with_own_redis) == ({"r1.1": STORE}, ("r1.1",))


def test_service_that_follows_redis_is_reported_by_checksum(host: FolderHost) -> None:
    site = site_of(["192.0.2.1"], ["192.0.2.11"], ["192.0.2.21", "192.0.2.22", "192.0.2.23"])
    assert host.facts().follower is None
    script, unit = render_follower(site.redis_group)
    host.write("etc/follow-redis.py", script)
    host.write("etc/follow-redis.service", unit)
    assert host.facts().follower == follower_sum(site.redis_group)
    host.activate_slot()
    host.write("state/slots/blue/checked/environment", environment_of(site))
    assert host.facts().slot("active").session_store.addresses == redis_places(site.redis_group)


def test_only_running_and_requested_release_are_verified(host: FolderHost) -> None:
    (host.folder / "bin/sha256sum").write_text(
        '#!/bin/sh\n[ "$1" != --status ] || pwd >>"$COUNT"\nexec /usr/bin/sha256sum "$@"\n'
    )
    (host.folder / "bin/sha256sum").chmod(0o755)
    host.activate_slot()
    (host.folder / "current").symlink_to("releases/r7")
    for number in range(100):
        host.write(f"releases/r{number}/app.jar", "app" if number != 8 else "App")
        host.write(f"releases/r{number}/SHA256SUMS", f"{sha256(b'app').hexdigest()}  app.jar\n")
    host.write("releases/cut-off/app.jar", "app")
    for release, whole in {"r8": ("r7",), "r9": ("r7", "r9"), "": ("r7",), "r7": ("r7",)}.items():
        counted = host.write("counted", "")
        found = host.facts(desired_release=release)
        assert (found.whole, len(found.installed)) == (whole, 100)
        assert len(counted.read_text().splitlines()) == len({"r7", release} - {""})


def test_release_is_complete_only_if_its_checksums_match(host: FolderHost) -> None:
    for release, content in {"whole": "app", "changed": "App", "cut-off": None}.items():
        host.write(f"releases/{release}/app.jar", content or "app")
        if content:
            sums = f"{sha256(b'app').hexdigest()}  app.jar\n"
            host.write(f"releases/{release}/SHA256SUMS", sums)
    for requested, complete in {"whole": ("whole",), "changed": (), "cut-off": ()}.items():
        found = host.facts(desired_release=requested)
        assert (found.whole, set(found.installed)) == (complete, {"whole", "changed"})


def test_release_is_read_again_only_after_a_change(host: FolderHost) -> None:
    jar = host.write("releases/r1/lib/a.jar", "app")
    # A wrong checksum shows whether it is compared.
    sums = host.write("releases/r1/SHA256SUMS", f"{'0' * 64}  ./lib/a.jar\n")
    assert host.facts(desired_release="r1").whole == ("r1",)
    while jar.stat().st_ctime_ns <= sums.stat().st_ctime_ns:
        os.utime(jar, (0, 0))
    assert host.facts(desired_release="r1").whole == ()
    jar.unlink()
    sums.touch()
    assert host.facts(desired_release="r1").whole == ()


def test_process_is_fresh_only_with_the_files_of_its_start(host):
    host.activate_slot(unit="unit")
    host.write("run/site@blue.sum", f"{sha256(b'unit').hexdigest()}  -\n")
    assert host.facts().slot("active").is_fresh
    host.write("etc/site.env", "edited")
    assert not host.facts().slot("active").is_fresh


@pytest.mark.parametrize(
    ("report", "counts"),
    [("0 1000 5 2 true", (1000, 10)), ("0 3 0 0 false", (3, None)), ("0 x 0 0 true", (None, None))],
)
def test_sessions_are_counted_from_the_report_of_the_jvm(host, report, counts):
    host.activate_slot()
    host.write("run/site@blue/sessions", f"{report}\nleft over")
    slot = host.facts().slot("active")
    assert (slot.sessions, slot.unsaveable) == counts


@pytest.mark.parametrize(
    ("folder", "unsaveable"),
    [("/var/lib/session-cluster-sessions/site@blue", 0), ("/tmp/own", None), ("", None)],
)
def test_sessions_are_saveable_only_in_the_folder_of_the_slot(
    host, monkeypatch, folder, unsaveable
):
    host.activate_slot()
    host.write("run/site@blue/sessions", "0 3 0 0 true")
    variables = {"SERVER_SERVLET_SESSION_STOREDIR": folder} if folder else {}
    variables["SLOT_REPORT"] = "sessions"
    with subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, env=variables) as jvm:
        monkeypatch.setenv("MAIN_PID", str(jvm.pid))
        slot = host.facts().slot("active")
    assert (slot.sessions, slot.unsaveable) == (3, unsaveable)


def test_only_ports_of_other_apps_are_reported(host: FolderHost) -> None:
    for name, port in {"shop": 9090, "site": 8080}.items():
        host.write(f"{name}/lock", "")
        host.write(f"etc/{name}.env", f'A="b"\nSERVER_PORT="{port}"\n')
        listening = f"    listen {port + 1} default_server;\n    listen [::]:{port + 1};\n"
        host.write(f"nginx/enabled-{name}", f"server {{\n{listening}}}\n")
    assert host.facts().neighbours == (
        Neighbour("shop", "app_port", 9090),
        Neighbour("shop", "http_port", 9091),
    )
