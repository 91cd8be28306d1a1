"""Sessions survive a full disk, lost Sentinels, and the failure of all three Redis hosts."""

from collections.abc import Iterator
from functools import partial

import pytest

from lab import commands
from lab.commands import LAB_INVENTORY
from lab.ledger.traffic import Traffic
from session_cluster.verify.target import open_target
from tests.lab.redis_faults import (
    Fault,
    cut_power_of_all,
    fill_disk,
    give_power_to_all,
    make_room,
    nothing,
    reboot_all,
    small_disks,
)
from tests.lab.redis_hosts import RedisHosts, three_redis_hosts
from tests.lab.redis_visits import GOAL, visited_meanwhile
from tests.lab.rig import Rig, Seen
from tests.lab.watched import unnoticed_at

pytestmark = pytest.mark.sweep
unnoticed = partial(unnoticed_at, "several Redis hosts")
# How long an app needs to find Redis again.
RECOVERY_SECONDS = 5


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    for rig in three_redis_hosts():
        rig.deploy_well()
        yield rig


def test_no_session_is_lost_when_the_primarys_disk_is_full(rig: Rig, seen: Seen) -> None:
    with small_disks(rig):
        totals = visited_meanwhile(rig, seen, fill_disk, make_room)
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)


@pytest.mark.parametrize("remaining", ["primary", "replica"])
def test_primary_moves_unnoticed_with_only_one_sentinel(
    rig: Rig, seen: Seen, remaining: str
) -> None:
    redis = RedisHosts(rig)
    redis.well()
    primary = redis.leading()
    replicas = [host for host in rig.members("redis") if host != primary]
    stopped = replicas if remaining == "primary" else [primary, replicas[0]]
    with unnoticed(rig, seen, f"only the {remaining}'s Sentinel runs"):
        for host in stopped:
            rig.run(host, "systemctl stop redis-sentinel")
        redis.wait_until_alone(next(host for host in rig.members("redis") if host not in stopped))
        # This promotes a replica, and the app asks Sentinel for the new primary.
        rig.run(primary, "systemctl restart redis-server")
        for host in stopped:
            rig.run(host, "systemctl start redis-sentinel")
        redis.well()
    assert redis.leading() != primary


@pytest.mark.parametrize(
    ("fault", "end"),
    [
        pytest.param(reboot_all, nothing, id="reboot"),
        pytest.param(cut_power_of_all, give_power_to_all, id="power failure"),
    ],
)
def test_no_session_is_lost_when_all_redis_hosts_fail(
    rig: Rig, seen: Seen, fault: Fault, end: Fault
) -> None:
    redis = RedisHosts(rig)
    redis.well()
    environment = commands.lab_environment(rig.topology)
    with open_target(str(LAB_INVENTORY), environment=environment) as target:
        with Traffic(target) as traffic:
            traffic.last(2)
            fault(rig, "")
            traffic.last(GOAL)
            end(rig, "")
            redis.well()
            back = traffic.elapsed
            traffic.last(2 * RECOVERY_SECONDS)
        seen(f"several Redis hosts: {fault.__name__}", traffic)
    totals = traffic.totals
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)
    late = [entry for entry in totals.bad if entry.began > back + RECOVERY_SECONDS]
    assert late == [], str(totals)
