"""Reads and validates the operator's local certificate and key, before any host is contacted."""

from datetime import UTC, datetime

from roles.engine.errors import RefusedError
from roles.lb.tls_settings import TlsSettings
from roles.x509.certificate import certificate_error
from roles.x509.local_files import read_pair
from roles.x509.pem import UnusableKeyError, public_key_of


def supplied_certificate(settings: TlsSettings) -> bytes | None:
    """Return the key and the certificate as one file; None if they aren't on this machine.

    A single file lets the kit replace both at once. With two files, nginx could reload between the
    two updates, and combine an old certificate with a new key.
    """
    if settings.tls != "files" or settings.has_certificate_on_hosts:
        return None
    certificate, key = read_pair(settings, "tls")
    return key + b"\n" + certificate


def check_certificate(settings: TlsSettings) -> None:
    """Raise RefusedError if the local certificate or key is unusable.

    Files on the load balancers are validated later, by `certificate_on_host_error`.
    """
    if settings.tls != "files" or settings.has_certificate_on_hosts:
        return
    certificate, key = read_pair(settings, "tls")
    try:
        found = public_key_of(key)
    except UnusableKeyError as unusable:
        raise RefusedError(
            f"tls_key is {settings.tls_key!r}: {unusable}. Use the certificate's key."
        ) from None
    what = f"The certificate of {settings.tls_certificate!r} (tls_certificate)"
    now = datetime.now(UTC)
    if error := certificate_error(what, certificate, found, settings.server_names, now):
        raise RefusedError(error)
