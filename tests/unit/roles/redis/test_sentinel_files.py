"""The files of Redis, Sentinel and the app with one Redis host, and with several."""

from roles.app.environment import app_environment
from roles.redis.files import render_redis, render_redis_unit_options
from roles.redis.group import RedisGroup
from roles.redis.sentinel_files import follower_sum, render_sentinel
from tests.unit.doubles.redis_group import HOSTS, REDIS1, app_of, redis_group


def directives(group: RedisGroup) -> dict[str, str]:
    lines = render_redis(group, group.every[-1], maxmemory_mb=600).splitlines()
    pairs = (line.split(" ", 1) for line in lines if line and not line.startswith("#"))
    return {name: value for name, value in pairs}


def test_primary_accepts_writes_only_if_majority_gets_them() -> None:
    replicas = {
        hosts: directives(redis_group(hosts))["min-replicas-to-write"] for hosts in (1, 3, 4, 5)
    }
    assert replicas == {1: "0", 3: "1", 4: "2", 5: "2"}


def test_limit_of_replication_lag_matches_time_until_failover() -> None:
    # An isolated primary accepts writes only for as long as it takes to replace it.
    group = redis_group(3, redis_down_after_ms=4500)
    assert directives(group)["min-replicas-max-lag"] == "5"
    seed = render_sentinel(group, REDIS1, HOSTS[1])
    assert "sentinel down-after-milliseconds sessions 4500\n" in seed
    assert f"sentinel monitor sessions {HOSTS[1]} 6379 2\n" in seed


def test_replication_is_configured_only_with_several_hosts() -> None:
    assert directives(redis_group(3))["replica-announce-ip"] == HOSTS[2]
    assert not {"replica-announce-ip", "masteruser"} & directives(redis_group(1)).keys()


def test_app_uses_sentinels_only_with_several_redis_hosts() -> None:
    several = redis_group(3)
    environment = app_environment(*app_of(several, "5e55ion"))
    nodes = ",".join(f"{host}:26379" for host in HOSTS)
    assert environment["SPRING_DATA_REDIS_SENTINEL_NODES"] == nodes
    assert environment["SPRING_DATA_REDIS_SENTINEL_MASTER"] == "sessions"
    assert environment["SPRING_DATA_REDIS_SENTINEL_USERNAME"] == several.settings.app_name
    assert environment["SPRING_DATA_REDIS_SENTINEL_PASSWORD"] == "5e55ion"
    # By default, the app reads from the primary.
    assert not {name for name in environment if name.endswith(("_HOST", "_READFROM"))}
    one = redis_group(1)
    environment = app_environment(*app_of(one, "5e55ion"))
    assert environment["SPRING_DATA_REDIS_HOST"] == HOSTS[0]
    assert not [name for name in environment if "SENTINEL" in name]


def test_redis_timeout_of_app_covers_failover_unless_configured() -> None:
    several = redis_group(3)
    environment = app_environment(*app_of(several, "5e55ion"))
    assert environment["SPRING_DATA_REDIS_TIMEOUT"] == "6000ms"
    group = redis_group(3, redis_timeout_ms=4000)
    environment = app_environment(*app_of(group, "5e55ion"))
    assert environment["SPRING_DATA_REDIS_TIMEOUT"] == "4000ms"


def test_handover_and_follower_exist_only_with_several_hosts() -> None:
    assert "ExecStop=-/bin/sh /etc/redis/hand-over.sh" in render_redis_unit_options(redis_group(3))
    assert "ExecStop=" not in render_redis_unit_options(redis_group(1))
    assert follower_sum(redis_group(1)) is None and follower_sum(redis_group(3))


def test_crashed_redis_restarts_only_after_failover() -> None:
    options = render_redis_unit_options(redis_group(3, redis_down_after_ms=3000))
    assert "RestartSec=6\n" in options


def test_sentinel_uses_tls_and_its_port_if_redis_does() -> None:
    group = redis_group(3, redis_tls=True)
    seed = render_sentinel(group, REDIS1, HOSTS[1])
    assert "\nport 0\ntls-port 26379\n" in seed
    assert f"sentinel monitor sessions {HOSTS[1]} 6380 2\n" in seed
    assert "tls-port" not in render_sentinel(redis_group(3), REDIS1, HOSTS[1])
