"""Renders the files of Sentinel and of the follower.

The follower is a service on each app server that closes the app's connections to a former primary.
"""

from roles.agent.redis.sentinel import DesiredSentinel
from roles.engine.agent import PYTHON, program
from roles.engine.installed_files import checksum, encoded
from roles.engine.member import Member
from roles.engine.templates import render
from roles.redis.files import CLIENT_COMMANDS
from roles.redis.group import RedisGroup
from roles.redis.paths import RedisPaths

# Replicas and Sentinels log in to Redis as one shared user, which has these ACL rules. The rules
# allow the commands that Redis's documentation lists for replicas and Sentinels. They also allow
# the commands of a planned failover, which pauses clients.
REDIS_RIGHTS = (
    "resetkeys resetchannels &__sentinel__:hello nocommands +psync +replconf +ping +info +role "
    "+multi +exec +slaveof +config|rewrite +client|setname +client|kill +client|pause "
    "+client|unpause +config|get +config|set +script|kill +publish +subscribe"
)
# The same user's ACL rules in Sentinel. They allow the commands that a Sentinel receives from other
# Sentinels and from the agent. Sentinels announce a failover to each other with PUBLISH.
# A Sentinel that knows no replica, as after a reset, has no other way to learn of it.
SENTINEL_RIGHTS = (
    "resetkeys resetchannels &__sentinel__:hello nocommands +auth +hello +ping +client|setname "
    "+publish +sentinel|is-master-down-by-addr +sentinel|get-master-addr-by-name +sentinel|master "
    "+sentinel|replicas +sentinel|failover +sentinel|ckquorum +acl|users +acl|setuser +client|kill"
)
# The ACL rules in Sentinel for an app's user, which only needs to look up the primary.
APP_RIGHTS = (
    f"resetkeys allchannels nocommands +auth +hello +ping {' '.join(CLIENT_COMMANDS)} "
    "-@dangerous +role +info +subscribe +psubscribe "
    "+unsubscribe +punsubscribe +sentinel|get-master-addr-by-name +sentinel|master "
    "+sentinel|masters +sentinel|replicas +sentinel|slaves +sentinel|sentinels"
)
# Sentinel's failover-timeout, as a multiple of the setting redis_down_after_ms.
FAILOVER_FACTOR = 2


def failover_timeout_ms(group: RedisGroup) -> int:
    return FAILOVER_FACTOR * group.settings.redis_down_after_ms


def render_sentinel(group: RedisGroup, member: Member, primary: str) -> str:
    """Render the initial sentinel.conf, which Sentinel rewrites; `primary` is an address."""
    settings = group.settings
    return render(
        "redis/sentinel.conf.j2",
        **settings.paths.variables,
        address=member.address,
        port=settings.sentinel_port,
        primary=primary,
        redis_port=settings.redis_app_port,
        tls=settings.own_redis_tls,
        quorum=group.majority,
        down_after_ms=settings.redis_down_after_ms,
        failover_timeout_ms=failover_timeout_ms(group),
    )


def sentinel_scripts(paths: RedisPaths) -> dict[str, str]:
    """Render the scripts through which Sentinel and systemd call the agent, by path."""
    templates = {
        paths.sentinel_script_file: "redis/demoted.sh",
        paths.alone_script_file: "redis/alone.sh",
        paths.handover_script_file: "redis/hand-over.sh",
    }
    return {
        path: render(name, **paths.variables, python=PYTHON) for path, name in templates.items()
    }


def sentinel_units(paths: RedisPaths) -> dict[str, str]:
    template = "redis/systemd/system/sentinel.service.d/session-cluster.conf.j2"
    return {paths.sentinel_unit_options_file: render(template, **paths.variables)}


def desired_sentinel(group: RedisGroup, member: Member, primary: str) -> DesiredSentinel:
    """Return the configuration of a host's Sentinel; `primary` is an address."""
    if not group.replicates:
        return DesiredSentinel()
    return DesiredSentinel(
        sentinel_seed=render_sentinel(group, member, primary),
        sentinel_rights=SENTINEL_RIGHTS,
        sentinel_app_rights=APP_RIGHTS,
        peers=" ".join(each.address for each in group.every),
        sentinel_scripts=encoded(sentinel_scripts(group.settings.paths)),
        sentinel_units=encoded(sentinel_units(group.settings.paths)),
    )


def render_follower(group: RedisGroup) -> tuple[str, str]:
    """Render the program that closes connections to a demoted primary, and its unit."""
    unit = render(
        "app/systemd/system/follow-redis.service.j2",
        **group.settings.paths.variables,
        python=PYTHON,
        redis_port=group.settings.redis_app_port,
    )
    return program(["services.follow_redis"], {}), unit


def follower_sum(group: RedisGroup) -> str | None:
    """Return the expected checksum of the follower's files; None if there are no replicas."""
    return checksum(*render_follower(group)) if group.replicates else None
