"""Reads and validates the operator's local certificate and key, before any host is contacted."""

from datetime import UTC, datetime
from pathlib import Path
from typing import Literal

from roles.certificates.certificate import certificate_error
from roles.certificates.pem import chain_in, key_in, public_key_of
from roles.certificates.settings import CertificateSettings
from roles.engine.errors import RefusedError
from roles.engine.setting_types import RoleSettings

# The ciphers for TLS 1.2. The kit configures neither the TLS 1.3 ciphers nor the curves, so
# additions to OpenSSL's defaults apply automatically.
TLS_CIPHERS = ":".join(
    [
        "ECDHE-ECDSA-AES128-GCM-SHA256",
        "ECDHE-RSA-AES128-GCM-SHA256",
        "ECDHE-ECDSA-AES256-GCM-SHA384",
        "ECDHE-RSA-AES256-GCM-SHA384",
        "ECDHE-ECDSA-CHACHA20-POLY1305",
        "ECDHE-RSA-CHACHA20-POLY1305",
    ]
)


def supplied_certificate(settings: CertificateSettings) -> bytes | None:
    """Return the key and the certificate as one file; None if they aren't on this machine.

    A single file lets the kit replace both at once. With two files, nginx could reload between the
    two updates, and combine an old certificate with a new key.
    """
    if settings.tls != "files" or settings.has_certificate_on_hosts:
        return None
    certificate, key = read_pair(settings, "tls")
    return key + b"\n" + certificate


def check_certificate(settings: CertificateSettings) -> None:
    """Raise RefusedError if the local certificate or key is unusable.

    Files on the load balancers are validated later, by `certificate_on_host_error`.
    """
    if settings.tls != "files" or settings.has_certificate_on_hosts:
        return
    certificate, key = read_pair(settings, "tls")
    found = public_key_of(key)
    if isinstance(found, str):
        raise RefusedError(f"tls_key is {settings.tls_key!r}: {found}. Use the certificate's key.")
    what = f"The certificate of {settings.tls_certificate!r} (tls_certificate)"
    now = datetime.now(UTC)
    if error := certificate_error(what, certificate, found, settings.server_names, now):
        raise RefusedError(error)


def read_pair(settings: RoleSettings, prefix: Literal["tls", "redis_tls"]) -> tuple[bytes, bytes]:
    """Return the chain and key from the settings `<prefix>_certificate` and `<prefix>_key`.

    Raises RefusedError if either file can't be read.
    """
    certificate = _read(settings, f"{prefix}_certificate")
    key = key_in(_read(settings, f"{prefix}_key"))
    return chain_in(certificate, key), key


def _read(settings: RoleSettings, setting: str) -> bytes:
    file = getattr(settings, setting)
    try:
        return Path(file).read_bytes()
    except OSError as error:
        raise RefusedError(
            f"{setting} is {file!r}: that file can't be read ({error.strerror}). Set another one, "
            "or make it readable."
        ) from None
