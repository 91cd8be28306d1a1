"""Computes Redis's memory limit, and checks that a host has enough memory for Redis and the app."""

from roles.engine.member import Member
from roles.redis.facts import RedisFacts
from roles.redis.group import RedisGroup

# Percentages of the host's memory, which determine Redis's default limit. The limit is normally
# DEFAULT_PERCENT. On a host that also runs the app, the limit is reduced until Redis and the app's
# heap together leave SPARE_PERCENT free. The limit is never reduced below LEAST_PERCENT.
DEFAULT_PERCENT, SPARE_PERCENT, LEAST_PERCENT = 60, 10, 10
# The minimum memory of a Redis host. With less, Redis isn't useful. The minimum also keeps the
# computed limit from being rounded down to 0 MB, which Redis would treat as unlimited.
REDIS_MEMORY_MB = 100
# The library moves no session into a Redis that has used this percentage of its limit.
FULL_PERCENT = 95


def _share_mb(memory_mb: int, percent: int) -> int:
    return memory_mb * percent // 100


def redis_memory_mb(memory_mb: int, percent: int, found_mb: int | None) -> int:
    """Return `percent` of the host's memory as Redis's limit.

    A kernel update changes the host's total memory by a few megabytes, and Redis shouldn't be
    reconfigured for that. So the current limit (`found_mb`) is kept if it is within 1 % of the
    computed limit.
    """
    wanted = _share_mb(memory_mb, percent)
    # Also cap the allowed difference at 0.5 % of the host's memory. Otherwise, changing `percent`
    # from 99 to 98 could be mistaken for a kernel update, and be ignored.
    if found_mb is not None and abs(found_mb - wanted) < min(wanted / 100, memory_mb / 200):
        return found_mb
    return wanted


def redis_share_mb(
    group: RedisGroup, member: Member, memory_mb: int, found_mb: int | None = None
) -> int:
    """Return Redis's memory limit, according to the setting `redis_memory_percent`.

    Without that setting, the limit is DEFAULT_PERCENT of the host's memory, or less if the app runs
    on the same host.
    """
    configured = group.settings.redis_memory_percent
    if configured is not None:
        return redis_memory_mb(memory_mb, configured, found_mb)
    percent = DEFAULT_PERCENT
    if member in group.every_client:
        available_percent = 100 - SPARE_PERCENT - group.settings.app_heap_percent
        percent = max(LEAST_PERCENT, min(percent, available_percent))
    wanted = redis_memory_mb(memory_mb, percent, found_mb)
    # Keep the current limit (`found_mb`) if it is between `wanted` and `ceiling_mb`. Lowering the
    # limit to make room for the app could make Redis evict sessions at once.
    ceiling_mb = redis_memory_mb(memory_mb, DEFAULT_PERCENT, found_mb)
    return min(max(wanted, found_mb or 0), ceiling_mb)


def planned_room_kb(group: RedisGroup, member: Member, facts: RedisFacts) -> int | None:
    """Return the room for sessions after the deploy has set Redis up; None if unknown or endless.

    A limit from CONFIG SET remains, unless the deploy changes the limit in Redis's files.
    """
    limit_mb = redis_share_mb(group, member, facts.memory_mb, facts.redis_memory_mb)
    is_kept = facts.redis_memory_mb in (None, limit_mb)
    limit = facts.redis_limit_bytes if is_kept else limit_mb * 2**20
    if facts.redis_used_bytes is None or not limit:
        return None
    return max(0, limit * FULL_PERCENT // 100 - facts.redis_used_bytes) // 1024


def stored_sessions(facts: RedisFacts) -> tuple[int, int]:
    """Return the number of sessions in a host's Redis, and their total size in bytes.

    Where the host has reported no exact value, the result is an upper bound.
    """
    used, sample = facts.redis_used_bytes or 0, facts.redis_session_bytes
    count = facts.sessions_in_redis
    if count is None:
        count = facts.redis_expiring_keys
    if not count:
        return 0, 0
    return count, min(used, sum(sample) * count // len(sample)) if sample else used


def memory_error(group: RedisGroup, member: Member, facts: RedisFacts) -> str | None:
    """Return an error if a host has too little memory for Redis, or for Redis and the app."""
    if not group.deploys(member):
        return None
    if facts.memory_mb < REDIS_MEMORY_MB:
        return (
            f"it reports {facts.memory_mb} MB of memory: Redis needs a host with at least "
            f"{REDIS_MEMORY_MB} MB."
        )
    heap, redis = group.settings.app_heap_percent, group.settings.redis_memory_percent
    if member not in group.clients or redis is None or heap + redis <= 100:
        return None
    heap_mb, redis_mb = _share_mb(facts.memory_mb, heap), _share_mb(facts.memory_mb, redis)
    return (
        f"app_heap_percent={heap} gives the app {heap_mb} MB and redis_memory_percent={redis} "
        f"gives Redis {redis_mb} MB, but it has {facts.memory_mb} MB. Lower them to less than 100 "
        "in total, or give Redis its own host."
    )
