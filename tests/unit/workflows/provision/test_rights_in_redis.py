"""In a real Redis, the app's user has the rights that Spring's repositories need, and no more."""

import pytest

from session_cluster.commands.check.redis import local_redis
from tests.unit.doubles.examples import cluster

NAMESPACE = "spring:session"
FOR_SESSIONS = {
    f"hgetall {NAMESPACE}:sessions:x",
    f"rename {NAMESPACE}:sessions:x {NAMESPACE}:sessions:y",
    f"zadd {NAMESPACE}:sessions:expirations 1 x",
    f"publish {NAMESPACE}:event:0:created:x y",
    f"psubscribe {NAMESPACE}:event:0:created:*",
    "subscribe __keyevent@0__:del __keyevent@0__:expired",
    "info",
}
# Commands of RedisCacheManager, RedisLockRegistry, ShedLock and similar libraries.
FOR_CACHES_AND_LOCKS = {
    *("keys products::*", "scan 0", "del products::1", "set products::1 x PX 1000 NX"),
    *("eval return(1) 1 locks:a", "evalsha x 1 locks:a", "eval return(1) 0"),
    *("psubscribe locks-channel:*", "publish locks-channel:locks:a x"),
}
FOR_NO_APP = {
    *("hgetall other:sessions:x", "eval return(1) 1 other:1", "randomkey"),
    *("subscribe __keyevent@0__:expire", "psubscribe __keyevent@*__:*"),
    "publish other:event:0:created:x y",
    *("script flush", "function flush", "flushall", "config set maxmemory 1"),
    *("acl list", "client list", "debug sleep 0"),
    # This would reveal the password that Redis hosts use among themselves.
    "config get masterauth",
}


@pytest.mark.parametrize(
    ("prefixes", "needed"),
    [([], FOR_SESSIONS), (["products::", "locks:"], FOR_SESSIONS | FOR_CACHES_AND_LOCKS)],
    ids=["sessions", "caches and locks"],
)
def test_app_may_use_only_the_commands_and_keys_that_it_needs(prefixes, needed, tmp_path):
    settings = cluster(redis_key_prefixes=prefixes).settings
    with local_redis(settings, tmp_path) as redis:
        allowed = {
            command
            for command in FOR_SESSIONS | FOR_CACHES_AND_LOCKS | FOR_NO_APP
            if redis.ask("acl", "dryrun", settings.app_name, *command.split()) == "OK"
        }
    assert allowed == needed
