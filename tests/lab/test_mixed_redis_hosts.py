"""Redis hosts of Debian 12 and 13: an older Redis can't replicate from a newer one."""

from collections.abc import Iterator

import pytest
from tenacity import retry, stop_after_delay, wait_fixed

from tests.lab.redis_faults import freeze
from tests.lab.redis_hosts import SETTLE_SECONDS, RedisHosts, three_redis_hosts
from tests.lab.rig import Rig

pytestmark = pytest.mark.light
NEWER = "redis1"


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    """Yield new hosts; the second test needs the first one's deploy."""
    yield from three_redis_hosts(servers=1, light=True, suite="bookworm", newer=frozenset({NEWER}))


@retry(stop=stop_after_delay(SETTLE_SECONDS), wait=wait_fixed(0.5), reraise=True)
def wait_for_primary(redis: RedisHosts, *hosts: str) -> str:
    """Wait until one of these hosts is the primary, and return its name."""
    primary = redis.leading()
    assert primary in hosts
    return primary


def test_only_hosts_with_older_redis_become_primary(rig: Rig) -> None:
    output = rig.deploy_well().output
    assert "Redis 7.0 on redis2 and redis3 is older than on the others" in output, output
    redis = RedisHosts(rig)
    redis.well()
    first = redis.leading()
    with rig.client() as visitor:
        visitor.post(rig.page, content="a note")
        # A killed Redis is back within seconds, and stays the primary if the election takes longer.
        freeze(rig, first)
        second = wait_for_primary(redis, *{*rig.members("redis")} - {first})
        redis.well()
        assert visitor.get(rig.page).text == "a note"
    assert {first, second} == {"redis2", "redis3"}


def test_deploy_refuses_replicas_that_are_older_than_the_primary(rig: Rig) -> None:
    redis = RedisHosts(rig)
    older = [host for host in rig.members("redis") if host != NEWER]
    for host in older:
        rig.run(host, "systemctl stop redis-server")
    wait_for_primary(redis, NEWER)
    for host in older:
        rig.run(host, "systemctl start redis-server")
    refused = rig.deploy()
    assert refused.exit_code == 1
    assert f"its Redis is 7.0, but the primary {NEWER} has 8.0" in refused.output, refused.output
