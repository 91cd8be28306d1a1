"""Facts about Redis on a host."""

from base64 import b64decode
from dataclasses import dataclass
from typing import Literal, cast

from roles.agent.facts import Found
from roles.engine.facts import all_of, facts, flag, number, text
from roles.system.facts import SystemFacts


@dataclass(frozen=True)
class RedisUser:
    """A user of Redis, and the prefixes of the keys that it may use."""

    name: str
    prefixes: tuple[str, ...]


@dataclass(frozen=True)
class FoundRedis:
    """A Redis that the kit has not set up; `closed` if it requires a password."""

    state: Literal["runs", "closed", "stopped"]
    keys: int
    clients: tuple[str, ...]
    # Since its start. Its keys may have expired, and its clients may connect only briefly.
    has_traffic: bool = False
    # The host runs a JVM that isn't the kit's. Spring connects only for its first session.
    has_jvm: bool = False

    @property
    def is_unused(self) -> bool:
        """Return whether nothing suggests that it is needed, as after its installation."""
        signs = (self.keys, self.clients, self.has_traffic, self.has_jvm)
        return self.state == "runs" and not any(signs)


@dataclass(frozen=True)
class FoundRedisTls:
    """TLS on a Redis host: the checksum of its files, and what the app needs.

    `protocols` is "tls", or "both" during a rollout; "" if the app uses no TLS, and anything else
    after an interrupted change. `chain` is the certificate, followed by the CA's.
    `renews` is whether the host creates and renews it.
    """

    files: str
    protocols: str
    renews: bool
    port: int | None
    chain: bytes


@dataclass(frozen=True)
class FoundReplication:
    """The replication of a Redis. Only a replica has a primary's address, and a link to it."""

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


def _first(found: Found, name: str) -> str:
    return next(iter(found.get(name, ())), "")


@dataclass(frozen=True)
class RedisFacts(SystemFacts):
    """The Redis of a host; None if there is none yet."""

    # The kernel's vm.overcommit_memory, if the kit has set it.
    overcommits: int | None = number()
    redis_version: str | None = text()
    # The checksum of the files that Redis last loaded, and of those that are there now.
    redis: str | None = text()
    redis_files: str | None = text()
    redis_answers: bool = flag()
    redis_listens: int | None = number()
    redis_memory_mb: int | None = number()
    redis_users: tuple[RedisUser, ...] = all_of("redis_user", _user)
    # The checksum of the service that deletes cache entries, or "stopped".
    redis_room: str | None = text()
    # The checksum of what several Redis hosts share.
    redis_secrets: str | None = text()
    # A change of the passwords has started and not finished.
    rotates_passwords: bool = flag()
    redis_replication: FoundReplication | None = facts(_replication)
    redis_tls: FoundRedisTls | None = facts(_tls)
    found_redis: FoundRedis | None = facts(_found_redis)
    # The configuration files of Redis and Sentinel that are neither the kit's nor the package's.
    found_folder: str | None = text()
    found_settings: tuple[str, ...] = all_of()
    sessions_in_redis: int | None = number()
    # What it can still take before it is full.
    redis_room_kb: int | None = number()
    # The primary's address according to the host's Sentinel; "-" if it names none.
    sentinel_primary: str | None = text()
    sentinel_listens: int | None = number()
    # On an app server, the checksum of the service that follows a failover.
    follower: str | None = text()
