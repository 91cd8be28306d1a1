"""Decides whether a load balancer needs a new certificate, and checks the current one."""

from datetime import datetime

from roles.lb.tls_settings import KNOWN_TO_NGINX, TlsSettings
from roles.x509.certificate import (
    SELF_SIGNED_RENEWAL_MARGIN,
    Certificate,
    certificate_error,
    covers,
    read_certificate,
)
from roles.x509.pem import public_key
from session_cluster.features.certificates.facts import CertificateFacts
from session_cluster.features.certificates.settings import CertificateSettings

# Certificates from a CA are renewed in the last third of their lifetime, as certbot does.
RENEWAL_LIFETIME_DIVISOR = 3


def found_certificate(facts: CertificateFacts) -> Certificate | None:
    """Return the certificate of a load balancer; None if it has none."""
    return read_certificate(facts.certificate) if facts.certificate else None


def certificate_on_host_error(
    settings: TlsSettings, facts: CertificateFacts, now: datetime
) -> str | None:
    """Validate the operator's certificate on a load balancer; return an error message, or None."""
    file = settings.tls_certificate
    if not settings.has_certificate_on_hosts or file == KNOWN_TO_NGINX:
        return None
    if facts.certificate is None:
        return f"tls_certificate is {file!r}, but that file does not exist there: create it."
    key = public_key(facts.certificate_key) if facts.certificate_key else None
    what = f"the certificate of {file!r} (tls_certificate)"
    return certificate_error(what, facts.certificate, key, settings.server_names, now)


def needs_self_signed(
    settings: CertificateSettings, facts: CertificateFacts, now: datetime
) -> bool:
    """Return whether a load balancer must create a self-signed certificate.

    With ACME, a self-signed certificate is only a placeholder until the CA issues a certificate.
    """
    found = found_certificate(facts)
    if found is None:
        return settings.tls in ("self_signed", "acme")
    if settings.tls != "self_signed":
        return False
    fits = all(covers(found.names, name) for name in settings.server_names)
    return not fits or not found.is_self_signed or found.ends - now < SELF_SIGNED_RENEWAL_MARGIN


def needs_acme_certificate(
    settings: CertificateSettings, facts: CertificateFacts, now: datetime
) -> bool:
    """Return whether a load balancer must request a certificate from the CA.

    The current certificate is kept if it is from the configured CA, has exactly the configured
    names, and isn't due for renewal.
    """
    found = found_certificate(facts)
    if found is None or found.is_self_signed or facts.acme is None:
        return True
    ends_soon = found.ends - now < (found.ends - found.begins) / RENEWAL_LIFETIME_DIVISOR
    names_differ = set(found.names) != set(settings.server_names)
    return ends_soon or names_differ or facts.acme.directory != settings.acme_url


def has_automatic_renewal(facts: CertificateFacts, hook: str) -> bool:
    """Return whether automatic renewal is set up.

    `hook` is the expected checksum of certbot's hook, which makes nginx load a renewed certificate.
    """
    return facts.acme is not None and facts.acme.renews and facts.acme.hook == hook
