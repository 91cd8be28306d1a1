"""Compares this host's Redis with the desired one, and decides whether a change needs a restart."""

import re
from collections.abc import Mapping
from typing import NamedTuple

from roles.agent.redis.client import Redis
from roles.agent.redis.hand_over import REQUIRED_REPLICAS
from roles.agent.redis.host import RedisHost
from roles.agent.redis.layout import RedisApp
from roles.agent.redis.users import ADMIN, ADMIN_RIGHTS, User, acl_text
from roles.agent.slots.fingerprint import sum_of

# The directives whose change needs a restart. CONFIG SET would accept only `port`.
FIXED = (
    "aclfile",
    "appenddirname",
    "appendfilename",
    "daemonize",
    "dir",
    "logfile",
    "pidfile",
    "port",
    "supervised",
)
ANSWER_SECONDS = 20


class DesiredRedis(NamedTuple):
    """The configuration of a host's Redis. roles/redis/files.py renders the texts."""

    configuration: str
    seed: str
    unit_options: str
    rights: str
    address: str
    port: int
    # With several Redis hosts: the primary's address, the port at which the replicas reach it, and
    # the rights of the user with which they log in.
    replicates: bool
    primary: str
    app_port: int
    peer_rights: str


class SharedSecrets(NamedTuple):
    """The primary's passwords and ACL file, for a replica. The primary itself gets none."""

    app_password: str = ""
    sentinel_password: str = ""
    others_users: str = ""


def directives_in(text: str) -> dict[str, str]:
    """Return a configuration's directives, with their values as CONFIG GET shows them."""

    def as_shown(value: str) -> str:
        if re.fullmatch(r"\d+mb", value):
            return str(int(value.removesuffix("mb")) * 2**20)
        return value.strip('"')

    found = re.findall("^([a-z][a-z-]*) (.*)", text, re.MULTILINE)
    return {name: as_shown(value) for name, value in found}


def reasons_to_restart(running: Mapping[str, str], desired: Mapping[str, str]) -> list[str]:
    return [
        f"{name} from {running.get(name) or 'nothing'} to {desired.get(name) or 'nothing'}"
        for name in FIXED
        if running.get(name, "") != desired.get(name, "")
    ]


def changes_at_runtime(
    running: Mapping[str, str], desired: Mapping[str, str], replication: Mapping[str, str]
) -> dict[str, str]:
    """Return the directives to set. `replication` is that section of INFO."""
    changes = {name: value for name, value in desired.items() if running.get(name) != value}
    # A primary that requires more replicas than it has would reject all writes.
    connected = int(replication.get("connected_slaves", 0))
    if replication.get("role") == "master" and connected < int(desired[REQUIRED_REPLICAS]):
        changes.pop(REQUIRED_REPLICAS, None)
    return changes


class RedisSetup:
    """A host's Redis, and what a deploy wants it to be."""

    def __init__(self, host: RedisHost, app: RedisApp, desired: DesiredRedis) -> None:
        self.host, self.app, self.desired, layout = host, app, desired, host.layout
        self.users = [
            User(ADMIN, layout.redis_admin_password_file, ADMIN_RIGHTS),
            User(app.app_name, app.redis_password_file, desired.rights),
        ]
        if desired.replicates:
            self.users.append(
                User(layout.sentinel_user, layout.sentinel_password_file, desired.peer_rights)
            )

    def redis(self) -> Redis:
        return self.host.redis(self.desired.port, ANSWER_SECONDS)

    def directives(self) -> dict[str, str]:
        own, of_tls = map(directives_in, (self.desired.configuration, self.host.tls_settings()))
        return {name: of_tls.get(name, value) for name, value in own.items()}

    def acl_text(self, primarys_acl: str = "") -> str:
        """Return the ACL file, with the users of all apps that share this Redis."""
        files, layout = self.host.files, self.host.layout
        others = primarys_acl or files.text(layout.redis_users)
        return acl_text(files, self.users, others, replaced=[layout.sentinel_user])

    def is_seeded(self) -> bool:
        """Redis appends to the seed when it rewrites its configuration."""
        return self.host.files.text(self.host.layout.redis_conf).startswith(
            self.desired.seed.strip()
        )

    def lets_app_in(self) -> bool:
        endpoint = self.host.endpoint(self.desired.port, self.desired.address)
        return bool(self.host.as_app(self.app, endpoint).attempt("PING") == "PONG")

    def has_peers_password(self) -> bool:
        password = self.host.files.line(self.host.layout.sentinel_password_file)
        return self.redis().config("masterauth").get("masterauth") == password

    def is_current(self) -> bool:
        host, files, layout = self.host, self.host.files, self.host.layout
        return (
            files.text(layout.redis_unit_options) == self.desired.unit_options
            and self.is_seeded()
            and all(files.line(each.password_file) for each in self.users)
            and host.installed_sum()
            == host.loaded_sum()
            == sum_of(self.desired.configuration, self.acl_text())
            and self.lets_app_in()
            and self._replicates_as_desired()
        )

    def _replicates_as_desired(self) -> bool:
        info = self.redis().info("replication")
        if not self.desired.replicates:
            return info.get("role") == "master"
        if info.get("role") != "master":
            return self.has_peers_password() and info.get("master_link_status") == "up"
        required = self.redis().config(REQUIRED_REPLICAS).get(REQUIRED_REPLICAS)
        return self.has_peers_password() and required == self.directives()[REQUIRED_REPLICAS]

    def running_redis(self) -> Redis:
        """Return Redis at its new port, or else at the port in its still unchanged files."""
        return (
            self.redis() if self.redis().config("port") else self.host.redis(seconds=ANSWER_SECONDS)
        )

    def reasons_to_restart(self, redis: Redis) -> list[str]:
        if not (running := redis.config(*FIXED)):
            return [
                f"can't log in with the password in {self.host.layout.redis_admin_password_file}"
            ]
        return reasons_to_restart(running, self.directives())
