"""Finds out whether a deploy must change this host's Redis, and whether that needs a restart."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.redis.configuring import DesiredRedis, RedisSetup
from roles.agent.redis.host import RedisHost
from roles.agent.redis.layout import RedisApp, RedisLayout
from roles.agent.redis.sentinel import DesiredSentinel, SentinelSetup


class RedisCheck(NamedTuple):
    """`keys` and `size` are what Redis would have to load after a restart; None means unknown."""

    is_current: bool
    # The ACL file that a deploy would install.
    users: str = ""
    reasons_to_restart: tuple[str, ...] = ()
    keys: int | None = None
    size: int | None = None


def main(
    machine: Machine,
    layout: RedisLayout,
    app: RedisApp,
    desired: DesiredRedis,
    sentinel: DesiredSentinel,
) -> RedisCheck:
    host = RedisHost(machine, layout)
    setup = RedisSetup(host, app, desired)
    is_current = setup.is_current() and (
        not desired.replicates or SentinelSetup(host, app, sentinel).is_current()
    )
    check = RedisCheck(is_current, setup.acl_text())
    if is_current or not machine.systemd.is_active(layout.redis_server):
        return check
    redis = setup.running_redis()
    size = redis.info("memory").get("used_memory_dataset")
    return check._replace(
        reasons_to_restart=tuple(setup.reasons_to_restart(redis)),
        keys=redis.attempt("DBSIZE"),
        size=int(size) if size else None,
    )
