"""Redis's settings."""

import os
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from ipaddress import IPv6Address
from itertools import product
from typing import Annotated, Self

from pydantic import AfterValidator, PrivateAttr, StringConstraints

from roles.engine.durations import duration_in
from roles.engine.errors import RefusedError
from roles.engine.local_paths import LocalFile
from roles.engine.setting_types import KeyPrefix, UnprivilegedPort, setting
from roles.engine.shares import Percent
from roles.redis.own_data import OwnData
from roles.redis.paths import RedisPaths
from roles.site import SiteSettings

# Separates the parts of a key, by convention.
SEPARATOR = ":"
# Matches a valid password for an external Redis. Only characters that need no escaping are allowed,
# because the password passes through systemd's EnvironmentFile, Spring and Redis's client.
PLAIN = re.compile(r"[!#-\[\]-_a-~]+")
ACCEPTED_ADDRESS = (
    "only the host name or IP address of an external Redis, without a scheme, login, port or "
    "brackets; its port belongs in redis_port"
)


def overlap(these: Iterable[str], those: Iterable[str]) -> tuple[str, str] | None:
    """Return two prefixes, one from each list, that can match the same key; otherwise None."""
    for this, other in product(these, those):
        if this.startswith(other) or other.startswith(this):
            return this, other
    return None


def supplied_password(variable: str, environment: Mapping[str, str]) -> str:
    """Read an external Redis's password from this machine's environment; "" if it needs none.

    Raises RefusedError if the variable is missing or invalid, and never shows its value.
    """
    if not variable:
        return ""
    password = environment.get(variable, "")
    if not password:
        raise RefusedError(
            f"redis_password_from is {variable!r}, but the environment variable {variable} is "
            "missing or empty on this machine: set it to the password of redis_address."
        )
    if not PLAIN.fullmatch(password):
        raise RefusedError(
            f"redis_password_from is {variable!r}, but the password there has a space, a quote, a "
            "backslash or a character outside ASCII: give Redis another one."
        )
    return password


def _reject_port(address: str) -> str:
    if ":" in address:
        try:
            IPv6Address(address)
        except ValueError:
            raise ValueError(ACCEPTED_ADDRESS) from None
    return address


Address = Annotated[
    str, StringConstraints(pattern=r"^[A-Za-z0-9.:_-]*$"), AfterValidator(_reject_port)
]
Milliseconds = Annotated[int, duration_in("ms", "100ms", "60s")]


class RedisSettings(SiteSettings):
    """The settings of Redis and Sentinel, and the prefixes of the app's keys."""

    redis_key_prefixes: list[KeyPrefix] = setting(
        example=["products::"],
        accepts='prefixes such as ["cache:", "locks:"] of letters, digits and : . _ - /',
    )
    redis_port: UnprivilegedPort = setting(example=6390)
    redis_address: Address = setting(example="10.0.0.20", accepts=ACCEPTED_ADDRESS)
    redis_user: Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9._@-]*$")] = setting(
        example="shop", accepts="the name of a Redis user"
    )
    redis_password_from: Annotated[
        str, StringConstraints(pattern=r"^([A-Za-z_][A-Za-z0-9_]*)?$")
    ] = setting(example="REDIS_PASSWORD", accepts="the name of an environment variable")
    redis_tls: bool = setting(example=True)
    redis_tls_port: UnprivilegedPort = setting(example=6391)
    redis_tls_certificate: LocalFile = setting(example="private/redis.pem")
    redis_tls_key: LocalFile = setting(example="private/redis.key")
    redis_memory_percent: Percent | None = setting(example=30, default=None)
    adopt_redis: bool = setting(example=True, default=False)
    redis_timeout_ms: Milliseconds | None = setting(example="4s")
    redis_connect_timeout_ms: Milliseconds | None = setting(example=2000)
    sentinel_port: UnprivilegedPort = setting(example=26390)
    redis_down_after_ms: Annotated[int, duration_in("ms", "1000ms", "60s")] = setting(example="5s")

    _read_own_data: Callable[[], OwnData | None] = PrivateAttr(default_factory=lambda: lambda: None)
    _has_redis: bool = PrivateAttr(False)

    def with_app(self, read_own_data: Callable[[], OwnData | None], has_redis: bool) -> Self:
        """Return these settings for an app whose JAR `read_own_data` reads when it is needed.

        `has_redis` is true if the inventory names a Redis.
        """
        settings = self.model_copy()
        settings._read_own_data, settings._has_redis = read_own_data, has_redis
        return settings

    @property
    def own_data(self) -> OwnData | None:
        """What the JAR keeps in Redis besides sessions."""
        return self._read_own_data()

    @property
    def has_own_data(self) -> bool:
        """Return whether the app gets Redis for its own data, even with sessions in memory."""
        return bool(self.redis_key_prefixes or (self._has_redis and self.own_data))

    @property
    def paths(self) -> RedisPaths:
        return RedisPaths(self.app_name)

    @property
    def local_secrets(self) -> Mapping[str, str]:
        """The environment that contains the variable named by `redis_password_from`."""
        return os.environ

    @property
    def uses_redis(self) -> bool:
        """Return whether the app stores anything in Redis: sessions, caches or locks."""
        return self.session_profile.in_redis or self.has_own_data

    @property
    def options_without_redis(self) -> str:
        """The command-line options that error messages suggest for deploying without Redis.

        An app with its own data in Redis gets one even if its sessions are in memory, so the
        options also clear `redis_key_prefixes`, and the inventory must name no Redis.
        """
        options = ["--data session_profile=sticky"] if self.session_profile.in_redis else []
        if self.redis_key_prefixes:
            options.append("--data 'redis_key_prefixes=[]'")
        if self._has_redis and self.own_data:
            options.append(f"{'and ' if options else ''}an empty group redis")
        return " ".join(options)

    @property
    def options_without_tls(self) -> str:
        """The command-line options that error messages suggest for turning off TLS for Redis.

        The options also clear the certificate settings, because the kit rejects these settings when
        TLS is off.
        """
        files = ("redis_tls_certificate=", "redis_tls_key=") if self.redis_tls_certificate else ()
        return " ".join(f"--data {each}" for each in ("redis_tls=false", *files))

    @property
    def own_redis_tls(self) -> bool:
        """Return whether Redis is managed by the kit (not external) and uses TLS."""
        return self.redis_tls and not self.redis_address

    @property
    def renews_redis_tls(self) -> bool:
        """Return whether the kit's own Redis creates and renews its certificate itself."""
        return self.own_redis_tls and not self.redis_tls_certificate

    @property
    def redis_app_port(self) -> int:
        return self.redis_tls_port if self.own_redis_tls else self.redis_port

    @property
    def session_keys(self) -> str:
        return f"{self.session_namespace}{SEPARATOR}"


def redis_hosts_error(settings: RedisSettings, hosts: Sequence[str]) -> str | None:
    """Return an error if the number of Redis hosts doesn't fit the settings; otherwise None."""
    if not settings.uses_redis:
        return None
    if settings.redis_address:
        if not hosts:
            return None
        return (
            f"redis_address is {settings.redis_address!r}, an external Redis, but the inventory's "
            f"group redis has {hosts[0]}: remove one of the two."
        )
    if not hosts:
        reason = f"redis_key_prefixes is {settings.redis_key_prefixes!r}"
        if settings.session_profile.in_redis:
            reason = 'session_profile is "clustered"'
        return (
            f"{reason}, but the inventory's group redis has no hosts: add one or three, set "
            f"redis_address to an external Redis, or deploy with {settings.options_without_redis}."
        )
    if len(hosts) == 2:
        return (
            f"the inventory's group redis has two hosts, {' and '.join(hosts)}, and neither can "
            "tell whether the other is down or only unreachable: the site would fail more often "
            "than with one. Use one or three."
        )
    return None


def external_redis_error(settings: RedisSettings) -> str | None:
    """Return an error if the login settings for an external Redis are inconsistent, or None."""
    user, variable = settings.redis_user, settings.redis_password_from
    for key, value in {"redis_user": user, "redis_password_from": variable}.items():
        if value and not settings.redis_address:
            return (
                f"{key} is {value!r}, but redis_address is empty: this setting is only for an "
                "external Redis. Remove it, or set redis_address."
            )
    if user and not variable:
        return (
            f"redis_user is {user!r}, but redis_password_from is empty: set it to the name of the "
            "environment variable that contains the password."
        )
    return None
