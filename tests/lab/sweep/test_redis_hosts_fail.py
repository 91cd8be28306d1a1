"""A Spring site with three Redis hosts keeps its sessions, whichever way those hosts fail.

The primary is cut off, hangs, loses power, and hands over with only one Sentinel left. A deploy is
killed during a failover, and the primary is killed during a deploy. Then all three hosts lose
power, and finally the primary's disk fills up.
"""

import shlex
import signal

import pytest

from lab.ledger.judgement import Verdict
from lab.topology import Topology
from session_cluster.shared.cluster.paths import Paths
from tests.lab import redis_faults as faults
from tests.lab import releases
from tests.lab.failovers import (
    REDIS_GOAL,
    assert_no_failure_after,
    ends_by_itself,
    visit_while_primary_fails,
)
from tests.lab.interrupting import converge, deploying
from tests.lab.redis_hosts import RedisHosts
from tests.lab.rig import Rig
from tests.lab.watched import Watched

pytestmark = pytest.mark.sweep
# How long an app needs to find Redis again.
RECOVERY_SECONDS = 5
# Each connection is idle until its one write, like that of an app with few visitors.
WRITES_DURING_HANDOVER = f"""for tenths in $(seq 40); do
    exec 3<>/dev/tcp/127.0.0.1/6379
    echo "auth $(cat {Paths.redis_admin_password_file})" >&3; read -r <&3
    {{ sleep "$tenths"e-1; echo 'set written 1 ex 9' >&3; head -n 1 <&3; }} 2>/dev/null &
done
sh {Paths.handover_script_file}; wait"""


@pytest.fixture(scope="module")
def rig():
    counts = {"lb": 1, "app": 2, "redis": 3}
    with Rig(Topology("sweep-redis-hosts-fail", "trixie", counts)).running() as rig:
        yield rig


@pytest.fixture
def site(target, seen):
    return Watched(target, seen, "three Redis hosts")


@pytest.fixture
def redis(rig):
    """Provide the Redis hosts, once they have recovered from the last step."""
    redis = RedisHosts(rig)
    redis.well()
    return redis


def test_site_is_deployed(rig):
    rig.deploy_well()


def test_apps_leave_a_primary_that_the_other_redis_hosts_cannot_reach(rig, site, redis):
    # The apps ask this host's Sentinel first, which would send them back to the same host.
    assert redis.leading() == "redis1"
    totals = visit_while_primary_fails(rig, site, faults.cut_off, faults.let_back)
    assert totals.lost == 0, str(totals)
    # Writes to the isolated primary are lost: visitors may see their previous picture. Their next
    # edit then changes that picture, and the ledger doesn't know the result.
    wrong = {(entry.path, entry.seen) for entry in totals.bad if entry.verdict is Verdict.WRONG}
    assert wrong <= {
        ("/image/raw", "an older one of its own"),
        ("/edit/raw", "an older one of its own"),
        ("/edit/raw", "no picture of this run"),
    }, str(totals)


@pytest.mark.parametrize(
    ("fault", "end"),
    [
        pytest.param(faults.freeze, ends_by_itself, id="hangs"),
        pytest.param(faults.cut_power, faults.give_power, id="loses power"),
    ],
)
def test_no_write_is_lost_when_the_primary(rig, site, fault, end):
    totals = visit_while_primary_fails(rig, site, fault, end)
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)


def test_primary_rejects_no_write_while_it_hands_over(rig, redis):
    old = redis.leading()
    replies = rig.run(old, f"bash -c {shlex.quote(WRITES_DURING_HANDOVER)}").split()
    assert set(replies) <= {"+OK"}
    redis.well()
    assert redis.leading() != old
    assert redis.ask(old, "config get min-replicas-to-write").split()[1] == "1"


def test_primary_restarts_unnoticed_although_only_one_sentinel_runs(rig, site, redis):
    primary = redis.leading()
    replica, last_sentinel = redis.replicas()
    with site.unnoticed("the primary restarts, and only a replica's Sentinel runs"):
        for host in (primary, replica):
            rig.run(host, "systemctl stop redis-sentinel")
        redis.wait_until_alone(last_sentinel)
        rig.run(primary, "systemctl restart redis-server")
        for host in (primary, replica):
            rig.run(host, "systemctl start redis-sentinel")
        redis.well()
    assert redis.leading() != primary


def test_deploy_that_restarts_all_redis_hosts_continues_after_a_kill(rig, site, redis):
    other_log = "/var/log/redis/older.log"
    redis.start_with("logfile", other_log)
    with site.unnoticed("a deploy is killed while the primary hands over"):
        primary = redis.leading()
        with deploying(rig) as deploy:
            redis.wait_for_handover(primary)
            deploy.send(signal.SIGKILL)
        converge(rig)
    for host in rig.members("redis"):
        assert other_log not in redis.ask(host, "config get logfile")


@pytest.mark.in_place
def test_release_succeeds_although_the_primary_is_killed_meanwhile(rig, site, redis, tmp_path):
    primary, release = redis.leading(), releases.release(tmp_path / "next.jar")
    earlier_ties = redis.tied_elections()
    with site.visited("the primary is killed during a release") as traffic:
        with deploying(rig, release) as deploy:
            assert any(step.startswith("Start: app1") for step in deploy.operations())
            killed_at = traffic.elapsed
            faults.kill(rig, primary)
            output = "".join(deploy.lines())
            assert deploy.finish() == 0, output
        redis.well()
    assert (traffic.totals.wrong, traffic.totals.lost) == (0, 0), str(traffic.totals)
    assert_no_failure_after(traffic.totals, killed_at + REDIS_GOAL)
    # After a tied vote, systemd restarts the primary before the Sentinels vote again.
    assert redis.leading() != primary or redis.tied_elections() > earlier_ties
    assert rig.deploy_well(release).changed == {}


def test_no_session_is_lost_when_all_redis_hosts_lose_power(rig, site, redis):
    with site.visited("all Redis hosts lose power") as traffic:
        traffic.last(2)
        faults.on_all_hosts(rig, faults.cut_power)
        traffic.last(REDIS_GOAL)
        faults.on_all_hosts(rig, faults.give_power)
        redis.well()
        back_at = traffic.elapsed
        traffic.last(2 * RECOVERY_SECONDS)
    assert (traffic.totals.wrong, traffic.totals.lost) == (0, 0), str(traffic.totals)
    assert_no_failure_after(traffic.totals, back_at + RECOVERY_SECONDS)


def test_no_session_is_lost_when_the_primarys_disk_is_full(rig, site):
    faults.move_to_small_disks(rig)
    totals = visit_while_primary_fails(rig, site, faults.fill_disk, faults.make_room)
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)
