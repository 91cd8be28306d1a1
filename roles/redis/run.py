"""Provides what the Redis steps share during a run (one execution of a command).

The steps share the choice of the primary, the order in which the Redis hosts are configured, and
the app's password.
"""

from collections.abc import Callable, Collection

from gevent import Greenlet, spawn
from pyinfra.api.state import StateStage

from roles.engine.declared_script import Script
from roles.engine.known_secrets import remember
from roles.engine.member import Member
from roles.engine.steps.run import RoleRun
from roles.redis.facts import RedisFacts
from roles.redis.group import RedisGroup
from roles.redis.own_data import OwnData, combined, own_data_of
from roles.redis.preflight import other_apps
from roles.redis.primary import (
    departed_primary,
    find_primary,
    redis_order,
    redis_state,
    replication_error,
)
from roles.redis.settings import RedisSettings, supplied_password

REDIS_PASSWORD_SCRIPT = Script("roles/redis/scripts/redis_password.sh")


def primary_of(
    group: RedisGroup, facts: Callable[[Member], RedisFacts], used_addresses: Collection[str]
) -> Member:
    states = [redis_state(member, facts(member)) for member in group.members]
    name = find_primary(states, used_addresses, group.majority)
    return next(member for member in group.members if member.name == name)


class RedisRun:
    """The Redis role's view of a run. Three callbacks provide information about the app servers.

    `used_addresses()` returns the Redis addresses to which app servers connect without Sentinel.

    `is_set_up_by_app(after_rollout)` returns whether the app may send CONFIG commands to Redis at
    startup. Spring Session sends them to enable keyspace notifications. If `after_rollout` is true,
    the callback ignores the old JVMs that the rollout replaces.

    `needed_data()` returns what the app's releases keep in Redis besides sessions.
    """

    def __init__(
        self,
        run: RoleRun[RedisSettings, RedisFacts],
        group: RedisGroup,
        used_addresses: Callable[[], Collection[str]],
        is_set_up_by_app: Callable[[bool], bool],
        needed_data: Callable[[], OwnData | None] = lambda: None,
    ) -> None:
        self.run, self.group = run, group
        self.used_addresses, self.is_set_up_by_app = used_addresses, is_set_up_by_app
        self.needed_data = needed_data
        self.facts, self.paths = run.facts, group.settings.paths
        self._passwords: dict[StateStage, Greenlet[..., list[str]]] = {}

    def primary(self) -> Member:
        """Return the Redis primary. If there is none yet, return the host chosen for that role.

        The result is based on facts from the start of the current pyinfra stage (planning or
        execution). A failover may have happened since, so the scripts on the hosts check Redis's
        role again. Raises RefusedError if the hosts disagree about the primary.
        """
        return primary_of(self.group, self.facts, self.used_addresses())

    def order(self) -> list[str]:
        """Return the names of the Redis hosts in the order in which they are configured."""
        states = [redis_state(member, self.facts(member)) for member in self.group.members]
        return redis_order(states, self.primary().name)

    def replication_error(self, member: Member) -> str | None:
        """Return why a host can't replicate from the primary; None if it can, or needn't."""
        if not self.group.replicates or not self.group.deploys(member):
            return None
        primary, addresses = self.primary(), [each.address for each in self.group.every]
        departed = departed_primary(list(map(self.facts, self.group.members)), addresses)
        return departed or replication_error(self.facts(member), primary.name, self.facts(primary))

    def other_apps(self) -> list[str]:
        """Return the names of the other apps that use the kit's Redis."""
        found = (other_apps(self.group, self.facts(member)) for member in self.group.members)
        return sorted({user.name for users in found for user in users})

    def installed_data(self) -> OwnData | None:
        """Return the app's own data according to the rights that its Redis user has now."""
        users = (user for member in self.group.members for user in self.facts(member).redis_users)
        return combined(
            own_data_of(each) for each in users if each.name == self.run.settings.app_name
        )

    def granted_data(self) -> OwnData | None:
        """Return the data that the app may store. In a shared Redis, it must list its prefixes."""
        if not self.run.settings.redis_key_prefixes and self.other_apps():
            return None
        return self.needed_data()

    def forget_password(self) -> None:
        """Discard the cached password, so that it is read again after a rotation."""
        self._passwords.pop(self.run.stage, None)

    def password(self, to_come: bool = False) -> str | None:
        """Return the app's Redis password; None if there is none yet.

        If the kit manages Redis, the password is read from the primary. During a password rotation,
        `to_come` selects the next password instead of the current password.

        For an external Redis, the password comes from a local environment variable. The setting
        `redis_password_from` holds the variable's name. Returns "" if the setting is empty. Raises
        RefusedError if the variable is missing.
        """
        settings = self.run.settings
        if settings.redis_address:
            return supplied_password(settings.redis_password_from, settings.local_secrets)
        if not self.group.members:
            return None
        stage = self.run.stage
        if self._is_unread(stage):
            primary = self.primary()
            # Check again, so that the password is read only once. pyinfra runs one greenlet per
            # host, and another greenlet may have started the read while primary() waited for facts.
            if self._is_unread(stage):
                self._passwords[stage] = spawn(self._read_redis_passwords, primary)
        found = self._passwords[stage].get()
        return found[-1 if to_come else 0] if found else None

    def _is_unread(self, stage: StateStage) -> bool:
        reading = self._passwords.get(stage)
        return reading is None or (reading.ready() and not reading.value)

    def _read_redis_passwords(self, primary: Member) -> list[str]:
        result = self.run.ask(primary, REDIS_PASSWORD_SCRIPT)
        # After a failure the lines are an error message.
        passwords = result.lines if result.succeeded else []
        remember(passwords)
        return passwords
