"""In a real Redis, the app's user has the rights that Spring's repositories need, and no more."""

import json
import shlex
from base64 import b64decode

import pytest
from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from roles.app.spring import REDIS_AUTO_CONFIGURATIONS
from session_cluster.cluster.paths import Paths
from session_cluster.visits.walk import new_picture
from tests.lab.rig import APP, Rig

ADMIN = f"REDISCLI_AUTH=$(cat {Paths.redis_admin_password_file}) redis-cli"
INDEXED = {
    "spring.session.data.redis.repository-type": "indexed",
    "logging.level.org.springframework.session.data.redis": "DEBUG",
}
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


@pytest.mark.sweep
def test_deploy_reports_a_namespace_that_the_app_sets_itself(cluster: Rig) -> None:
    # System properties override the environment, like an app's own code.
    names = ("spring.session.redis.namespace", "spring.session.data.redis.namespace")
    options = " ".join(f"-D{name}=elsewhere" for name in names)
    failed = cluster.deploy(f"app_java_opts={options}")
    assert failed.exit_code == 1 and "health check failed: smoke" in failed.output
    assert "Redis denied the app access to sessions under elsewhere:sessions:" in failed.output
    cluster.serves()


@pytest.mark.sweep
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
    health = cluster.run("app1", f"curl -s {cluster.app_url('app1')}/actuator/health")
    assert '"status":"UP"' in health


@retry(
    stop=stop_after_delay(20),
    wait=wait_fixed(0.2),
    retry=retry_if_result(lambda destroyed: not destroyed),
)
def wait_until_destroyed(cluster: Rig, session: str) -> bool:
    message = f"Publishing SessionDestroyedEvent for session {session}"
    return all(
        message in cluster.run(server, f"journalctl -q -u {APP} -o cat --since -5min")
        for server in ("app1", "app2")
    )


def test_indexed_repository_publishes_events_of_expired_sessions(cluster: Rig) -> None:
    cluster.run("redis1", f"{ADMIN} acl log reset")
    cluster.deploy_well(f"spring_properties={json.dumps(INDEXED)}")
    with cluster.client() as client:
        client.post("/image", files={"image": ("a.png", new_picture(), "image/png")})
        session = b64decode(client.cookies["SESSION"]).decode()
    # The session expires by itself; this only sets the time.
    expiry_key = f"{NAMESPACE}:sessions:expires:{session}"
    assert cluster.run("redis1", f"{ADMIN} pexpire {expiry_key} 1").strip() == "1"
    assert wait_until_destroyed(cluster, session)
    assert cluster.run("redis1", f"{ADMIN} acl log").strip() == ""
