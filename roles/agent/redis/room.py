"""Deletes cache entries before Redis runs out of memory.

A full Redis would evict sessions and keep the caches, because the policy volatile-ttl evicts only
keys with a TTL, and most cache entries have none. keep-room.lua deletes the entries inside Redis,
and names the maxmemory-policy that protects the sessions.
"""

from contextlib import suppress

from roles.agent.redis.client import RedisError
from roles.agent.redis.host import RedisHost, value_in
from roles.agent.redis.users import ADMIN, cache_prefixes, key_prefixes, user_lines

LOOK_SECONDS = 0.2
# After this many looks, a changed password and the prefixes of new apps take effect.
LOOKS_PER_CONNECTION = 25
ANSWER_SECONDS = 5
POLICY = "maxmemory-policy"


def marked_prefixes(acl: str) -> list[str]:
    """Return the prefixes of all apps, with the marks that keep-room.lua explains."""
    marked = []
    for name, line in user_lines(acl).items():
        if name != ADMIN and (prefixes := key_prefixes(line)):
            sessions, *others = prefixes
            caches = cache_prefixes(line)
            marked += [f"@{sessions}", *caches, *(f"!{p}" for p in others if p not in caches)]
    return marked


def keep_room(host: RedisHost) -> None:
    """Look for some seconds."""
    script = host.files.text(host.layout.redis_room_command)
    prefixes = marked_prefixes(host.files.text(host.layout.redis_users))
    redis = host.redis(seconds=ANSWER_SECONDS)
    with suppress(RedisError), redis.connected():
        for _ in range(LOOKS_PER_CONNECTION):
            if policy := redis.ask("EVAL", script, 0, *prefixes):
                redis.ask("CONFIG", "SET", POLICY, policy)
            host.machine.clock.sleep(LOOK_SECONDS)
        return
    host.machine.clock.sleep(LOOK_SECONDS)


def restore_policy(host: RedisHost) -> None:
    """Without the looks, the policy noeviction would make a full Redis reject all writes."""
    policy = value_in(host.files.text(host.layout.redis_settings), POLICY)
    host.redis().attempt("CONFIG", "SET", POLICY, policy)
