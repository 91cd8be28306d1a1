"""Every app server runs the installed release, and all run the same one."""

import pytest

from roles.app.artifact import JAR, WAR
from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check, fail_check
from tests.verify.running import RunningRelease, read_running


@pytest.fixture(scope="module")
def running(target: Target, cluster: Cluster) -> dict[str, RunningRelease]:
    """Return the release that each app server runs, by the server's name."""
    return {server.name: read_running(target, server) for server in cluster.app}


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
    target: Target, server: Member, evidence: Evidence
) -> None:
    host, paths = target.host(server), target.paths
    units = " ".join(paths.app_units)
    supervised = host.check_output(f"systemctl show -p MainPID --value {units}").split()
    # Hosts in format 2, the layout of a previous kit version, run a second JVM in the app's unit.
    supervised += host.run(f"sed -n s/^old_process=//p {paths.state}/old-instance").stdout.split()
    # Find the JVMs by command line, because the app's user may run other apps too.
    running = host.run(f"pgrep -f -- '[-]Dsession-cluster.port=.* @{paths.home}/'").stdout.split()
    unfinished = host.run(f"ls -d {paths.slots}/*/candidate").stdout.split()
    check(
        server.name,
        "no other release runs, except for its visitors",
        expected=[],
        found=sorted({*running} - {*supervised}) + unfinished,
        command=f"systemctl status {units}",
    )
    if len(running) > 1:
        evidence.saw(server.name, "its other slot is draining")
