"""In a real Redis, the app's user has the rights that Spring's repositories need, and no more."""

import shlex

import pytest

from roles.app.spring import REDIS_AUTO_CONFIGURATIONS
from session_cluster.shared.cluster.paths import Paths
from tests.lab.rig import APP, Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]

ADMIN = f"REDISCLI_AUTH=$(cat {Paths.redis_admin_password_file}) redis-cli"
NAMESPACE = "spring:session"
ALLOWED = (
    f"hgetall {NAMESPACE}:sessions:x",
    f"rename {NAMESPACE}:sessions:x {NAMESPACE}:sessions:y",
    f"zadd {NAMESPACE}:sessions:expirations 1 x",
    f"publish {NAMESPACE}:event:0:created:x y",
    f"psubscribe {NAMESPACE}:event:0:created:*",
    "subscribe __keyevent@0__:del __keyevent@0__:expired",
    "info",
)
REFUSED = (
    "hgetall other:sessions:x",
    "subscribe __keyevent@0__:expire",
    "psubscribe __keyevent@*__:*",
    "publish other:event:0:created:x y",
    *("scan 0", "randomkey", "keys *", "eval return 0", "function flush"),
    *("config set maxmemory 1", "flushall", "acl list", "client list", "debug sleep 0"),
    # This would reveal the password that Redis hosts use among themselves.
    "config get masterauth",
)


# Commands of RedisCacheManager, RedisLockRegistry, ShedLock and similar libraries.
ALLOWED_FOR_CACHES = (
    *("keys products::*", "scan 0", "del products::1", "set products::1 x PX 1000 NX"),
    *("eval return(1) 1 locks:a", "evalsha x 1 locks:a", "psubscribe locks-channel:*"),
    *("publish locks-channel:locks:a x", "hgetall spring:session:sessions:x"),
)
REFUSED_FOR_CACHES = ("get other:1", "eval return(1) 1 other:1", "script flush", "function flush")


def dry_run(cluster: Rig, command: str) -> str:
    words = shlex.join(command.split())
    return cluster.run("redis1", f"{ADMIN} acl dryrun {APP} {words}").strip()


def test_app_user_has_only_the_rights_that_sessions_need(deployed: Rig) -> None:
    allowed = {command: dry_run(deployed, command) for command in ALLOWED}
    assert allowed == dict.fromkeys(ALLOWED, "OK")
    refused = [command for command in REFUSED if dry_run(deployed, command) == "OK"]
    assert refused == []


def test_caches_and_locks_can_only_use_keys_with_their_prefixes(cluster: Rig) -> None:
    cluster.deploy_well('redis_key_prefixes=["products::","locks:"]')
    allowed = {command: dry_run(cluster, command) for command in ALLOWED_FOR_CACHES}
    assert allowed == dict.fromkeys(ALLOWED_FOR_CACHES, "OK")
    refused = [command for command in REFUSED_FOR_CACHES if dry_run(cluster, command) == "OK"]
    assert refused == []
    # Caches still use Redis when sessions are in memory.
    cluster.deploy_well('redis_key_prefixes=["products::","locks:"]', "session_profile=sticky")
    environment = cluster.run("app1", f"cat /etc/{APP}/{APP}.env")
    assert "SPRING_DATA_REDIS_PASSWORD" in environment
    assert REDIS_AUTO_CONFIGURATIONS[-1] not in environment
