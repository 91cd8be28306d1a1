"""The facts about a host's Redis and Sentinel, as queries/redis_facts.py replies."""

from dataclasses import dataclass
from typing import Literal


@dataclass(frozen=True)
class RedisUser:
    """A user of Redis, and the prefixes of the keys that it may use."""

    name: str
    prefixes: tuple[str, ...]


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


@dataclass(frozen=True, kw_only=True)
class InstalledRedis:
    """Most fields are None until Redis is set up."""

    # The kernel's vm.overcommit_memory, if the kit has set it.
    overcommits: int | None = None
    redis_version: str | None = None
    # Two checksums of the kit's Redis settings and ACL file. The field `redis` is for the version
    # that Redis last loaded. The field `redis_files` is for the version that is on disk now.
    redis: str | None = None
    redis_files: str | None = None
    redis_answers: bool = False
    redis_listens: int | None = None
    redis_memory_mb: int | None = None
    redis_users: tuple[RedisUser, ...] = ()
    # The checksum of `redis_service_files`, or "stopped" if the installed service doesn't run.
    redis_service: str | None = None
    # One checksum over the app's password and Sentinel's password. Every Redis host must report the
    # same checksum.
    redis_secrets: str | None = None
    # Whether a password rotation has started and not finished.
    rotates_passwords: bool = False
    redis_replication: FoundReplication | None = None
    redis_online_replicas: int = 0
    redis_tls: FoundRedisTls | None = None
    found_redis: FoundRedis | None = None
    # The data directory of a Redis that the kit has not set up.
    found_folder: str | None = None
    # Configuration files of Redis and Sentinel that come from neither the kit nor the package.
    found_settings: tuple[str, ...] = ()
    sessions_in_redis: int | None = None
    # The memory that each session of a sample takes.
    redis_session_bytes: tuple[int, ...] = ()
    # An upper bound for the number of sessions, if there are too many to count them in time.
    redis_expiring_keys: int = 0
    redis_used_bytes: int | None = None
    # The running Redis's maxmemory, or 0 for no limit. After CONFIG SET, it differs from
    # `redis_memory_mb`, which is the limit in Redis's files.
    redis_limit_bytes: int = 0
    # The primary's address according to the host's Sentinel; "-" if Sentinel returns no address.
    sentinel_primary: str | None = None
    sentinel_listens: int | None = None
