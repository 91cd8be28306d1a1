"""Renders Redis's configuration files and systemd units, and the ACL rules of an app's user."""

from functools import cache
from math import ceil

from roles.agent.redis.users import CACHE_MARK
from roles.engine.agent import PYTHON, program, variables_of
from roles.engine.member import Member
from roles.engine.templates import render
from roles.redis.group import RedisGroup
from roles.redis.own_data import OwnData
from roles.redis.paths import RedisPaths
from roles.redis.primary import PRIORITY
from roles.redis.settings import SEPARATOR, RedisSettings

# What Lettuce, Jedis and Redisson send when they connect and check a connection. Redisson's locks
# also need WAIT. The category @connection would add CLIENT TRACKING, which broadcasts the names of
# all apps' keys.
CONNECTION_COMMANDS = ("+auth", "+hello", "+ping", "+echo", "+quit", "+select", "+wait")
# Leaves the subcommands with which a client names and inspects its own connection. They can't be
# listed instead: Lettuce 6.3 needs SETINFO from Redis 7.2 on, but Redis 7.0 rejects a rule for it.
CLIENT_COMMANDS = (
    *("+client", "-client|tracking", "-client|trackinginfo", "-client|caching"),
    *("-client|getredir", "-client|reply"),
)
# The commands that every app may use. The ACL's key patterns restrict reads and writes to the app's
# keys. Commands that list keys are excluded, because they ignore these patterns. They would reveal
# other apps' session IDs, and an ID is enough to hijack a session.
DATA_COMMANDS = (
    *("nocommands", "+@read", "+@write", "+@pubsub", "+@transaction"),
    *CONNECTION_COMMANDS,
    *CLIENT_COMMANDS,
    *("-@dangerous", "-@scripting", "-scan", "-randomkey"),
    # For Actuator's health check.
    "+info",
)
# Additional commands, only for an app with `redis_key_prefixes`. RedisCacheManager needs KEYS or
# SCAN to clear a cache, so both are allowed although they reveal other apps' session IDs. The same
# goes for the tracking that client-side caches use. Locks and rate limits need the commands for Lua
# scripts. Redisson's locks need WAITAOF, which Redis 7.0 doesn't know, so its category stands in.
CACHE_COMMANDS = (
    *("+@connection", "-@dangerous", "+info", "+keys", "+scan"),
    *("+eval", "+evalsha", "+script|load", "+script|exists"),
)
# The commands of a Redis's only app: all but the administrative ones, and those that empty Redis.
OWNER_COMMANDS = (
    *("+@all", "-@admin", "-@dangerous", "+info", "+keys", "+sort", "+sort_ro", "+restore"),
)
# That app may subscribe to every channel, and publish to all but __sentinel__:hello, through which
# it could choose the primary. An ACL can't exclude a channel, so the patterns spell out the rest.
OWNER_CHANNELS = ("&[^_]*", "&_[^_]*", "&__[^s]*", "(allchannels +subscribe +psubscribe)")
# An additional command, only for an app that configures Redis at startup. The app uses CONFIG GET
# to check that keyspace notifications are on. The command is denied by default, because it also
# reveals the replication password.
CONFIGURING_COMMAND = "+config|get"


def redis_rights(
    settings: RedisSettings, sets_up: bool = False, own_data: OwnData | None = None
) -> str:
    """Return the ACL rules of the app's Redis user.

    The rules cover Spring Session's default repository and its indexed repository. They also allow
    the caches, locks and channels under `redis_key_prefixes`, or else everywhere with `own_data`,
    and CONFIG GET if the app configures Redis itself at startup (`sets_up`).
    """
    if own_data and not settings.redis_key_prefixes:
        rights = _owner_rights(own_data)
    else:
        rights = _restricted_rights(settings, own_data or OwnData())
    # The agent takes the first key pattern for the sessions' namespace.
    rights = ["resetkeys", f"~{settings.session_keys}*", *rights]
    return " ".join([*rights, CONFIGURING_COMMAND] if sets_up else rights)


def _owner_rights(own_data: OwnData) -> list[str]:
    keys = (f"~{pattern}" for pattern in own_data.patterns)
    return [*keys, "resetchannels", *OWNER_CHANNELS, *OWNER_COMMANDS]


def _restricted_rights(settings: RedisSettings, own_data: OwnData) -> list[str]:
    prefixes = settings.redis_key_prefixes
    derived = [pattern for prefix in prefixes for pattern in _redisson_patterns(prefix)]
    channels = [
        f"{settings.session_keys}event:0:created:*",
        # The indexed repository listens for deleted and expired keys of database 0.
        *(f"__keyevent@0__:{event}" for event in ("del", "expired")),
        *map(_lock_channel, prefixes),
        *(f"{prefix}*" for prefix in prefixes),
        *derived,
    ]
    return [
        *(f"~{prefix}*" for prefix in prefixes),
        *(f"{CACHE_MARK}{prefix}*" for prefix in own_data.caches_under(prefixes)),
        # %RW~ means the same as ~, but the agent doesn't take it for a prefix.
        *(f"%RW~{pattern}" for pattern in derived),
        *("resetchannels", *(f"&{channel}" for channel in channels)),
        *DATA_COMMANDS,
        *(CACHE_COMMANDS if prefixes else ()),
    ]


def _redisson_patterns(prefix: str) -> tuple[str, str]:
    """Return the keys and channels that Redisson derives from a name that begins with `prefix`.

    For the lock "locks:a", they include redisson_unlock_latch:{locks:a}:ID and {locks:a}:ID.
    """
    return f"redisson_*{{{prefix}*", f"{{{prefix}*"


def _lock_channel(prefix: str) -> str:
    """Return the channel on which Spring Integration announces a released lock.

    The result must equal the pattern to which Spring Integration subscribes, because Redis accepts
    a PSUBSCRIBE only if the user's ACL contains exactly the same pattern (redis#7993).
    """
    return f"{prefix.removesuffix(SEPARATOR)}-channel:*"


def render_redis(
    group: RedisGroup, member: Member, maxmemory_mb: int, priority: int = PRIORITY
) -> str:
    """Render the settings of a host's Redis, with its memory limit.

    Sentinel promotes the replica with the lowest `priority`.
    """
    return render(
        "redis/session-cluster.conf.j2",
        **group.settings.paths.variables,
        address=member.address,
        port=group.settings.redis_port,
        maxmemory_mb=maxmemory_mb,
        priority=priority,
        replicates=group.replicates,
        replicas_to_write=group.majority - 1,
        max_lag_seconds=ceil(group.settings.redis_down_after_ms / 1000),
    )


def render_redis_seed() -> str:
    """Render the initial redis.conf, which Redis rewrites later."""
    return render("redis/redis.conf.j2")


def render_redis_unit_options(group: RedisGroup) -> str:
    """Render the systemd drop-in that starts Redis with the kit's settings.

    The drop-in retries the start if the network comes up late. With several Redis hosts, it also
    fails over to a replica before the primary stops.
    """
    return render(
        "redis/systemd/system/server.service.d/session-cluster.conf.j2",
        **group.settings.paths.variables,
        replicates=group.replicates,
        restart_seconds=ceil(2 * group.settings.redis_down_after_ms / 1000),
    )


def render_redis_tls(group: RedisGroup) -> str:
    variables = group.settings.paths.variables
    return render("redis/tls.conf.j2", **variables, port=group.settings.redis_tls_port)


def render_renewal(group: RedisGroup, member: Member) -> dict[str, str]:
    """Return the files that create and renew Redis's certificate, by path.

    The result is empty without TLS, or if the operator supplies the certificate.
    """
    if not group.settings.renews_redis_tls:
        return {}
    paths = group.settings.paths
    service = render(
        "redis/systemd/system/certificate.service.j2",
        **paths.variables,
        address=member.address,
        port=group.settings.redis_tls_port,
    )
    return {
        paths.redis_renewal_script: render("redis/renew-certificate.sh", **paths.variables),
        paths.redis_renewal_service: service,
        paths.redis_renewal_timer: render("redis/systemd/system/certificate.timer.j2"),
    }


@cache
def service_files(paths: RedisPaths) -> dict[str, str]:
    """Return the kit's programs on a Redis host, and their unit. They are the same for all apps."""
    entries = ["services.redis_service", "services.hand_over"]
    templates = {
        paths.redis_room_command: "redis/keep-room.lua",
        paths.redis_repair_script: "redis/repair.sh",
        paths.redis_service_unit_file: "redis/systemd/system/agent.service.j2",
    }
    return {
        paths.redis_program: program(entries, variables_of(paths.redis_layout)),
        **{
            path: render(name, **paths.variables, python=PYTHON) for path, name in templates.items()
        },
    }
