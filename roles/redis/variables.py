"""The variables of redis.sh, and the files that it installs."""

import re
from enum import StrEnum

from roles.engine.errors import RefusedError
from roles.engine.installed_files import MASK, InstalledFile, Line, plain, plain_files
from roles.engine.member import Member
from roles.engine.steps.changes import step_variables
from roles.engine.templates import render
from roles.redis.files import (
    redis_rights,
    render_redis,
    render_redis_seed,
    render_redis_tls,
    render_redis_unit_options,
    render_renewal,
)
from roles.redis.memory import redis_share_mb
from roles.redis.preflight import foreign_config_files
from roles.redis.primary import failover_priority
from roles.redis.run import RedisRun
from roles.redis.sentinel_files import sentinel_texts, sentinel_variables
from roles.redis.sentinel_steps import NO_SECRETS

# The checksum of a password in Redis's ACL file.
PASSWORD_SUM = re.compile(r"#[0-9a-f]{64}\b")


class RedisAction(StrEnum):
    """The actions of redis.sh: print the desired ACL file, check for changes, or apply them."""

    USERS = "users"
    CHECK = "check"
    APPLY = "apply"


def _configuration(redis: RedisRun, member: Member) -> str:
    facts = redis.facts(member)
    maxmemory_mb = redis_share_mb(redis.group, member, facts.memory_mb, facts.redis_memory_mb)
    others = {each.name: redis.facts(each) for each in redis.group.members}
    return render_redis(redis.group, member, maxmemory_mb, failover_priority(facts, others))


def redis_variables(
    redis: RedisRun, member: Member, action: RedisAction, is_last: bool = False
) -> dict[str, str]:
    """Return the variables of redis.sh. The variables for secrets (NO_SECRETS) are left empty.

    `is_last` means that the rollout has finished. The app's Redis user then gets only the
    permissions that the remaining JVMs need. For example, the old release may have needed
    CONFIG GET at startup, while the new release does not.
    """
    group, primary = redis.group, redis.primary().address
    sets_up = redis.is_set_up_by_app(is_last)
    return {
        **step_variables(redis.run),
        "action": action,
        "rights": redis_rights(group.settings, sets_up, redis.granted_data()),
        "configuration": _configuration(redis, member),
        "originals": " ".join(foreign_config_files(group, redis.facts(member))),
        "seed": render_redis_seed(),
        "unit_options": render_redis_unit_options(group),
        "repair_script": render("redis/repair.sh", **redis.paths.variables),
        "address": member.address,
        "port": str(group.settings.redis_port),
        "app_port": str(group.settings.redis_app_port),
        "replicates": "yes" if group.replicates else "",
        "primary": primary,
        "peers": " ".join(each.address for each in group.every),
        **sentinel_variables(group, member, primary),
        **NO_SECRETS,
    }


def installed_files(redis: RedisRun, member: Member) -> list[InstalledFile]:
    """Return the files that a deploy would install on a Redis host, for `--diff`.

    Raises RefusedError if the host's Redis users can't be read.
    """
    variables = redis_variables(redis, member, RedisAction.USERS)
    result = redis.run.ask(member, "redis", variables, timeout=30)
    if not result.succeeded:
        raise RefusedError(f"{member.name}: can't read Redis's users: {result.lines[-1:]}.")
    users = "".join(f"{line}\n" for line in result.lines)
    texts = {redis.paths.redis_unit_options: render_redis_unit_options(redis.group)}
    if redis.group.settings.own_redis_tls:
        texts |= render_renewal(redis.group, member)
        texts[redis.paths.redis_tls_settings] = render_redis_tls(redis.group)
    if redis.group.replicates:
        sentinel = sentinel_texts(redis.paths)
        texts |= {redis.paths.variables[f"{name}_file"]: text for name, text in sentinel.items()}
    return [
        InstalledFile(redis.paths.redis_settings, _configuration(redis, member), plain),
        InstalledFile(redis.paths.redis_users, users, mask_users),
        *plain_files(texts),
    ]


def mask_users(text: str) -> list[Line]:
    """Return the lines of Redis's ACL file, without the checksums of the passwords."""
    return [Line(line, PASSWORD_SUM.sub(f"#{MASK}", line)) for line in text.splitlines()]
