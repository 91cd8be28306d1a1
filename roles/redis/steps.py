"""Sets up the Redis hosts."""

from functools import cache
from io import StringIO

from gevent import Greenlet, spawn
from pyinfra import host
from pyinfra.api import FunctionCommand, Host, operation
from pyinfra.api.state import State, StateStage
from pyinfra.operations import files

from roles.agent.limits import BUSY_TIMEOUT
from roles.agent.queries.check_redis import RedisCheck
from roles.agent.redis.configuring import SharedSecrets
from roles.engine.errors import RefusedError
from roles.engine.installed_files import checksum
from roles.engine.member import Member
from roles.engine.replies import NoReply
from roles.engine.steps.changes import Commands, refuse, run_step, script_step, step, under_lock
from roles.redis import tls_steps as redis_tls
from roles.redis.desired import check, check_call, configure_call
from roles.redis.files import service_files
from roles.redis.group import RedisGroup
from roles.redis.password_rotation import disable_old_passwords, renew_passwords
from roles.redis.paths import RedisPaths
from roles.redis.primary import mixed_version_messages
from roles.redis.restart import (
    RedisRestart,
    restart_in,
    restart_sentence,
    rolling_restart_message,
)
from roles.redis.run import RedisRun
from roles.redis.sentinel_steps import remove_unused_sentinel, shared_secrets

# The value of vm.overcommit_memory. Redis forks to rewrite its append-only file, and without
# overcommit the fork can fail once half of the memory is in use.
OVERCOMMITS = 1
# The timeout of configure_redis.py in seconds, excluding the wait for the host's lock. It allows
# for a full resync from the primary and a failover.
HOST_TIMEOUT = 300
SERVER_PACKAGE, SENTINEL_PACKAGE = RedisPaths.redis_server, RedisPaths.sentinel_service
# openssl creates self-signed certificates for Redis.
TLS_PACKAGES = ("openssl",)
# On an app server, `verify` queries an external Redis with redis-cli. Its certificate is checked
# against the system's CAs.
CLIENT_PACKAGES = (RedisPaths.redis_tools, "ca-certificates")


def packages(group: RedisGroup) -> list[str]:
    sentinel = [SENTINEL_PACKAGE] if group.replicates else []
    return [SERVER_PACKAGE, *sentinel, *(TLS_PACKAGES if group.settings.own_redis_tls else ())]


def _check(redis: RedisRun, member: Member, earlier_visits: int = 0) -> RedisCheck | NoReply:
    """Return whether the host's Redis needs a change.

    The first call starts the checks of all hosts in parallel. Each result is cached for the current
    pyinfra stage (planning or execution).

    `earlier_visits` is normally 0. It is 1 when a deploy configures the primary a second time,
    after new replicas have joined. The number is part of the cache key, so the check runs again.
    """
    _start_checks(redis)
    result: RedisCheck | NoReply = _start_check(
        redis, member, redis.run.stage, earlier_visits
    ).get()
    return result


def _start_checks(redis: RedisRun) -> None:
    for each in redis.group.members:
        _start_check(redis, each, redis.run.stage, 0)


@cache
def _start_check(
    redis: RedisRun, member: Member, stage: StateStage, earlier_visits: int
) -> "Greenlet[..., RedisCheck | NoReply]":
    return spawn(check, redis, member, check_call(redis, member))


def _is_current(checked: RedisCheck | NoReply) -> bool:
    return isinstance(checked, RedisCheck) and checked.is_current


def _is_due(redis: RedisRun, member: Member, earlier_visits: int) -> bool:
    if not _is_current(_check(redis, member, earlier_visits)):
        return True
    if earlier_visits:
        return False
    facts, primary = redis.facts(member), redis.facts(redis.primary())
    has_service = facts.redis_service == checksum(*service_files(redis.paths).values())
    return not has_service or facts.redis_secrets != primary.redis_secrets


def planned_changes(redis: RedisRun) -> list[RedisRestart | None]:
    """Return an entry for each Redis host that needed a change in pyinfra's planning stage.

    The entry describes the restart, or is None if the change needs no restart.
    """
    members = filter(redis.group.deploys, redis.group.members)
    checks = (_start_check(redis, each, StateStage.Prepare, 0).get() for each in members)
    return [restart_in(each) for each in checks if not _is_current(each)]


def announced_restart(redis: RedisRun) -> list[str]:
    """Return the messages that announce restarts of Redis; nothing if no Redis restarts."""
    restarts = {
        member.name: restart
        for member in redis.group.members
        if redis.group.deploys(member)
        if (restart := restart_in(_check(redis, member)))
    }
    if restarts and redis.group.replicates and _has_replica(redis):
        return [rolling_restart_message(restarts)]
    return [restart_sentence(name, restart) for name, restart in restarts.items()]


def mixed_version_warnings(redis: RedisRun) -> list[str]:
    replicating_members = redis.group.members if redis.group.replicates else ()
    return mixed_version_messages({each.name: redis.facts(each) for each in replicating_members})


def _has_replica(redis: RedisRun) -> bool:
    found = [redis.facts(member).redis_replication for member in redis.group.members]
    return any(each and not each.is_primary for each in found)


def _configure(state: State, host: Host, redis: RedisRun, member: Member) -> bool:
    try:
        secrets = shared_secrets(redis, member)
    except RefusedError as error:
        return refuse(state, host, str(error))
    call = configure_call(redis, member, secrets)
    return run_step(state, host, redis.run, *call, BUSY_TIMEOUT + HOST_TIMEOUT)


@operation()
def configure(redis: RedisRun, member: Member, position: int) -> Commands:
    """Configure the host's Redis if the host is at `position` in `redis.order()`.

    The hosts must be configured one at a time, but pyinfra runs an operation on all hosts at once.
    So `apply` adds this operation once for each position, and only one host acts each time.
    """
    order = redis.order()
    if position >= len(order) or order[position] != member.name:
        return
    if _is_due(redis, member, order[:position].count(member.name)):
        yield FunctionCommand(_configure, (redis, member), {})


def apply(redis: RedisRun, member: Member) -> None:
    """Set up Redis on the hosts of the group redis, one after the other."""
    # Start the checks early, so that they run on the hosts while this machine builds the plan.
    _start_checks(redis)
    renew_passwords(redis, member)
    under_lock(
        name="Allow Redis to fork when memory is low",
        run=redis.run,
        is_due=lambda: redis.facts(member).overcommits != OVERCOMMITS,
        prepare=files.put,
        src=StringIO(f"vm.overcommit_memory = {OVERCOMMITS}\n"),
        dest=redis.paths.sysctl_of_redis,
        mode="644",
    )
    # With several hosts, TLS is set up first, because a new replica needs it to reach the primary.
    # A single Redis is configured first, and then switched to TLS at runtime.
    if redis.group.replicates:
        redis_tls.apply(redis, member)
    hosts = len(redis.group.members)
    # Reserve an extra position, because the primary is configured again after new replicas have
    # joined (see `redis_order` in primary.py).
    positions = hosts + 1 if hosts > 1 else 1
    for position in host.loop(range(positions)):
        progress = f", host {position + 1} of at most {positions}" if hosts > 1 else ""
        name = f"Configure Redis and wait until it answers{progress}"
        configure(name=name, redis=redis, member=member, position=position)
    if not redis.group.replicates:
        redis_tls.apply(redis, member)


@step("Remove unused rights of the app's Redis user")
def remove_rights(redis: RedisRun, member: Member) -> Commands:
    if redis.is_set_up_by_app(False) and not redis.is_set_up_by_app(True):
        # Unlike `_configure`, this step doesn't copy the passwords and the other apps' ACL users
        # from the primary. The host already has them at this point.
        call = configure_call(redis, member, SharedSecrets(), is_last=True)
        yield script_step(redis.run, *call, BUSY_TIMEOUT + HOST_TIMEOUT)


def leave(redis: RedisRun, member: Member) -> None:
    """Remove what the Redis hosts no longer need after the rollout."""
    remove_rights(redis, member)
    disable_old_passwords(redis, member)
    remove_unused_sentinel(redis, member)
    redis_tls.leave(redis, member)
