"""Describes the desired Redis of a host to the agent, and lists the files that it installs."""

import re

from roles.agent.queries import check_redis
from roles.agent.queries.check_redis import RedisCheck
from roles.agent.redis.configuring import DesiredRedis, SharedSecrets
from roles.agent.redis_steps import configure_redis
from roles.engine.agent import AgentCall, call_of
from roles.engine.errors import RefusedError
from roles.engine.installed_files import MASK, InstalledFile, Line, encoded, plain, plain_files
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.redis.files import (
    redis_rights,
    render_redis,
    render_redis_seed,
    render_redis_tls,
    render_redis_unit_options,
    render_renewal,
    service_files,
)
from roles.redis.memory import redis_share_mb
from roles.redis.preflight import foreign_config_files
from roles.redis.primary import failover_priority
from roles.redis.run import RedisRun
from roles.redis.sentinel_files import (
    REDIS_RIGHTS,
    desired_sentinel,
    sentinel_scripts,
    sentinel_units,
)

# The checksum of a password in Redis's ACL file.
PASSWORD_SUM = re.compile(r"#[0-9a-f]{64}\b")
CHECK_TIMEOUT = 30


def _configuration(redis: RedisRun, member: Member) -> str:
    facts = redis.facts(member)
    maxmemory_mb = redis_share_mb(redis.group, member, facts.memory_mb, facts.redis_memory_mb)
    others = {each.name: redis.facts(each) for each in redis.group.members}
    return render_redis(redis.group, member, maxmemory_mb, failover_priority(facts, others))


def desired_redis(redis: RedisRun, member: Member, is_last: bool = False) -> DesiredRedis:
    """Return the configuration of a host's Redis.

    `is_last` means that the rollout has finished. The app's Redis user then gets only the
    permissions that the remaining JVMs need. For example, the old release may have needed
    CONFIG GET at startup, while the new release does not.
    """
    group, sets_up = redis.group, redis.is_set_up_by_app(is_last)
    return DesiredRedis(
        configuration=_configuration(redis, member),
        seed=render_redis_seed(),
        unit_options=render_redis_unit_options(group),
        rights=redis_rights(group.settings, sets_up, redis.granted_data()),
        address=member.address,
        port=group.settings.redis_port,
        replicates=group.replicates,
        primary=redis.primary().address,
        app_port=group.settings.redis_app_port,
        peer_rights=REDIS_RIGHTS,
    )


def check_call(redis: RedisRun, member: Member) -> AgentCall:
    paths, desired = redis.paths, desired_redis(redis, member)
    sentinel = desired_sentinel(redis.group, member, desired.primary)
    return call_of(check_redis.main, paths.redis_layout, paths.redis_app, desired, sentinel)


def configure_call(
    redis: RedisRun, member: Member, secrets: SharedSecrets, is_last: bool = False
) -> AgentCall:
    paths, desired = redis.paths, desired_redis(redis, member, is_last)
    sentinel = desired_sentinel(redis.group, member, desired.primary)
    further = configure_redis.RedisFiles(
        service_lines=encoded(service_files(paths)),
        originals=" ".join(foreign_config_files(redis.group, redis.facts(member))),
        obsolete=paths.earlier_redis_paths,
    )
    return call_of(
        configure_redis.main,
        paths.redis_layout,
        paths.redis_app,
        desired,
        sentinel,
        secrets,
        further,
    )


def check(redis: RedisRun, member: Member, call: AgentCall) -> RedisCheck | NoReply:
    return reply_in(RedisCheck, redis.run.ask(member, *call, timeout=CHECK_TIMEOUT))


def installed_files(redis: RedisRun, member: Member) -> list[InstalledFile]:
    """Return the files that a deploy would install on a Redis host, for `--diff`.

    Raises RefusedError if the host's Redis users can't be read.
    """
    checked = check(redis, member, check_call(redis, member))
    if isinstance(checked, NoReply):
        raise RefusedError(f"{member.name}: can't read Redis's users: {checked.reason}.")
    texts = {redis.paths.redis_unit_options: render_redis_unit_options(redis.group)}
    if redis.group.settings.own_redis_tls:
        texts |= render_renewal(redis.group, member)
        texts[redis.paths.redis_tls_settings] = render_redis_tls(redis.group)
    if redis.group.replicates:
        texts |= sentinel_scripts(redis.paths) | sentinel_units(redis.paths)
    return [
        InstalledFile(redis.paths.redis_settings, _configuration(redis, member), plain),
        InstalledFile(redis.paths.redis_users, checked.users, mask_users),
        *plain_files(texts),
    ]


def mask_users(text: str) -> list[Line]:
    """Return the lines of Redis's ACL file, without the checksums of the passwords."""
    return [Line(line, PASSWORD_SUM.sub(f"#{MASK}", line)) for line in text.splitlines()]
