"""Every app server runs the installed release, and all run the same one."""

from concurrent.futures import Future

import pytest

from roles.app.artifact import JAR, WAR
from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check, fail_check
from tests.verify.in_parallel import read_each
from tests.verify.running import Jvms, RunningRelease, read_jvms, read_running


@pytest.fixture(scope="session")
def running(target: Target, cluster: Cluster) -> dict[str, RunningRelease]:
    """Return the release that each app server runs, by the server's name."""
    reads = read_each(target, cluster.app, read_running)
    return {name: read.result() for name, read in reads.items()}


@pytest.fixture(scope="session")
def jvms(target: Target, cluster: Cluster) -> dict[str, Future[Jvms]]:
    return read_each(target, cluster.app, read_jvms)


def test_running_release_is_the_installed_one(
    target: Target, server: Member, running: dict[str, RunningRelease], evidence: Evidence
) -> None:
    release = running[server.name]
    unit = target.paths.active_unit
    command = f"sudo ls -l /proc/$(systemctl show -p MainPID --value {unit})/fd"
    check(
        server.name,
        "the JVM runs from the installed release",
        expected=release.installed or "a release",
        found=release.running,
        command=f"systemctl status {unit}; readlink {target.paths.current}",
    )
    check(
        server.name,
        "the JVM has the release's JAR open",
        expected=True,
        found=not release.opened.keys().isdisjoint((JAR, WAR)),
        command=command,
    )
    if release.strangers:
        fail_check(
            server.name,
            "all JARs that the JVM has open belong to the installed release",
            expected="the checksums in SHA256SUMS of the release",
            found=f"different checksums for {', '.join(release.strangers)}",
            command=command,
        )
    evidence.saw(
        server.name,
        f"runs release {release.running}; open JARs with the right checksum: {len(release.opened)}",
    )


def test_every_server_runs_the_same_release(
    target: Target, cluster: Cluster, running: dict[str, RunningRelease]
) -> None:
    releases = {name: release.running for name, release in running.items()}
    first = cluster.app[0]
    check(
        ", ".join(releases),
        "all app servers run the same release",
        expected=dict.fromkeys(releases, releases[first.name] or "a release"),
        found=releases,
        command=f"readlink {target.paths.current}",
    )


def test_other_releases_run_only_for_their_visitors(
    target: Target, server: Member, jvms: dict[str, Future[Jvms]], evidence: Evidence
) -> None:
    found = jvms[server.name].result()
    check(
        server.name,
        "no other release runs, except for its visitors",
        expected=[],
        found=sorted({*found.running} - {*found.supervised}) + found.unfinished,
        command=f"systemctl status {' '.join(target.paths.app_units)}",
    )
    if len(found.running) > 1:
        evidence.saw(server.name, "its other slot is draining")
