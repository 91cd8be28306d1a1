"""Updates and reboots go unnoticed wherever there are two hosts of a kind."""

from collections.abc import Iterator

import pytest

from tests.lab.agreement import KEPT
from tests.lab.redis_hosts import RedisHosts
from tests.lab.redundant_site import redundant_site
from tests.lab.rig import APP, WORKER, Rig, Seen
from tests.lab.updates import offer_kernel, outdate, without_debians_updates
from tests.lab.virtual_ip import settings, wait_for_owner
from tests.lab.watched import unnoticed_at

PATCH = {"script": "patch.py"}


@pytest.fixture
def rig() -> Iterator[Rig]:
    with Rig.of(f"session-test-patch{WORKER}", "bookworm", lbs=2, light=True).running() as rig:
        rig.deploy_well(*settings(rig))
        with without_debians_updates(rig):
            yield rig


@pytest.fixture
def spring() -> Iterator[Rig]:
    yield from redundant_site(servers=3, light=False)


def boots(rig: Rig) -> dict[str, int]:
    return {
        each.name: rig.container(each.name).attrs["RestartCount"] for each in rig.topology.hosts
    }


@pytest.mark.light
def test_patch_stops_at_an_unhealthy_host_and_continues_later(rig: Rig, seen: Seen) -> None:
    data, holder = settings(rig), wait_for_owner(rig)
    offer_kernel(rig, "app1", "app2", holder)
    folder, failing = f"/etc/systemd/system/{APP}.service.d", "[Service]\nExecStartPre=/bin/false"
    before = boots(rig)
    rig.run("app1", f"mkdir -p {folder} && echo '{failing}' >{folder}/fails.conf")
    with unnoticed_at("patch", rig, seen, "stopped and continued", *data):
        stopped = rig.deploy(*data, "readiness_timeout=20", **PATCH)
        assert stopped.exit_code == 1, stopped.output
        assert "app1 is not healthy again (app1: the app is not ready)" in stopped.output
        assert "Left to patch: app1, app2" in stopped.output
        assert boots(rig) == before | {"app1": before["app1"] + 1}
        rig.run("app1", f"rm -r {folder} && systemctl daemon-reload")
        output = stopped.output + rig.deploy_well(*data, **PATCH).output
    assert KEPT in output.removeprefix(stopped.output) and "has given up the virtual" in output
    assert "no load balancer has announced" not in output
    assert boots(rig) == before | {host: before[host] + 1 for host in ("app1", "app2", holder)}
    assert wait_for_owner(rig) != holder
    assert rig.deploy_well(*data).changed == {}


@pytest.mark.sweep
@pytest.mark.archives
def test_updates_of_java_nginx_redis_and_the_kernel_go_unnoticed(spring: Rig, seen: Seen) -> None:
    spring.run("app2", "dpkg --purge needrestart")
    data, archive = settings(spring), f"/opt/{APP}/current/app.jsa"
    for group, package in (
        ("lb", "nginx"),
        ("app", "openjdk-17-jre-headless"),
        ("redis", "redis-server"),
    ):
        outdate(spring, group, package)
    spring.wait_for_archive("app1")
    # As if the older Java had made it.
    inode = spring.run("app1", f"touch -d 2020-01-01 {archive}; stat -c %i {archive}")
    before, started, primary = boots(spring), spring.started(), RedisHosts(spring).leading()
    with unnoticed_at("patch", spring, seen, "Java, nginx and Redis", *data):
        patched = spring.deploy_well(*data, **PATCH)
    assert list(patched.changed)[-1] == f"Patch {primary}" and len(patched.changed) == 8
    assert boots(spring) == before and not spring.started().items() & started.items()
    spring.wait_for_archive("app1")
    assert spring.run("app1", f"stat -c %i {archive}") != inode

    offer_kernel(spring, *before)
    with unnoticed_at("patch", spring, seen, "a kernel on all hosts", *data):
        spring.deploy_well(*data, "patch_updates=security", **PATCH)
    assert boots(spring) == {host: count + 1 for host, count in before.items()}
    assert spring.deploy_well(*data, **PATCH).changed == {}
    spring.verify_well(*data)
