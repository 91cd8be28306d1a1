"""A third-party app on Debian 13 with firewall, HTTPS and Redis over TLS."""

from collections.abc import Iterator
from secrets import token_hex

import pytest

from session_cluster.shared.cluster.paths import Paths
from tests.lab.knocking import ELSEWHERE, open_ways, ways
from tests.lab.redis_faults import kill
from tests.lab.redis_hosts import RedisHosts, three_redis_hosts
from tests.lab.redis_visits import OVER, assert_over_in_time
from tests.lab.rig import Rig, Seen
from tests.lab.shop import SHOP
from tests.lab.stranger import Stranger, alone

REDIS_TLS = "redis_tls=true"
# A JVM's start and its first TLS connections take long while other labs install their packages.
PATIENT = ("smoke_timeout=90", "readiness_timeout=300")
SITE = (
    *SHOP,
    *PATIENT,
    "firewall=on",
    REDIS_TLS,
    "tls=self_signed",
    'server_names=["shop.example"]',
)


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    """Yield 1 GB hosts: two load balancers, two app servers, three Redis hosts; one each bare."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("SHOP_PASSWORD", token_hex(16))
        yield from three_redis_hosts(lbs=2, memory_gb=1, bare=1)


@pytest.fixture
def shop(rig: Rig, seen: Seen) -> Iterator[Stranger]:
    with alone(rig, "shop", SITE, seen) as app:
        yield app


def test_first_deploy_is_verified_and_second_changes_nothing(shop: Stranger) -> None:
    assert shop.deploy_well().changes > 0
    report = shop.verify_well().output
    assert "the journey's last step always correct" in report
    assert "its certificate covers shop.example" in report
    assert shop.deploy_well().changed == {}


def test_kit_and_jvm_see_the_memory_limit(shop: Stranger) -> None:
    assert "maxmemory 614mb" in shop.rig.run("redis1", f"cat {Paths.redis_settings}")
    in_a_unit = "systemd-run -q --wait --pipe -p ProtectProc=invisible"
    java = "java -XX:MaxRAMPercentage=50 -XX:+PrintCommandLineFlags -version"
    assert f"MaxHeapSize={512 * 2**20} " in shop.rig.run("app1", f"{in_a_unit} {java}")


def test_only_ssh_is_open_on_redis_hosts_from_outside(shop: Stranger) -> None:
    redis = shop.rig.members("redis")
    open_connections = open_ways(shop.rig, ways(shop.rig, [ELSEWHERE], redis))
    assert {connection[1] for connection in open_connections} == set(redis)
    assert {connection[3] for connection in open_connections} == {"SSH"}


def test_redis_hosts_use_only_tls_and_deploy_refuses_to_disable_it(shop: Stranger) -> None:
    for host in shop.rig.members("redis"):
        listening = shop.rig.run(host, "ss -Hltn")
        assert ":6380 " in listening and ":6379 " not in listening
    refused = shop.deploy("redis_tls=false")
    assert refused.exit_code == 1
    assert "can only change with a single Redis host" in refused.output


def test_no_session_is_lost_after_redis_primary_is_killed(shop: Stranger) -> None:
    redis = RedisHosts(shop.rig)
    redis.well()
    primary = redis.leading()
    with shop.visited("the primary is killed") as traffic:
        traffic.last(2)
        killed_at = traffic.elapsed
        kill(shop.rig, primary)
        traffic.last(OVER)
    assert (traffic.totals.wrong, traffic.totals.lost) == (0, 0), str(traffic.totals)
    assert_over_in_time(traffic.totals, killed_at)
    redis.well()
    assert redis.leading() != primary
