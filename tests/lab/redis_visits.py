"""Send traffic while Redis hosts fail, and check that errors end in time."""

from lab import commands
from lab.commands import LAB_INVENTORY
from lab.ledger.judgement import Verdict
from lab.ledger.totals import Totals
from lab.ledger.traffic import Traffic
from session_cluster.verify.target import open_target
from tests.lab.redis_faults import Fault
from tests.lab.redis_hosts import RedisHosts
from tests.lab.rig import Rig, Seen

# The longest time that sessions may be unavailable, in seconds.
GOAL = 10
# By then, another host is the primary and the app uses it.
OVER = 14


def visited_meanwhile(rig: Rig, seen: Seen, fault: Fault, end: Fault) -> Totals:
    """Send traffic while the primary fails, and check that another host replaces it in time."""
    redis = RedisHosts(rig)
    redis.well()
    primary = redis.leading()
    environment = commands.lab_environment(rig.topology)
    with open_target(str(LAB_INVENTORY), environment=environment) as target:
        with Traffic(target) as traffic:
            traffic.last(2)
            began = traffic.elapsed
            fault(rig, primary)
            traffic.last(OVER)
            end(rig, primary)
            redis.well()
        seen(f"several Redis hosts: {fault.__name__} of the primary {primary}", traffic)
    assert_over_in_time(traffic.totals, began)
    assert redis.leading() != primary
    return traffic.totals


def assert_over_in_time(totals: Totals, began: float) -> None:
    """Check that no request failed that started more than GOAL seconds after the fault."""
    failed = [entry for entry in totals.bad if entry.verdict is Verdict.FAILED]
    assert not [entry for entry in failed if entry.began > began + GOAL], str(totals)
