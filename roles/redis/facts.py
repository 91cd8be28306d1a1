"""Facts about Redis on a host."""

from base64 import b64decode
from dataclasses import dataclass
from typing import Literal, cast

from roles.agent.facts import Found
from roles.engine.facts import all_of, facts, flag, number, text
from roles.redis.own_data import EVERY_KEY, OwnData
from roles.system.facts import SystemFacts


@dataclass(frozen=True)
class RedisUser:
    """A user of Redis, and the prefixes of the keys that it may use."""

    name: str
    prefixes: tuple[str, ...]

    @property
    def own_data(self) -> OwnData | None:
        """What an app's user may store besides sessions, if it has every key."""
        if EVERY_KEY not in self.prefixes:
            return None
        return OwnData(frozenset(self.prefixes[1:]) - {EVERY_KEY})


@dataclass(frozen=True)
class FoundRedis:
    """A Redis that the kit has not set up. `state` is "closed" if the kit can't log in to it."""

    state: Literal["runs", "closed", "stopped"]
    keys: int
    clients: tuple[str, ...]
    # Whether any key was read or has expired since Redis started. This reveals a Redis that is in
    # use, but has no keys and no connected clients at the moment.
    has_traffic: bool = False
    # Whether the host runs a JVM that the kit didn't start. That JVM may need Redis without being
    # connected yet, because Spring connects only when it handles its first session.
    has_jvm: bool = False

    @property
    def is_unused(self) -> bool:
        """Return whether this Redis runs but shows no sign of use, like a freshly installed one."""
        signs = (self.keys, self.clients, self.has_traffic, self.has_jvm)
        return self.state == "runs" and not any(signs)


@dataclass(frozen=True)
class FoundRedisTls:
    """The current TLS configuration of a Redis host."""

    # A combined checksum of Redis's TLS configuration file, the certificate renewal script, and
    # that script's systemd service and timer.
    files: str
    # The connections that Redis must accept from this app:
    # - "tls": TLS connections.
    # - "" (empty): plain TCP connections.
    # - "both": both kinds, while the app servers switch to or from TLS.
    # Any other value means that a change of the TLS configuration was interrupted.
    protocols: str
    # Whether the host itself issues and renews Redis's certificate.
    renews: bool
    port: int | None
    # Redis's certificate, followed by the CA certificate.
    chain: bytes


@dataclass(frozen=True)
class FoundReplication:
    """The replication state of a Redis. `primary_address` and `link_is_up` apply to replicas."""

    is_primary: bool
    primary_address: str | None
    link_is_up: bool


def _user(value: str) -> RedisUser:
    name, *patterns = value.split()
    prefixes = (pattern.removeprefix("~").removesuffix("*") for pattern in patterns)
    return RedisUser(name, tuple(prefixes))


def _found_redis(found: Found) -> FoundRedis | None:
    if not (state := _first(found, "found_redis")):
        return None
    return FoundRedis(
        cast(Literal["runs", "closed", "stopped"], state),
        int(_first(found, "found_keys") or 0),
        tuple(found.get("found_client", ())),
        "found_traffic" in found,
        "found_jvm" in found,
    )


def _tls(found: Found) -> FoundRedisTls | None:
    if not (tls := _first(found, "redis_tls")):
        return None
    files, _, protocols = tls.partition(" ")
    port, chain = _first(found, "redis_tls_listens"), _first(found, "redis_certificate")
    return FoundRedisTls(
        files,
        protocols,
        _first(found, "redis_tls_renews") == "yes",
        int(port) if port.isdecimal() else None,
        b64decode(chain),
    )


def _replication(found: Found) -> FoundReplication | None:
    if not (reported := _first(found, "redis_replication")):
        return None
    role, follows, link = [*reported.split(), "", ""][:3]
    return FoundReplication(role == "master", follows or None, link == "up")


def _session_bytes(found: Found) -> tuple[int, ...]:
    return tuple(map(int, _first(found, "redis_session_bytes").split()))


def _first(found: Found, name: str) -> str:
    return next(iter(found.get(name, ())), "")


@dataclass(frozen=True, kw_only=True)
class RedisFacts(SystemFacts):
    """Facts about a host's Redis and Sentinel. Most fields are None until Redis is set up."""

    # The kernel's vm.overcommit_memory, if the kit has set it.
    overcommits: int | None = number()
    redis_version: str | None = text()
    # Two checksums of the kit's Redis settings and ACL file. The field `redis` is for the version
    # that Redis last loaded. The field `redis_files` is for the version that is on disk now.
    redis: str | None = text()
    redis_files: str | None = text()
    redis_answers: bool = flag()
    redis_listens: int | None = number()
    redis_memory_mb: int | None = number()
    redis_users: tuple[RedisUser, ...] = all_of("redis_user", _user)
    # The checksum of `redis_service_files`, or "stopped" if the installed service doesn't run.
    redis_service: str | None = text()
    # One checksum over the app's password and Sentinel's password. Every Redis host must report the
    # same checksum.
    redis_secrets: str | None = text()
    # Whether a password rotation has started and not finished.
    rotates_passwords: bool = flag()
    redis_replication: FoundReplication | None = facts(_replication)
    redis_tls: FoundRedisTls | None = facts(_tls)
    found_redis: FoundRedis | None = facts(_found_redis)
    # The data directory of a Redis that the kit has not set up.
    found_folder: str | None = text()
    # Configuration files of Redis and Sentinel that come from neither the kit nor the package.
    found_settings: tuple[str, ...] = all_of()
    # The IP addresses of the setting redis_address, as an app server resolves it. They are read
    # only if the app connects without TLS.
    external_redis_addresses: tuple[str, ...] = all_of("external_redis_address")
    sessions_in_redis: int | None = number()
    # The memory that each session of a sample takes.
    redis_session_bytes: tuple[int, ...] = facts(_session_bytes)
    # An upper bound for the number of sessions, if there are too many to count them in time.
    redis_expiring_keys: int = number(0)
    redis_used_bytes: int | None = number()
    # The running Redis's maxmemory, or 0 for no limit. After CONFIG SET, it differs from
    # `redis_memory_mb`, which is the limit in Redis's files.
    redis_limit_bytes: int = number(0)
    # The primary's address according to the host's Sentinel; "-" if Sentinel returns no address.
    sentinel_primary: str | None = text()
    sentinel_listens: int | None = number()
    # The checksum of the files of the "follower" service, which runs on app servers. After a
    # failover, that service closes the app's connections to the former primary.
    follower: str | None = text()
