"""A release is unpacked by its own code, with no more rights than the running app has."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from session_cluster.shared.cluster.paths import Paths
from tests.lab import releases
from tests.lab.rig import ACTIVE_UNIT, APP, Rig, wait_until

pytestmark = [pytest.mark.archives, pytest.mark.one_server]
HOME = f"/opt/{APP}"
CURRENT = f"{HOME}/current"
ARCHIVE = f"{CURRENT}/app.jsa"
READABLE = "/tmp/open"
WATCH = (
    f"while sleep 0.1; do find /tmp /opt/{APP} -type f -size +0 ! -name SHA256SUMS -readable"
    " 2>/dev/null; done"
)
# Counts the services that ran the JAR's code. They no longer exist, but the journal has them.
UNPACKED = f"journalctl -q -o cat -g 'Unpack a release of {APP}' | grep -c Started"


def assert_unpacked(rig: Rig, host: str) -> None:
    """Check that the current release has its libraries and an archive that the JVM uses."""
    rig.wait_for_archive(host)
    assert rig.run(host, f"ls {CURRENT}/lib").split()
    assert rig.run(host, f"stat -Lc '%U:%G %a' {ARCHIVE}").strip() == "root:root 644"
    release = rig.run(host, f"readlink {CURRENT}").strip()
    options = rig.run(host, f"cat {CURRENT}/java.options").split()
    assert options == [f"-XX:SharedArchiveFile={release}/app.jsa"]
    # The release is older than its archive.
    rig.run(host, f"systemctl restart {ACTIVE_UNIT}")
    # systemd returns before the JVM has opened anything.
    maps = f"cat /proc/$(systemctl show -p MainPID --value {ACTIVE_UNIT})/maps"
    wait_until(lambda: "/app.jsa" in rig.run(host, maps), 60)
    # No temporary files are left.
    assert ".unpacking" not in rig.run(host, f"ls -A {HOME}/releases")


@contextmanager
def unreadable_for_others(rig: Rig, host: str) -> Iterator[None]:
    """Check that other users can never read a release's files, not even during the upload."""
    # A readable file in /tmp proves that the watcher works.
    rig.run(host, f"echo open >{READABLE} && echo '{WATCH}' >/run/watch.sh")
    rig.run(host, "systemd-run -q --unit=watcher --uid=nobody sh /run/watch.sh")
    try:
        yield
    finally:
        rig.run(host, f"systemctl stop watcher; rm {READABLE} /run/watch.sh")
    seen = rig.run(host, "journalctl -q -u watcher -o cat | grep -E '^/(tmp|opt)/'")
    assert set(seen.split()) == {READABLE}
    assert rig.run(host, f"stat -c '%U:%G %a' {HOME}/releases").strip() == f"root:{APP} 750"


def start_lingering_archive_service(rig: Rig, host: str) -> None:
    """Stand in for the previous release's service, whose name stays taken after its stop."""
    rig.wait_for_archive(host)
    unit = f"{Paths(APP).archive_unit}.service"
    outlast = f"while systemctl is-active -q {unit}; do sleep 0.2; done; sleep 2"
    rig.run(host, f"systemd-run -q --collect --unit={unit} sleep 900")
    rig.run(host, f"systemd-run -q --collect -p Wants={unit} sh -c '{outlast}'")


def test_jar_that_does_not_start_is_unpacked_without_archive(cluster: Rig, tmp_path: Path) -> None:
    before = cluster.releases()["app1"]
    earlier = set(cluster.run("app1", f"ls {HOME}/releases").split())
    outcome = cluster.deploy(releases.that_does_not_start(tmp_path / "next.jar"))
    assert outcome.exit_code == 1 and "The release failed on app1." in outcome.output
    (installed,) = set(cluster.run("app1", f"ls {HOME}/releases").split()) - earlier
    assert cluster.releases()["app1"] == before
    files = cluster.run("app1", f"ls {HOME}/releases/{installed}").split()
    assert files == ["SHA256SUMS", "app.jar", "java.options", "lib", "version"]


def test_release_is_unpacked_in_sandbox_and_unreadable_for_others(
    cluster: Rig, tmp_path: Path
) -> None:
    start_lingering_archive_service(cluster, "app1")
    with unreadable_for_others(cluster, "app1"):
        cluster.deploy_well(releases.release(tmp_path / "unpacked.jar"))
    assert_unpacked(cluster, "app1")
    assert int(cluster.run("app1", UNPACKED)) >= 2
