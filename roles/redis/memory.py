"""Redis's memory limit, and whether a host has enough memory for its roles."""

from roles.engine.member import Member
from roles.redis.facts import RedisFacts
from roles.redis.group import RedisGroup

# In percent: Redis's default; next to an app, what stays free, and what Redis gets at least.
DEFAULT_PERCENT, SPARE_PERCENT, LEAST_PERCENT = 60, 10, 10
# With less, Redis isn't useful; 0 would mean no limit.
REDIS_MEMORY_MB = 100


def _share_mb(memory_mb: int, percent: int) -> int:
    return memory_mb * percent // 100


def redis_memory_mb(memory_mb: int, percent: int, found_mb: int | None) -> int:
    """Return Redis's memory limit; `found_mb` is the current one.

    A host's memory differs by a few megabytes from kernel to kernel. So the current limit stays if
    it is less than 1 % off and closer to `percent` than to the next whole percentage.
    """
    wanted = _share_mb(memory_mb, percent)
    if found_mb is not None and abs(found_mb - wanted) < min(wanted / 100, memory_mb / 200):
        return found_mb
    return wanted


def redis_share_mb(
    group: RedisGroup, member: Member, memory_mb: int, found_mb: int | None = None
) -> int:
    """Return Redis's memory limit, as configured or as it fits next to an app.

    By default, a higher current limit stays: lowering it would delete sessions at once.
    """
    configured = group.settings.redis_memory_percent
    if configured is not None:
        return redis_memory_mb(memory_mb, configured, found_mb)
    percent = DEFAULT_PERCENT
    if member in group.every_client:
        left = 100 - SPARE_PERCENT - group.settings.app_heap_percent
        percent = max(LEAST_PERCENT, min(percent, left))
    wanted = redis_memory_mb(memory_mb, percent, found_mb)
    most = redis_memory_mb(memory_mb, DEFAULT_PERCENT, found_mb)
    return min(max(wanted, found_mb or 0), most)


def planned_room_kb(group: RedisGroup, member: Member, facts: RedisFacts) -> int | None:
    """Return how much Redis can take once a deploy has set its memory limit; None if unknown."""
    if facts.redis_room_kb is None or facts.redis_memory_mb is None:
        return facts.redis_room_kb
    limit_mb = redis_share_mb(group, member, facts.memory_mb, facts.redis_memory_mb)
    return max(0, facts.redis_room_kb + (limit_mb - facts.redis_memory_mb) * 1024)


def memory_error(group: RedisGroup, member: Member, facts: RedisFacts) -> str | None:
    """Report too little memory for Redis, or for Redis and the app; None if there is enough."""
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
