"""Changes of Redis hosts that are refused at first succeed by the steps that the refusal lists."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from lab import commands
from tests.lab.following import data_in, follow, refusal_of, retire
from tests.lab.redis_hosts import PRIMARY, RedisHosts, inventory_of_one, three_redis_hosts
from tests.lab.rig import APP, Rig, wait_until
from tests.lab.test_backups import upload_picture
from tests.lab.test_redis_tls import TLS

pytestmark = [pytest.mark.light, pytest.mark.sweep]
new_hosts = contextmanager(three_redis_hosts)
FAIL_IN_STICKY = f"""
mkdir -p /run/systemd/system/{APP}@.service.d && cd /run/systemd/system/{APP}@.service.d
cat >fault.conf <<'END'
[Service]
ExecStartPre=/usr/bin/test -z ${{SPRING_AUTOCONFIGURE_EXCLUDE}}
END
"""


@contextmanager
def surviving_session(rig: Rig) -> Iterator[None]:
    with rig.client() as visitor:
        # nginx closes idle connections at a reload.
        visitor.headers["Connection"] = "close"
        visitor.post("/note", content="basket")
        yield
        # The servers take turns.
        assert {visitor.get("/note").text for _ in range(4)} == {"basket"}


def test_ports_of_several_hosts_change(tmp_path: Path) -> None:
    one = inventory_of_one(tmp_path, "redis1")
    sentinel_port, redis_port = "sentinel_port=26390", "redis_port=6390"
    with new_hosts(servers=1, light=True, suite="bookworm") as rig:
        rig.deploy_well()
        RedisHosts(rig).well()
        with surviving_session(rig):
            advice = refusal_of(rig, sentinel_port)
            rig.deploy_well(*data_in(advice, "deploy with"), inventory=one)
            retire(rig, advice, "redis2", "redis3")
            rig.deploy_well(sentinel_port)

        ports = (sentinel_port, redis_port)
        advice = refusal_of(rig, *ports)
        rig.deploy_well(*ports, *data_in(advice, "deploy with"), inventory=one)
        retire(rig, advice, "redis2", "redis3")
        assert "that deploy lists the steps" in advice
        advice = refusal_of(rig, *ports)
        follow(rig, advice, "deploy", *ports)
        follow(rig, advice, "drain", *ports)
        rig.deploy_well(*ports)
        rig.verify_well(*ports, only="sessions")


def test_host_with_sessions_of_its_own_joins_once_it_is_retired(tmp_path: Path) -> None:
    with new_hosts(servers=1, light=True, suite="bookworm") as rig:
        rig.deploy_well(inventory=inventory_of_one(tmp_path, "redis1"))
        other = inventory_of_one(tmp_path, "redis2")
        with surviving_session(rig):
            advice = refusal_of(rig, inventory=other)
            follow(rig, advice, "deploy", inventory=other)
        follow(rig, advice, "drain", inventory=other)
        rig.deploy_well(inventory=other)

        with surviving_session(rig):
            advice = refusal_of(rig)
            assert "redis1 has its own Redis with" in advice
            retire(rig, advice, "redis1")
            rig.deploy_well()


def test_hosts_of_an_earlier_cluster_return_once_they_are_retired(tmp_path: Path) -> None:
    with new_hosts(servers=1, light=True, suite="bookworm") as rig:
        rig.deploy_well()
        redis, others = RedisHosts(rig), ("redis2", "redis3")
        redis.well()
        with surviving_session(rig):
            rig.deploy_well(inventory=inventory_of_one(tmp_path, "redis1"))
            # The hosts that have left elect their own primary while redis1 is down.
            rig.run("redis1", "systemctl stop redis-server")
            addresses = set(map(rig.address, others))
            wait_until(lambda: all(rig.run(each, PRIMARY).strip() in addresses for each in others))
            rig.run("redis1", "systemctl start redis-server")
            advice = refusal_of(rig)
            assert "from an earlier cluster" in advice
            retire(rig, advice, *others)
            rig.deploy_well()


@pytest.mark.one_server
def test_restore_works_after_the_deploy_that_it_asks_for(cluster: Rig, tmp_path: Path) -> None:
    with surviving_session(cluster):
        made = commands.backup(cluster.topology, f"backup_folder={tmp_path}")
        assert made.exit_code == 0, made.output
        (file,) = tmp_path.glob("[!.]*")
        cluster.run("redis1", "systemctl stop redis-server && rm -r /var/lib/redis/*")
        assert "and deploy first" in refusal_of(cluster, f"backup={file}", script="restore.py")
        cluster.deploy_well()
        cluster.deploy_well(f"backup={file}", script="restore.py")


@pytest.mark.in_place
def test_failed_first_step_returns_to_the_redis_that_has_the_sessions(tmp_path: Path) -> None:
    data = ('redis_key_prefixes=["cache:"]', "rollback_on_failure=fleet")
    with new_hosts(light=True, suite="bookworm") as rig:
        rig.deploy_well(*data, inventory=inventory_of_one(tmp_path, "redis1"))
        rig.run("app2", FAIL_IN_STICKY)
        with surviving_session(rig):
            other = inventory_of_one(tmp_path, "redis2")
            failed = rig.deploy(*data, "session_profile=sticky", inventory=other)
            assert "Rolled back: app1." in failed.output, failed.output


@pytest.mark.sweep
def test_several_hosts_get_tls_by_the_steps_of_the_refusal(tmp_path: Path) -> None:
    one = inventory_of_one(tmp_path, "redis1")
    with contextmanager(three_redis_hosts)(servers=1, suite="bookworm") as rig:
        rig.deploy_well()
        visitor = upload_picture(rig, 1000)
        advice = refusal_of(rig, TLS)
        rig.deploy_well(TLS, *data_in(advice, "and deploy with"), inventory=one)
        retire(rig, advice, "redis2", "redis3")
        rig.deploy_well(TLS, inventory=one)
        rig.deploy_well(TLS)
        assert "The sessions stay." in advice and visitor.has_picture
