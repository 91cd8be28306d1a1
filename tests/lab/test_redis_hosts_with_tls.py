"""Several Redis hosts use TLS, for connections of the app and between each other."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from session_cluster.shared.cluster.paths import Paths
from tests.lab.redis_faults import Fault, cut_power, freeze, give_power, nothing
from tests.lab.redis_hosts import RedisHosts, inventory_of_one, three_redis_hosts
from tests.lab.redis_visits import visited_meanwhile
from tests.lab.rig import APP, Rig, Seen
from tests.lab.test_redis_tls import ABOUT_TO_END
from tests.lab.watched import unnoticed_at

TLS = "redis_tls=true"
unnoticed = partial(unnoticed_at, "several Redis hosts with TLS")
CERTIFICATE_END = (
    "openssl s_client -connect 127.0.0.1:{} </dev/null 2>/dev/null | openssl x509 -noout -enddate"
)


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    """Yield new hosts; the later tests need the first one's deploy."""
    yield from three_redis_hosts(servers=1)


def test_growing_to_three_hosts_goes_unnoticed(rig: Rig, seen: Seen, tmp_path: Path) -> None:
    rig.deploy_well(TLS, inventory=inventory_of_one(tmp_path, "redis2"))
    with unnoticed(rig, seen, "one host becomes three"):
        rig.deploy_well(TLS)
    RedisHosts(rig).well()
    assert RedisHosts(rig).leading() == "redis2"
    rig.verify_well(TLS, only="test_redis or sessions or modes")


# test_full_site.py kills the primary.
@pytest.mark.sweep
@pytest.mark.parametrize(
    ("fault", "end"),
    [
        pytest.param(freeze, nothing, id="frozen"),
        pytest.param(cut_power, give_power, id="host down"),
    ],
)
def test_no_session_is_lost_when_the_primary_fails(
    rig: Rig, seen: Seen, fault: Fault, end: Fault
) -> None:
    rig.deploy_well(TLS)
    totals = visited_meanwhile(rig, seen, fault, end)
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)


def test_new_passwords_and_certificate_go_unnoticed(rig: Rig, seen: Seen) -> None:
    redis = RedisHosts(rig)
    redis.well()
    primary = redis.leading()
    with unnoticed(rig, seen, "new passwords"):
        rig.deploy_well(TLS, script="rotate.py")
    redis.well()
    rig.run(primary, ABOUT_TO_END)
    old_end = rig.run(primary, CERTIFICATE_END.format(6380))
    with unnoticed(rig, seen, "a new certificate"):
        rig.run(primary, f"systemctl start {Paths.redis_renewal}")
        redis.well()
    new_ends = {rig.run(primary, CERTIFICATE_END.format(port)) for port in (6380, 26379)}
    assert len(new_ends) == 1 and old_end not in new_ends
    assert redis.leading() == primary
    assert rig.deploy_well(TLS).changed == {}


@pytest.mark.sweep
def test_restart_of_all_redis_hosts_goes_unnoticed(rig: Rig, seen: Seen) -> None:
    redis = RedisHosts(rig)
    # This restarts each host in turn, the primary too.
    with unnoticed(rig, seen, "planned restarts"):
        redis.start_with("logfile", "/var/log/redis/older.log")
    primary = redis.leading()
    with unnoticed(rig, seen, "a deploy restarts all hosts, the primary last"):
        output = rig.deploy_well(TLS).output
        redis.well()
    assert "Before the primary restarts, a replica takes over" in output, output
    assert "Redis is restarted after a failover: logfile" in output, output
    assert redis.leading() != primary
    assert rig.deploy_well(TLS).changed == {}


def test_shrinking_to_a_former_replica_goes_unnoticed(rig: Rig, seen: Seen, tmp_path: Path) -> None:
    redis = RedisHosts(rig)
    redis.well()
    remaining = next(host for host in rig.members("redis") if host != redis.leading())
    inventory = inventory_of_one(tmp_path, remaining)
    with unnoticed(rig, seen, "three hosts become one, a former replica"):
        rig.deploy_well(TLS, inventory=inventory)
    rig.verify_well(TLS, inventory=inventory, only="ports or sessions")
    assert rig.deploy_well(TLS, inventory=inventory).changed == {}
    assert rig.run(remaining, "systemctl is-enabled redis-sentinel || true").strip() == "disabled"
    assert rig.run("app1", f"ls /etc/systemd/system | grep -c {APP}-redis || true").strip() == "0"
