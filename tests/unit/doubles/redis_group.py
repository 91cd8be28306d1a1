"""Redis hosts with their settings, facts and run, without a cluster."""

from functools import partial

from roles.app.environment import Peers
from roles.app.settings import AppSettings
from roles.engine.member import Member
from roles.redis.app_environment import redis_connection, redis_defaults
from roles.redis.facts import RedisFacts
from roles.redis.group import RedisGroup
from roles.redis.preflight import redis_errors
from roles.redis.run import RedisRun
from roles.redis.settings import RedisSettings
from tests.unit.doubles.role import OneRole, role_facts, role_settings

APP1, APP2 = Member("app1", "192.0.2.11"), Member("app2", "192.0.2.12")
MEMBERS = tuple(Member(f"redis{number}", f"192.0.2.2{number}") for number in range(1, 6))
REDIS1 = MEMBERS[0]
HOSTS = [member.address for member in MEMBERS[:3]]
redis_facts = partial(role_facts, RedisFacts)


def redis_group(hosts: int = 1, without: str = "", **changes) -> RedisGroup:
    """Return the hosts redis1, redis2, … with the clients app1 and app2."""
    settings = role_settings(RedisSettings, **changes)
    return RedisGroup(settings, MEMBERS[:hosts], (APP1, APP2), frozenset(without.split()))


def redis_run(group: RedisGroup, *found: RedisFacts, work: str = "deploy") -> RedisRun:
    """Return a run with the facts of each Redis host; no app server is running."""
    run = OneRole(group.settings, dict(zip(group.members, found, strict=True)), work)
    return RedisRun(run, group, tuple, lambda is_last: False)


def app_of(group: RedisGroup, password: str) -> tuple[AppSettings, Member, Peers]:
    """Return the arguments for the environment of an app server that uses this Redis."""
    peers = Peers(["192.0.2.1"], False, redis_connection(group, password), redis_defaults(group))
    return role_settings(AppSettings), APP1, peers


def redis_error(*arguments) -> str | None:
    """Return the obstacles to a host's Redis, one per line; None if there are none."""
    return "\n".join(redis_errors(*arguments)) or None
