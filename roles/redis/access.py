"""Describes how the agent and redis-cli log in to a site's Redis.

They run on a Redis host, or on an app server if Redis is external (`redis_address`).
"""

import shlex
from dataclasses import dataclass

from roles.agent.redis.targets import RedisTarget
from roles.agent.slots.session_store import SessionStore
from roles.engine.member import Member, url_address
from roles.redis.group import RedisGroup

# The system's CA certificates. Debian's Java trusts the same CAs, so the agent and the app accept
# the same server certificates.
SYSTEM_CAS = "/etc/ssl/certs/ca-certificates.crt"


@dataclass(frozen=True)
class RedisAccess:
    """How to log in to Redis with redis-cli from the host `member`.

    `client` is redis-cli with its options. `password` is a shell command that prints the password.

    `leading` is a shell command that gets the current primary's address from a Sentinel and prints
    it. That command expects the password in REDISCLI_AUTH. `leading` is "" if `client` already
    connects to the right host.
    """

    member: Member
    client: tuple[str, ...]
    password: str
    leading: str = ""

    def command(self, *arguments: str) -> str:
        """Return a shell command to run as root, which keeps the password out of process lists."""
        client, call = shlex.join(self.client), shlex.join(arguments)
        if not self.leading:
            return f'REDISCLI_AUTH="$({self.password})" {client} {call}'
        return f'export REDISCLI_AUTH="$({self.password})"; {client} -h "$({self.leading})" {call}'


def redis_access(group: RedisGroup) -> RedisAccess:
    """Return access to the Redis primary as the app's user.

    The password of an external Redis is read from the app's environment file.
    """
    if not group.members:
        return _external_access(group)
    settings, paths, member = group.settings, group.settings.paths, group.members[0]
    password = f"cat {shlex.quote(paths.redis_password_file)}"
    client, port = (paths.redis_cli, "--user", settings.app_name), _port(group)
    if not group.replicates:
        return RedisAccess(member, (*client, "-h", member.address, *port), password)
    sentinel = (*client, *tls_options(group), "-p", str(settings.sentinel_port))
    query = ("sentinel", "get-master-addr-by-name", paths.redis_group)
    primary = f"{shlex.join((*sentinel, *query))} | head -n 1"
    return RedisAccess(member, (*client, *port), password, primary)


def redis_listing_access(group: RedisGroup) -> RedisAccess:
    """Return a Redis login for listing keys.

    If the kit manages Redis, the login is the administrator's, because the app's user may lack the
    permission to list keys.

    With several Redis hosts, the client connects to the first host. That host may be a replica,
    which has the same keys as the primary.
    """
    if not group.members:
        return _external_access(group)
    paths = group.settings.paths
    password = f"cat {paths.redis_admin_password_file}"
    return RedisAccess(group.members[0], (paths.redis_cli, *_port(group)), password)


def tls_options(group: RedisGroup) -> tuple[str, ...]:
    """Return the client's TLS options for the kit's own Redis and Sentinels, on a Redis host."""
    if not group.settings.own_redis_tls:
        return ()
    # With a single Redis host, the connection never leaves the host, so the certificate isn't
    # verified. With several hosts, the certificate is verified against the hosts' shared CA. The
    # file `redis_certificate` contains that CA's certificate too.
    insecure = () if group.replicates else ("--insecure",)
    return ("--tls", *insecure, "--cacert", group.settings.paths.redis_certificate)


def _port(group: RedisGroup) -> tuple[str, ...]:
    return (*tls_options(group), "-p", str(group.settings.redis_app_port))


def redis_places(group: RedisGroup) -> tuple[str, ...]:
    """Return the host:port addresses that the app is configured with.

    With replication, these are the Sentinels' addresses. Otherwise there is one Redis address.
    """
    settings = group.settings
    if settings.redis_address:
        return (f"{url_address(settings.redis_address)}:{settings.redis_port}",)
    port = settings.sentinel_port if group.replicates else settings.redis_app_port
    return tuple(f"{member.url_address}:{port}" for member in group.every)


def _external_access(group: RedisGroup) -> RedisAccess:
    settings, paths = group.settings, group.settings.paths
    client = [paths.redis_cli, *(["--user", settings.redis_user] if settings.redis_user else [])]
    client += ["-h", settings.redis_address, "-p", str(settings.redis_port)]
    if settings.redis_tls:
        client += ["--tls", "--cacert", SYSTEM_CAS, "--sni", settings.redis_address]
    line = r's/^SPRING_DATA_REDIS_PASSWORD="\(.*\)"$/\1/p'
    password = f"sed -n {shlex.quote(line)} {shlex.quote(paths.environment_file)}"
    return RedisAccess(group.clients[0], tuple(client), password)


def app_target(group: RedisGroup, password: str) -> RedisTarget:
    """Return the primary and the app's login, as the host `redis_access(group).member` sees it."""
    settings = group.settings
    if not group.members:
        place = _external_target(settings.redis_address, settings.redis_port, settings.redis_tls)
        return place._replace(user=settings.redis_user, password=password)
    return RedisTarget(
        group.members[0].address,
        settings.redis_app_port,
        sentinel_port=settings.sentinel_port if group.replicates else 0,
        uses_tls=settings.own_redis_tls,
        trusted_file=settings.paths.redis_certificate if group.replicates else "",
        user=settings.app_name,
        password=password,
    )


def slot_target(store: SessionStore, environment_file: str) -> RedisTarget:
    """Return a JVM's external Redis, with the login from the JVM's environment."""
    address, _, port = store.addresses[0].rpartition(":")
    place = _external_target(address.strip("[]"), int(port), store.uses_tls)
    return place._replace(login_file=environment_file)


def _external_target(address: str, port: int, uses_tls: bool) -> RedisTarget:
    trusted_file = SYSTEM_CAS if uses_tls else ""
    return RedisTarget(
        address, port, uses_tls=uses_tls, trusted_file=trusted_file, checks_name=uses_tls
    )
