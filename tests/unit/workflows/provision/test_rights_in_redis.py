"""In a real Redis, the app's user has the rights that Spring's repositories need, and no more."""

import json

import pytest

from roles.redis.own_data import OwnData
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
    *("info", "ping", "select 0", "client setname shop", "wait 1 1", "watch spring:session:x"),
}
# Commands of RedisCacheManager, RedisLockRegistry, ShedLock and similar libraries.
FOR_CACHES_AND_LOCKS = {
    *("keys products::*", "scan 0", "del products::1", "set products::1 x PX 1000 NX"),
    *("eval return(1) 1 locks:a", "evalsha x 1 locks:a", "eval return(1) 0"),
    *("psubscribe locks-channel:*", "publish locks-channel:locks:a x"),
    *("client tracking on bcast", "subscribe locks:news", "publish locks:news x"),
    # What Redisson derives from the name of a lock.
    *("set redisson_unlock_latch:{locks:a}:1 1", "del {locks:a}:1:rwlock_timeout:1"),
    *("subscribe redisson_lock__channel:{locks:a}", "publish redisson_rwlock:{locks:a} 0"),
}
FOR_THE_ONLY_APP = {
    *("get redisson_unlock_latch:{other:a}:1", "publish _news x", "psubscribe *", "sort other:1"),
    *("hgetall other:sessions:x", "eval return(1) 1 other:1", "randomkey"),
    *("subscribe __keyevent@0__:expire", "psubscribe __keyevent@*__:*"),
    "publish other:event:0:created:x y",
    *("script flush", "function flush"),
}
FOR_NO_APP = {
    *("flushall", "flushdb", "swapdb 0 1", "config set maxmemory 1", "shutdown", "save"),
    *("replicaof no one", "monitor", "client kill id 1", "client pause 1", "acl setuser x"),
    # Sentinels would take this for the announcement of a new primary.
    "publish __sentinel__:hello x",
    *("acl list", "client list", "debug sleep 0"),
    # This would reveal the password that Redis hosts use among themselves.
    "config get masterauth",
}

# The ACL's key patterns don't restrict a command without keys. So each of these has been checked
# against Redis's documentation: none reveals or changes another app's keys.
WITHOUT_KEYS = {
    *("auth", "hello", "ping", "echo", "quit", "select", "wait", "info", "dbsize", "lolwut"),
    *("multi", "exec", "discard", "unwatch", "publish", "subscribe", "psubscribe"),
    *("unsubscribe", "punsubscribe", "spublish", "ssubscribe", "sunsubscribe"),
    *(
        f"pubsub|{each}"
        for each in ("channels", "numpat", "numsub", "shardchannels", "shardnumsub")
    ),
    *(f"client|{each}" for each in ("setname", "getname", "setinfo", "id", "info", "no-touch")),
    # Redis allows this one to every user.
    "reset",
}


FOR_LISTED = FOR_SESSIONS | FOR_CACHES_AND_LOCKS


@pytest.mark.parametrize(
    ("prefixes", "own_data", "needed"),
    [
        ([], None, FOR_SESSIONS),
        (["products::", "locks:"], OwnData(), FOR_LISTED),
        ([], OwnData(frozenset(["products::"])), FOR_LISTED | FOR_THE_ONLY_APP),
    ],
    ids=["sessions", "caches and locks", "only app"],
)
def test_app_may_use_only_the_commands_and_keys_that_it_needs(prefixes, own_data, needed, tmp_path):
    settings = cluster(redis_key_prefixes=prefixes).settings.with_app(lambda: own_data, True)
    with local_redis(settings, tmp_path) as redis:
        allowed = {
            command
            for command in FOR_LISTED | FOR_THE_ONLY_APP | FOR_NO_APP
            if redis.ask("acl", "dryrun", settings.app_name, *command.split()) == "OK"
        }
        # Redisson's locks use WAITAOF where Redis has it.
        answer = redis.ask("acl", "dryrun", settings.app_name, "waitaof", "0", "0", "1")
    assert allowed == needed
    assert "not found" in answer or (answer == "OK") == (needed != FOR_SESSIONS)


def test_app_has_no_unreviewed_command_without_keys(tmp_path):
    """Ask Redis itself for its commands, so that a new version or category can't add one unseen."""
    settings = cluster().settings
    with local_redis(settings, tmp_path) as redis:
        listed = json.loads(redis.ask("-2", "--json", "command"))
        allowed = {
            name
            for each in listed
            for name, arity, flags, first_key, *_ in each[-1] or [each]
            if not first_key and "movablekeys" not in flags and not name.endswith("|help")
            for words in [[*name.split("|"), *["1"] * abs(arity)][: abs(arity)]]
            if redis.ask("acl", "dryrun", settings.app_name, *words) == "OK"
        }
    assert "ping" in allowed and allowed - WITHOUT_KEYS == set()
