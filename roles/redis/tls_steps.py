"""Switches TLS between the app servers and their Redis on or off without an interruption."""

from datetime import UTC, datetime

from pyinfra import host
from pyinfra.api import FunctionCommand, Host, State, operation

from roles.agent.limits import BUSY_TIMEOUT
from roles.agent.redis_steps import switch_tls
from roles.engine.agent import call_of
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.installed_files import checksum, encoded
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, run_step
from roles.redis.files import render_redis_tls, render_renewal
from roles.redis.run import RedisRun
from roles.redis.tls_plan import (
    PROTOCOL_TLS_ONLY,
    is_tls_current,
    protocols_during_rollout,
    supplied_redis_certificate,
    trusted_ca,
)

# The timeout of switch_tls.py in seconds, excluding the wait for the host's lock.
TIMEOUT = 60
REDIS_CA_SCRIPT = Script("roles/redis/scripts/redis_ca.sh")


def _shared_ca(redis: RedisRun, member: Member) -> str:
    """Return the primary's CA, which a replica needs so that Redis hosts can verify each other.

    Returns "" for the primary, which keeps or creates the CA. Also returns "" if TLS is off, or if
    the operator supplies the certificate. Raises RefusedError if the CA can't be read.
    """
    primary = redis.primary()
    if member == primary or not redis.group.settings.renews_redis_tls:
        return ""
    result = redis.run.ask(primary, REDIS_CA_SCRIPT, timeout=30)
    if not result.succeeded:
        raise RefusedError(f"{primary.name}: can't read {redis.paths.redis_ca}: deploy again.")
    return "\n".join(result.lines)


def _set_protocols(
    state: State, host: Host, redis: RedisRun, member: Member, protocols: str
) -> bool:
    settings = redis.group.settings
    certificate, key = supplied_redis_certificate(settings)
    try:
        ca = _shared_ca(redis, member)
    except RefusedError as error:
        return refuse(state, host, str(error))
    desired = switch_tls.DesiredTls(
        protocols=protocols,
        port=settings.redis_port,
        replicates=redis.group.replicates,
        settings=render_redis_tls(redis.group) if settings.own_redis_tls else "",
        # Key and certificate share a file, so Redis never reads an old key with a new certificate.
        supplied_certificate=(key + b"\n" + certificate).decode() if certificate else "",
        renewal_lines=encoded(render_renewal(redis.group, member)),
        ca=ca,
    )
    call = call_of(switch_tls.main, redis.paths.redis_layout, redis.paths.redis_app, desired)
    succeeded = run_step(state, host, redis.run, *call, BUSY_TIMEOUT + TIMEOUT)
    # The step may have created the CA. Discard the host's cached facts, so that later steps read
    # the new CA certificate and pass it to the app servers.
    redis.run.forget(member)
    return succeeded


@operation()
def set_protocols(
    redis: RedisRun, member: Member, is_last: bool = False, on_primary: bool | None = None
) -> Commands:
    """Enable the protocols (TLS, plain TCP) that the app servers need.

    `is_last` is true once the app servers have been updated. The step then also disables the
    protocol that they no longer use. `on_primary` restricts the step to the primary (True) or to
    the replicas (False).
    """
    group, found = redis.group, redis.facts(member).redis_tls
    primary = redis.primary()
    is_primary = member == primary
    if on_primary is not None and on_primary != is_primary:
        return
    wants_tls = group.settings.own_redis_tls
    protocols = protocols_during_rollout(wants_tls, found)
    # After the rollout, disable the old protocol, unless this deploy has skipped app servers that
    # may still use it.
    if is_last and group.clients == group.every_client:
        protocols = PROTOCOL_TLS_ONLY if wants_tls else ""
    if wants_tls:
        supplied, _ = supplied_redis_certificate(group.settings)
        # Must match how queries/redis_facts.py computes the checksum on the host.
        files = checksum(render_redis_tls(group), *render_renewal(group, member).values())
        ca = trusted_ca(redis.facts(primary).redis_tls)
        done = is_tls_current(found, protocols, files, supplied, datetime.now(UTC))
        done = done and trusted_ca(found) == ca
    else:
        done = protocols == (found.protocols if found else "")
    if not done:
        yield FunctionCommand(_set_protocols, (redis, member, protocols), {})


def apply(redis: RedisRun, member: Member) -> None:
    """Enable the Redis protocols that the app servers will need during the rollout.

    If the deploy switches TLS on or off, Redis must accept both TLS and plain TCP until all app
    servers are updated. The primary is configured first, because the replicas copy its CA.
    """
    name = "Enable the Redis protocols that the app servers need"
    if not redis.group.replicates:
        set_protocols(name=name, redis=redis, member=member)
    elif redis.group.settings.own_redis_tls:
        for on_primary in host.loop((True, False)):
            which = "primary" if on_primary else "replicas"
            set_protocols(
                name=f"{name}: {which}", redis=redis, member=member, on_primary=on_primary
            )


def leave(redis: RedisRun, member: Member) -> None:
    """Disable the unused Redis protocol after the rollout."""
    set_protocols(
        name="Disable the unused Redis protocol", redis=redis, member=member, is_last=True
    )
