"""Updates and reboots go unnoticed wherever there are two hosts of a kind."""

import shlex
from collections.abc import Iterator

import pytest

from session_cluster.cluster.paths import Paths
from tests.lab.redis_hosts import RedisHosts
from tests.lab.redundant_site import redundant_site
from tests.lab.rig import APP, Rig, Seen
from tests.lab.test_virtual_ip import settings, wait_for_owner
from tests.lab.updates import offer_kernel, outdate
from tests.lab.watched import unnoticed_at

pytestmark = pytest.mark.archives
PATCH = {"script": "patch.py"}
# Each connection is idle until its one write, like that of an app with few visitors.
WRITES_DURING_HANDOVER = f"""for tenths in $(seq 40); do
    exec 3<>/dev/tcp/127.0.0.1/6379
    echo "auth $(cat {Paths.redis_admin_password_file})" >&3; read -r <&3
    {{ sleep "$tenths"e-1; echo 'set written 1 ex 9' >&3; head -n 1 <&3; }} 2>/dev/null &
done
sh {Paths.handover_script_file}; wait"""


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    yield from redundant_site()


@pytest.fixture
def spring() -> Iterator[Rig]:
    yield from redundant_site(light=False)


def boots(rig: Rig) -> dict[str, int]:
    return {
        each.name: rig.container(each.name).attrs["RestartCount"] for each in rig.topology.hosts
    }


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
        rig.deploy_well(*data, **PATCH)
    assert boots(rig) == before | {host: before[host] + 1 for host in ("app1", "app2", holder)}
    assert wait_for_owner(rig) != holder
    assert rig.deploy_well(*data).changed == {}


def test_primary_rejects_no_write_while_it_hands_over(rig: Rig) -> None:
    redis = RedisHosts(rig)
    redis.well()
    old = redis.leading()
    replies = rig.run(old, f"bash -c {shlex.quote(WRITES_DURING_HANDOVER)}").split()
    assert set(replies) <= {"+OK"}
    redis.well()
    assert redis.leading() != old
    assert redis.ask(old, "config get min-replicas-to-write").split()[1] == "1"


@pytest.mark.sweep
def test_updates_of_java_nginx_redis_and_the_kernel_go_unnoticed(spring: Rig, seen: Seen) -> None:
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
