"""Send traffic while a host fails, and check that another one replaces it in time."""

from lab.ledger.judgement import Verdict
from tests.lab.redis_hosts import RedisHosts
from tests.lab.virtual_ip import wait_for_owner

# The longest acceptable outages, in seconds.
REDIS_GOAL, LB_GOAL = 10, 3
# How long the faults last: long enough to notice an outage that exceeds its goal.
REDIS_FAULT_SECONDS, LB_FAULT_SECONDS = 14, 8
# The Sentinels' vote can tie by chance. The fault ends before they vote again, so it is repeated.
ELECTION_ATTEMPTS = 3


def ends_by_itself(rig, host):
    pass


def visit_while_primary_fails(rig, site, fault, end=ends_by_itself):
    """Check that a replica takes over in time, and return the visitors' totals."""
    redis = RedisHosts(rig)
    redis.well()
    for _ in range(ELECTION_ATTEMPTS):
        primary, earlier_ties = redis.leading(), redis.tied_elections()
        with site.visited(f"{fault.__name__} of the Redis primary") as traffic:
            traffic.last(2)
            began = traffic.elapsed
            fault(rig, primary)
            traffic.last(REDIS_FAULT_SECONDS)
            end(rig, primary)
            redis.well()
        if redis.tied_elections() == earlier_ties:
            assert_no_failure_after(traffic.totals, began + REDIS_GOAL)
            assert redis.leading() != primary
            return traffic.totals
        assert traffic.totals.lost == 0, str(traffic.totals)
    raise AssertionError(f"The Sentinels' vote has tied {ELECTION_ATTEMPTS} times in a row.")


def assert_no_failure_after(totals, seconds):
    failed = [entry for entry in totals.bad if entry.verdict is Verdict.FAILED]
    assert not [entry for entry in failed if entry.began > seconds], str(totals)


def visit_while_lb_fails(rig, site, fault, end):
    """Let the load balancer with the virtual IP fail, and return the visitors' totals."""
    owner = wait_for_owner(rig)
    with site.visited(f"{fault.__name__} of the load balancer with the virtual IP") as traffic:
        traffic.last(2)
        fault(rig, owner)
        traffic.last(LB_FAULT_SECONDS)
        end(rig, owner)
        wait_for_owner(rig)
        traffic.last(2)
    totals = traffic.totals
    # Excludes the usual response time, which is long because all hosts share one machine.
    assert totals.longest_pause - totals.p50 < LB_GOAL, str(totals)
    return totals
