"""Decides whether Redis must accept TLS, plain TCP or both, and validates its certificate."""

from collections.abc import Iterator
from datetime import UTC, datetime

from roles.agent.redis.facts import FoundRedisTls
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.redis.facts import RedisFacts
from roles.redis.group import RedisGroup
from roles.redis.primary import RETIRE
from roles.redis.settings import RedisSettings
from roles.x509.certificate import (
    ENDS_SOON,
    SELF_SIGNED_RENEWAL_MARGIN,
    Certificate,
    certificate_error,
    covers,
    has_root,
    leaf,
    read_certificate,
)
from roles.x509.local_files import read_pair
from roles.x509.pem import UnusableKeyError, public_key_of

BEGIN = b"-----BEGIN CERTIFICATE-----"
END = b"-----END CERTIFICATE-----"
PROTOCOL_TLS_ONLY, BOTH = "tls", "both"


def supplied_redis_certificate(settings: RedisSettings) -> tuple[bytes, bytes]:
    """Read the operator's certificate chain and key for Redis; both are empty if none is used.

    Raises RefusedError if a file can't be read.
    """
    if not settings.own_redis_tls or not settings.redis_tls_certificate:
        return b"", b""
    return read_pair(settings, "redis_tls")


def check_redis_certificate(group: RedisGroup) -> None:
    """Raise RefusedError if the operator's certificate for Redis is unsuitable."""
    certificate, key = supplied_redis_certificate(group.settings)
    if certificate and (error := next(_errors(group, certificate, key), None)):
        raise RefusedError(error)


def _errors(group: RedisGroup, pem: bytes, key: bytes) -> Iterator[str]:
    settings = group.settings
    what = f"The certificate of {settings.redis_tls_certificate!r} (redis_tls_certificate)"
    if error := certificate_error(what, pem, None, (), datetime.now(UTC)):
        yield error
        return
    certificate = read_certificate(pem)
    assert certificate is not None
    try:
        if public_key_of(key) != certificate.key:
            yield f"{what} does not match redis_tls_key: use the key that belongs to it."
    except UnusableKeyError as unusable:
        yield (
            f"redis_tls_key is {settings.redis_tls_key!r}: {unusable}. Use the certificate's key."
        )
    if group.replicates and not has_root(pem):
        yield (
            f"{what} lacks the root certificate of its chain, with which several Redis hosts "
            "verify each other: append it."
        )
    for member in group.every:
        if not covers(certificate.names, member.address):
            names = ", ".join(certificate.names) or "no name"
            yield (
                f"{what} is for {names}, but the app reaches {member.name} at {member.address}: "
                "get a certificate that includes this address."
            )


def redis_tls_error(group: RedisGroup, member: Member, facts: RedisFacts) -> str | None:
    """Return why a host's Redis can't switch to the configured TLS settings; None if it can."""
    found, settings = facts.redis_tls, group.settings
    if not group.deploys(member):
        return None
    several = group.replicates or facts.sentinel_primary is not None
    has_tls = bool(found)
    # While TLS is being turned on or off, some app servers need the plain port and others need the
    # TLS port. Sentinel can announce only one port, so the change requires a single Redis host.
    if several and facts.redis is not None and settings.own_redis_tls != has_tls:
        current = "TLS" if found else "no TLS"
        as_before = "the TLS settings of the last deploy" if found else settings.options_without_tls
        return (
            f"redis_tls is {settings.own_redis_tls}, but its Redis uses {current}, "
            "which can only change with a single Redis host: leave only one in the inventory and "
            f"deploy with {as_before}, run {RETIRE} for the others, deploy the new TLS settings, "
            "and then deploy with all hosts. The sessions stay."
        )
    if settings.own_redis_tls and found and found.port not in (None, settings.redis_tls_port):
        return (
            f"redis_tls_port is {settings.redis_tls_port}, but its Redis uses {found.port}: "
            f"set redis_tls_port={found.port}, or deploy with {settings.options_without_tls} "
            f"--data redis_tls_port={found.port} first."
        )
    if settings.own_redis_tls and found and _changes_ca(group, found):
        return (
            "its new certificate would be from a CA that the app servers don't trust until "
            "they are updated, so they could not connect: deploy with "
            f"{settings.options_without_tls} first, then repeat this run."
        )
    return None


def tls_mismatch(group: RedisGroup, member: Member, facts: RedisFacts) -> str | None:
    """Return an error if Redis doesn't accept the protocol that the app uses after a rollback."""
    if not group.deploys(member):
        return None
    protocols = facts.redis_tls.protocols if facts.redis_tls else ""
    wants_tls = group.settings.redis_tls
    accepts_only_tls = protocols == PROTOCOL_TLS_ONLY
    if protocols == BOTH or wants_tls == accepts_only_tls:
        return None
    options = group.settings.options_without_tls if wants_tls else "--data redis_tls=true"
    only = "accepts only TLS" if accepts_only_tls else "does not accept TLS yet"
    return (
        f"redis_tls is {wants_tls}, but its Redis {only}, and a rollback does not change Redis. "
        f"Use {options}, as in the last deploy."
    )


def found_redis_certificate(found: FoundRedisTls | None) -> Certificate | None:
    """Return the certificate of a host's Redis; None if it has none."""
    return read_certificate(found.chain) if found else None


def _changes_ca(group: RedisGroup, found: FoundRedisTls) -> bool:
    supplied, _ = supplied_redis_certificate(group.settings)
    if not found.chain:
        return False
    if not supplied:
        return not found.renews
    if found.renews:
        return True
    return ca_of(supplied) != ca_of(found.chain)


def trusted_ca(found: FoundRedisTls | None) -> str:
    """Return the CA certificate that the app must trust, on one line; "" if there is none yet."""
    return ca_of(found.chain) if found else ""


def ca_of(chain: bytes) -> str:
    """Return the last certificate of a chain (the CA), or "" if the chain is empty.

    The result is PEM on a single line, because Spring gets it in an environment variable.
    """
    if END not in chain:
        return ""
    last = chain[: chain.rindex(END)].rpartition(BEGIN)[2]
    return f"{BEGIN.decode()} {b''.join(last.split()).decode()}{END.decode()}"


def protocols_during_rollout(wants_tls: bool, found: FoundRedisTls | None) -> str:
    """Return the protocols that Redis must accept while the app servers are updated one by one.

    The result is "tls", "" (plain TCP only), or "both" if the deploy turns TLS on or off.
    """
    protocols = found.protocols if found else ""
    if wants_tls:
        return PROTOCOL_TLS_ONLY if protocols == PROTOCOL_TLS_ONLY else BOTH
    return BOTH if protocols else ""


def is_tls_current(
    found: FoundRedisTls | None, protocols: str, files: str, supplied: bytes, now: datetime
) -> bool:
    """Return whether a host's TLS configuration (`found`) needs no change.

    `protocols` are the desired protocols, and `files` is the desired checksum of the TLS files.
    `supplied` is the operator's certificate, or empty if the host generates its own certificate.
    """
    certificate = found_redis_certificate(found)
    if found is None or certificate is None:
        return False
    if supplied:
        is_certificate_current = leaf(found.chain) == leaf(supplied)
    else:
        # A systemd timer on the host normally renews the generated certificate. In case the timer
        # has failed, the deploy also renews a certificate that expires soon.
        is_certificate_current = certificate.ends - now >= SELF_SIGNED_RENEWAL_MARGIN
    return is_certificate_current and (found.protocols, found.files) == (protocols, files)


def redis_certificate_warnings(found: FoundRedisTls | None, now: datetime) -> list[str]:
    """Return a warning if Redis's certificate has expired or expires soon."""
    certificate = found_redis_certificate(found)
    if certificate is None or certificate.ends - now >= ENDS_SOON:
        return []
    ends = "has expired" if certificate.ends <= now else f"expires on {certificate.ends:%Y-%m-%d}"
    return [f"Redis' certificate {ends}"]
