"""Checks whether a host's Redis can be changed to match the settings."""

import json
from collections.abc import Sequence

from roles.agent.redis.facts import FoundRedis, RedisUser
from roles.engine.member import Member
from roles.redis.facts import RedisFacts
from roles.redis.group import RedisGroup
from roles.redis.memory import memory_error, redis_memory_mb
from roles.redis.own_data import own_data_of
from roles.redis.primary import RETIRE
from roles.redis.settings import overlap
from roles.redis.tls_plan import redis_tls_error

# The maximum number of client addresses in an error message about an existing Redis.
MAX_LISTED_CLIENTS = 5
ADMINISTRATOR = "default"
AS_EXTERNAL = "keep its sessions: leave the group redis empty, and set redis_address to use it"


def redis_errors(group: RedisGroup, member: Member, facts: RedisFacts) -> list[str]:
    """Return the errors that prevent deploying Redis to a host, each with advice."""
    checks = (
        existing_redis_error,
        redis_tls_error,
        shared_redis_error,
        port_change_error,
        memory_error,
    )
    return [error for check in checks if (error := check(group, member, facts))]


def foreign_config_files(group: RedisGroup, facts: RedisFacts) -> list[str]:
    """Return the hand-made Redis and Sentinel configuration files that a deploy would overwrite."""
    unused = "" if group.replicates else group.settings.paths.sentinel_conf
    return [file for file in facts.found_settings if file != unused]


def existing_redis_error(group: RedisGroup, member: Member, facts: RedisFacts) -> str | None:
    """Return an error if the host has a Redis that the kit didn't set up and may not take over."""
    if not group.deploys(member):
        return None
    found, files = facts.found_redis, foreign_config_files(group, facts)
    password_file = group.settings.paths.redis_admin_password_file
    elsewhere = (
        f"If this app already uses that Redis, {AS_EXTERNAL}. "
        f"Otherwise use another Redis host, or deploy with {group.settings.options_without_redis}."
    )
    if found and found.state == "stopped":
        return (
            f"it has a stopped Redis with data that the kit has not set up. {elsewhere} Or start "
            "it, so that the deploy can see who uses it."
        )
    if found and found.state == "closed":
        return (
            f"it has a Redis that the kit has not set up and that requires a password. {elsewhere} "
            f"Only if no running app needs it: write its password into {password_file} there, "
            "readable only by root, and set adopt_redis=true."
        )
    folder = group.settings.paths.redis_data_folder
    if (
        group.settings.adopt_redis
        and found
        and found.keys
        and facts.found_folder not in (None, folder)
    ):
        return (
            f"its Redis has its data in {facts.found_folder}, and would come back empty with the "
            f"kit's settings: move it to {folder} first, or leave that Redis as it is, and use it "
            "as redis_address."
        )
    is_used = found and not found.is_unused
    if group.settings.adopt_redis or not (is_used or files):
        return None
    use = _describe_usage(found) if found and is_used else f"with its own {' and '.join(files)}"
    return (
        f"it has a Redis that the kit has not set up, {use}. {elsewhere} Only if no running app "
        "needs it, set adopt_redis=true: it gets the kit's settings, and locks out all clients "
        f"without the password in {password_file} there."
    )


def _describe_usage(found: FoundRedis) -> str:
    keys = "1 key" if found.keys == 1 else f"{found.keys} keys"
    if not (found.keys or found.clients):
        return "which clients have used" if found.has_traffic else "which a Java app there may need"
    if not found.clients:
        return f"with {keys}"
    named = ", ".join(found.clients[:MAX_LISTED_CLIENTS])
    more = len(found.clients) - MAX_LISTED_CLIENTS
    others = f" and {more} more" if more > 0 else ""
    return f"with {keys} and clients from {named}{others}"


def renewal_error(group: RedisGroup) -> str | None:
    """Return why Redis's passwords can't be rotated, with advice; None if they can be."""
    settings = group.settings
    if not settings.uses_redis:
        return (
            f"With session_profile {settings.session_profile}, the app doesn't use Redis: there is "
            "no password to change."
        )
    if settings.redis_address:
        place = (
            f"{settings.redis_password_from} on this machine and deploy"
            if settings.redis_password_from
            else "REDIS_PASSWORD on this machine, set redis_password_from=REDIS_PASSWORD and deploy"
        )
        return (
            f"The Redis at {settings.redis_address} is external: add a new password there, put it "
            f"into {place}, then remove the old password there once no slot is draining."
        )
    if group.without:
        return (
            f"{' and '.join(sorted(group.without))} would keep the old passwords: repeat this "
            "command with no host skipped (`without` unset) once all hosts are back, or remove "
            "retired hosts from the inventory and deploy. The group redis needs one host, or at "
            "least three."
        )
    return None


def other_apps(group: RedisGroup, facts: RedisFacts) -> list[RedisUser]:
    own = (ADMINISTRATOR, group.settings.app_name, group.settings.paths.sentinel_user)
    return [user for user in facts.redis_users if user.name not in own]


def shared_redis_error(group: RedisGroup, member: Member, facts: RedisFacts) -> str | None:
    """Return an error if this app's settings conflict with other apps that use the same Redis."""
    if not group.deploys(member):
        return None
    if not (others := other_apps(group, facts)):
        return None
    names = " and ".join(user.name for user in others)
    return (
        _owner_conflict(others)
        or _sentinel_conflict(group, facts, names)
        or _port_conflict(group, facts, names)
        or _memory_conflict(group, facts, names)
        or _key_prefix_conflict(group, others)
    )


def _owner_conflict(others: Sequence[RedisUser]) -> str | None:
    for user in others:
        if data := own_data_of(user):
            caches = f", including {json.dumps(sorted(data.caches))}" if data.caches else ""
            return (
                f"{user.name} is the only app of its Redis and may use every key there, so it "
                f"could read and delete this app's sessions. List the prefixes of {user.name}'s "
                f"keys in its redis_key_prefixes{caches}, and deploy {user.name} first. Or give "
                "this app its own Redis host."
            )
    return None


def _port_conflict(group: RedisGroup, facts: RedisFacts, names: str) -> str | None:
    configured, found = group.settings.redis_port, facts.redis_listens
    if found in (None, configured):
        return None
    return (
        f"redis_port is {configured}, but its Redis, which also serves {names}, listens on "
        f"{found}: set redis_port={found}, or give this app its own Redis host."
    )


def _memory_conflict(group: RedisGroup, facts: RedisFacts, names: str) -> str | None:
    percent, found_mb = group.settings.redis_memory_percent, facts.redis_memory_mb
    if percent is None or found_mb is None:
        return None
    wanted_mb = redis_memory_mb(facts.memory_mb, percent, found_mb)
    if wanted_mb == found_mb:
        return None
    return (
        f"redis_memory_percent is {percent}, which is {wanted_mb} MB there, but its Redis, which "
        f"also serves {names}, has {found_mb} MB: set the same percentage for every app on it. To "
        f"change it for all, write `maxmemory {wanted_mb}mb` into "
        f"{group.settings.paths.redis_settings} there first."
    )


def _key_prefix_conflict(group: RedisGroup, others: Sequence[RedisUser]) -> str | None:
    settings = group.settings
    own = {settings.session_keys: f"session_namespace is {settings.session_namespace!r}"}
    own |= {prefix: f"redis_key_prefixes has {prefix!r}" for prefix in settings.redis_key_prefixes}
    for user in others:
        if shared := overlap(own, user.prefixes):
            mine, theirs = shared
            return (
                f"{own[mine]}, but {user.name}, which also uses its Redis, has the keys {theirs}*: "
                "each app would read and delete the other's keys. Choose another prefix."
            )
    return None


def port_change_error(group: RedisGroup, member: Member, facts: RedisFacts) -> str | None:
    """Return an error if the port of Redis or Sentinel would change on replicating hosts.

    The hosts are reconfigured one at a time, so hosts with the new port could not form a quorum
    with hosts that still have the old port.
    """
    if not group.replicates or not group.deploys(member) or not facts.sentinel_listens:
        return None
    settings = group.settings
    ports = {
        "redis_port": (settings.redis_port, facts.redis_listens),
        "sentinel_port": (settings.sentinel_port, facts.sentinel_listens),
    }
    for name, (configured, found) in ports.items():
        if found not in (None, configured):
            drain = " The sessions must drain for a new redis_port: that deploy lists the steps."
            return (
                f"{name} is {configured}, but the Redis hosts use {found}: set {name}={found}. To "
                f"change it, deploy with {name}={found} and only one of them in the inventory, run "
                f"{RETIRE} for the others, then deploy with the new port and all of them."
                f"{drain if name == 'redis_port' else ''}"
            )
    return None


def _sentinel_conflict(group: RedisGroup, facts: RedisFacts, names: str) -> str | None:
    """Return an error if the inventory lists only one Redis host, but that host runs Sentinel.

    The deploy would set up this Redis without Sentinel. That could break the other apps that use
    the same Redis (`names`), because they may still need Sentinel.
    """
    if group.replicates or facts.sentinel_primary is None:
        return None
    return (
        f"its Redis also serves {names} and replicates with other hosts, but this inventory lists "
        "only one Redis host: list all of those hosts in the group redis, or retire them for the "
        "other apps first."
    )
