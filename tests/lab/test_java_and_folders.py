"""The app's environment on a server: another vendor's Java, its folders, and a usable /tmp."""

import subprocess
from collections.abc import Iterator
from pathlib import Path
from zipfile import ZipFile

import pytest
from tenacity import retry, stop_after_delay, wait_fixed

from tests.lab import releases
from tests.lab.rig import APP, Rig

pytestmark = [pytest.mark.archives, pytest.mark.one_server]
STATE, LOGS, CACHE = (f"/var/{kind}/{APP}" for kind in ("lib", "log", "cache"))
SCRATCH = f"/var/cache/session-cluster/{APP}@*"
JDK = "/opt/vendors-jdk"
# As on a small, hardened VM.
SMALL_TMP = "mount -o remount,size=8m,noexec /tmp"
USUAL_TMP = "mount -o remount,size=50%,exec /tmp"
RUN_FROM_TMP = "printf '#!/bin/sh\\necho ran\\n' >/tmp/it && chmod 0700 /tmp/it && /tmp/it || true"
LOG_PROPERTY = "\nlogging.file.name: logs/app.log\n"


def run_as_app(cluster: Rig, command: str) -> str:
    """Run a command on app1 as the app's user, in the app's mount namespace."""
    pid = cluster.started()["app1"]
    user = f"setpriv --reuid={APP} --regid={APP} --clear-groups"
    return cluster.run("app1", f'nsenter -t {pid} -m {user} sh -c "{command}"')


@retry(stop=stop_after_delay(60), wait=wait_fixed(0.2))
def wait_until_command_succeeds(cluster: Rig, command: str) -> None:
    cluster.run("app1", command)


def check_readiness(cluster: Rig) -> str:
    return f"curl -fs {cluster.app_url('app1')}/actuator/health/readiness"


def write_acting_jar(folder: Path, address: str) -> str:
    """Write a JAR that tries to use network, D-Bus and secrets at its start; return its setting."""
    source = Path(__file__).with_name("Acting.java")
    compile = ["javac", "--release", "17", "-d", str(folder), str(source)]
    subprocess.run(compile, check=True, timeout=60)
    jar = folder / "acting.jar"
    with ZipFile(jar, "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\r\nMain-Class: Acting\r\n")
        archive.writestr("about.txt", f"{address} 80 /etc/{APP}/application.yml")
        for compiled in folder.glob("*.class"):
            archive.write(compiled, compiled.name)
    return f"app_jar={jar}"


def test_release_is_confined_while_it_is_unpacked(cluster: Rig, tmp_path: Path) -> None:
    before = cluster.releases()
    outcome = cluster.deploy(write_acting_jar(tmp_path, cluster.address("lb1")))
    assert outcome.exit_code == 1 and "Active releases: " in outcome.output
    assert cluster.releases() == before
    # As a service, it has access to all of these, and so it exits with an error.
    for act in ("connected", "asked a service of the host", "read the settings"):
        assert f"acted: {act}" in outcome.output
    # While it was unpacked, it had access to none of these: status 2 says that it made no layers.
    ended = cluster.run("app1", "journalctl -q -o cat -g 'run-.*: Main process exited'")
    assert "status=2" in ended and "status=1" not in ended
    written = cluster.run("app1", f"ls {STATE}").split()
    assert "served" in written and "tried" not in written
    cluster.run("app1", f"rm {STATE}/served")


@pytest.fixture
def hardened(cluster: Rig) -> Iterator[Rig]:
    """Yield a cluster with a JDK in another folder; app1's /tmp is small and mounted noexec."""
    java = "$(dirname $(dirname $(readlink -f /usr/bin/java)))"
    try:
        cluster.run("app1", SMALL_TMP)
        cluster.run("app1", f"ln -sfn {java} {JDK}")
        yield cluster
    finally:
        cluster.run("app1", USUAL_TMP)


def test_war_runs_on_hardened_host_with_other_java(hardened: Rig, tmp_path: Path) -> None:
    war = releases.as_war(tmp_path / "site.war", page="beside the classes", properties=LOG_PROPERTY)
    settings = (war, f"java_command={JDK}/bin/java")
    hardened.deploy_well(*settings)
    hardened.verify_well(*settings)
    assert hardened.deploy_well(*settings).changed == {}
    started = hardened.run("app1", f"ps -o args= -p {hardened.started()['app1']}").split()
    assert started[0] == f"{JDK}/bin/java" and started[-1].endswith("/app.war")
    # The class archive was created, although the app writes a log.
    hardened.wait_for_archive("app1")
    assert "app.jsa" in hardened.run("app1", f"ls /opt/{APP}/current/").split()
    with hardened.client() as client:
        assert client.get("/page.txt").text == "beside the classes"
    owners = hardened.run("app1", f"stat -c '%U:%G %a' {STATE} {LOGS} {CACHE} {SCRATCH}")
    assert set(owners.splitlines()) == {f"{APP}:{APP} 750"}

    assert "Permission denied" in hardened.run("app1", RUN_FROM_TMP)
    assert run_as_app(hardened, RUN_FROM_TMP).strip() == "ran"
    run_as_app(hardened, f"touch /var/tmp/left {LOGS}/kept {STATE}/kept {CACHE}/kept")
    hardened.run("app1", f"systemctl restart {APP}")
    wait_until_command_succeeds(hardened, check_readiness(hardened))
    log = f"{STATE}/logs/app.log"
    assert run_as_app(hardened, f"ls {LOGS}/kept {STATE}/kept {CACHE}/kept {log}")
    assert hardened.run("app1", f"grep -c 'Started ImageStudio' {log}").strip() == "2"
    assert not {"it", "left"} & set(run_as_app(hardened, "ls /tmp /var/tmp").split())
