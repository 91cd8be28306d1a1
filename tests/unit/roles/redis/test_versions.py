"""An older Redis never replicates from a newer one, because it would lose its data."""

from roles.redis.primary import failover_priority, mixed_version_messages, replication_error
from tests.unit.doubles.redis_group import redis_facts

OLD = redis_facts(redis_version="7.0.15")
NEW = redis_facts(redis_version="8.0.2")
# A host without Redis gets the version of its system.
NOT_INSTALLED = redis_facts(system_version="13")


def test_older_redis_is_refused_if_primary_is_newer() -> None:
    for primary in (NEW, NOT_INSTALLED):
        error = replication_error(OLD, "redis1", primary)
        assert error and error.startswith("its Redis is 7.0, but the primary redis1 has 8.0")
    assert replication_error(NEW, "redis1", OLD) is None
    assert replication_error(OLD, "redis1", redis_facts(redis_version="7.0.2")) is None
    assert replication_error(redis_facts(system="other"), "redis1", NEW) is None


def test_host_with_oldest_version_stays_primary() -> None:
    hosts = {"redis1": OLD, "redis2": NEW, "redis3": NOT_INSTALLED}
    first, *others = (failover_priority(host, hosts) for host in hosts.values())
    assert all(first < other for other in others)
    assert mixed_version_messages(hosts) == [
        "Redis 7.0 on redis1 is older than on the others and can't replicate from them, so an "
        "old one stays the primary: replace it last."
    ]
    assert mixed_version_messages({"redis1": NEW, "redis2": NOT_INSTALLED}) == []
    assert failover_priority(NEW, {"redis1": NEW}) == first
