"""Reads the files of this host's Redis and Sentinel, and logs in to them and to their peers."""

import re
from typing import NamedTuple

from roles.agent.machine.connections import Endpoint
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import ANSWER_SECONDS, Login, Redis
from roles.agent.redis.layout import RedisApp, RedisLayout
from roles.agent.slots.fingerprint import sum_of

LOOPBACK = "127.0.0.1"
DEFAULT_PORT = 6379


def values_in(text: str, directive: str) -> list[str]:
    """Return a directive's values in a configuration file, without the quotes that Redis adds."""
    found = re.findall(f"^{re.escape(directive)} (.*)", text, re.MULTILINE)
    return [value.replace('"', "") for value in found]


def value_in(text: str, directive: str) -> str:
    return next(iter(values_in(text, directive)), "")


class SentinelConf(NamedTuple):
    """What sentinel.conf says. `port` is 0 if the host has no Sentinel."""

    port: int
    certificate_file: str
    redis_port: int
    user: str
    password: str
    other_sentinels: tuple[str, ...]


def parse_sentinel_conf(text: str, group: str) -> SentinelConf:
    ports = [*values_in(text, "port"), *values_in(text, "tls-port")]
    monitored = value_in(text, f"sentinel monitor {group}").split()
    others = values_in(text, f"sentinel known-sentinel {group}")
    return SentinelConf(
        max(map(int, ports), default=0),
        value_in(text, "tls-cert-file"),
        int(monitored[1]) if monitored else 0,
        value_in(text, f"sentinel auth-user {group}"),
        value_in(text, f"sentinel auth-pass {group}"),
        tuple(each.split()[0] for each in others),
    )


class RedisHost:
    """Each method reads the files again, because a step may have changed them."""

    def __init__(self, machine: Machine, layout: RedisLayout) -> None:
        self.machine, self.files, self.layout = machine, machine.files, layout

    def installed_port(self) -> int:
        """Return the plain port in Redis's files, or 0. The settings may name another by now."""
        # The first version of the kit has stored its settings in redis.conf.
        paths = (self.layout.redis_settings, self.layout.redis_conf)
        return int(value_in("\n".join(map(self.files.text, paths)), "port") or 0)

    def tls_settings(self) -> str:
        """Return the directives for TLS, which override all others."""
        return self.files.text(self.layout.redis_only_tls) + self.files.text(
            self.layout.redis_tls_settings
        )

    def installed_sum(self) -> str:
        return sum_of(*map(self.files.text, (self.layout.redis_settings, self.layout.redis_users)))

    def loaded_sum(self) -> str:
        return self.files.line(self.layout.redis_loaded).partition(" ")[0]

    def note_as_loaded(self) -> None:
        self.files.write(self.layout.redis_loaded, f"{self.installed_sum()}  -\n", 0o644)

    def write_for_redis(self, path: str, text: str) -> None:
        account = self.layout.redis_account
        self.files.write(path, text, 0o640, group=account, owner=account)

    def log_end(self, path: str, count: int = 12) -> list[str]:
        size = status.size if (status := self.files.status(path)) else 0
        end = self.files.read(path, max(size - 400 * count, 0)) or b""
        return end.decode(errors="replace").splitlines()[-count:]

    def endpoint(self, port: int = 0, address: str = LOOPBACK) -> Endpoint:
        """Return Redis's TLS port if it has one, and otherwise `port` or the installed port.

        The certificate isn't verified, because the traffic never leaves the host.
        """
        if tls_port := value_in(self.tls_settings(), "tls-port"):
            return Endpoint(address, int(tls_port), uses_tls=True)
        return Endpoint(address, port or self.installed_port() or DEFAULT_PORT)

    def as_admin(self, endpoint: Endpoint, seconds: float = ANSWER_SECONDS) -> Redis:
        password = self.files.line(self.layout.redis_admin_password_file)
        return Redis(self.machine.network, Login(endpoint, "", password), seconds)

    def as_app(self, app: RedisApp, endpoint: Endpoint) -> Redis:
        password = self.files.line(app.redis_password_file)
        return Redis(self.machine.network, Login(endpoint, app.app_name, password))

    def redis(self, port: int = 0, seconds: float = ANSWER_SECONDS) -> Redis:
        return self.as_admin(self.endpoint(port), seconds)

    def sentinel_conf(self) -> SentinelConf:
        text = self.files.text(self.layout.sentinel_conf)
        return parse_sentinel_conf(text, self.layout.redis_group)

    def sentinel(self, seconds: float = ANSWER_SECONDS) -> Redis:
        conf = self.sentinel_conf()
        return self.as_admin(Endpoint(LOOPBACK, conf.port, bool(conf.certificate_file)), seconds)


class Peers:
    """Logs in to any Redis or Sentinel of the group, as this host's Sentinel does."""

    def __init__(self, host: RedisHost, seconds: float) -> None:
        self._network, self._seconds = host.machine.network, seconds
        self.conf, self.group = host.sentinel_conf(), host.layout.redis_group
        # The host's certificate is followed by the CA that all Redis hosts share.
        file = self.conf.certificate_file
        self._trusted = host.files.text(file) if file else ""

    def redis(self, address: str = LOOPBACK) -> Redis:
        return self._at(address, self.conf.redis_port)

    def sentinel(self, address: str = LOOPBACK) -> Redis:
        return self._at(address, self.conf.port)

    def _at(self, address: str, port: int) -> Redis:
        endpoint = Endpoint(address, port, bool(self.conf.certificate_file), self._trusted)
        login = Login(endpoint, self.conf.user, self.conf.password)
        return Redis(self._network, login, self._seconds)
