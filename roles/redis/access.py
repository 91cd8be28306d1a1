"""Client logins for a cluster's Redis: on its own host, or on an app server if external."""

import shlex
from dataclasses import dataclass

from roles.agent.slots.session_store import SessionStore
from roles.engine.member import Member, url_address
from roles.redis.group import RedisGroup
from roles.redis.paths import RedisPaths

# Debian's Java trusts the same ones.
SYSTEM_CAS = "/etc/ssl/certs/ca-certificates.crt"


@dataclass(frozen=True)
class RedisAccess:
    """The host, the client with its options, and a shell command that prints the password there.

    `leading` is a command that prints the primary's address, with the password in REDISCLI_AUTH;
    "" if the options already name the host.
    """

    member: Member
    client: tuple[str, ...]
    password: str
    leading: str = ""

    def command(self, *arguments: str) -> str:
        """Return a command for root on that host; process lists don't show the password."""
        client, call = shlex.join(self.client), shlex.join(arguments)
        if not self.leading:
            return f'REDISCLI_AUTH="$({self.password})" {client} {call}'
        return f'export REDISCLI_AUTH="$({self.password})"; {client} -h "$({self.leading})" {call}'


def redis_access(group: RedisGroup) -> RedisAccess:
    """Return the app's login for the primary Redis; an external one's is in its environment."""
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


def redis_listing(group: RedisGroup) -> RedisAccess:
    """Return a login that may list keys: for the kit's own Redis, the administrator's.

    With several Redis hosts it is the first host's, which has the same keys as the primary.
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
    # A single Redis is only called from its own host, so its certificate needs no check (see
    # redis_cli.sh). With several, the file also contains their common CA.
    insecure = () if group.replicates else ("--insecure",)
    return ("--tls", *insecure, "--cacert", group.settings.paths.redis_certificate)


def _port(group: RedisGroup) -> tuple[str, ...]:
    return (*tls_options(group), "-p", str(group.settings.redis_app_port))


def redis_places(group: RedisGroup) -> tuple[str, ...]:
    """Return the Redis addresses for the app in Spring's notation; several are Sentinels."""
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
        client += _external_tls(settings.redis_address)
    password = login_in(paths.environment_file, "PASSWORD")
    return RedisAccess(group.clients[0], tuple(client), password)


def _external_tls(host: str) -> tuple[str, ...]:
    return "--tls", "--cacert", SYSTEM_CAS, "--sni", host


def external_login(store: SessionStore, environment_file: str) -> dict[str, str]:
    """Return the variables of external_login.sh, for the external Redis of a slot."""
    address, _, port = store.addresses[0].rpartition(":")
    host = address.strip("[]")
    tls = _external_tls(host) if store.uses_tls else ()
    return {
        "client": " ".join([RedisPaths.redis_cli, "-h", host, "-p", port, *tls]),
        "print_user": login_in(environment_file, "USERNAME"),
        "print_password": login_in(environment_file, "PASSWORD"),
    }


def login_in(environment_file: str, part: str) -> str:
    """Return a shell command that prints the app's USERNAME or PASSWORD for Redis."""
    line = rf's/^SPRING_DATA_REDIS_{part}="\(.*\)"$/\1/p'
    return f"sed -n {shlex.quote(line)} {shlex.quote(environment_file)}"
