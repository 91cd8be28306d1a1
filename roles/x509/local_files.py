"""Reads the operator's certificate and key on the control machine."""

from pathlib import Path
from typing import Literal

from roles.engine.errors import RefusedError
from roles.engine.setting_types import RoleSettings
from roles.x509.binary_formats import conversion_advice
from roles.x509.pem import chain_in, key_in


def read_pair(settings: RoleSettings, prefix: Literal["tls", "redis_tls"]) -> tuple[bytes, bytes]:
    """Return the chain and key from the settings `<prefix>_certificate` and `<prefix>_key`.

    Raises RefusedError if either file can't be read, or has a binary format.
    """
    certificate = _read(settings, f"{prefix}_certificate")
    key = key_in(_read(settings, f"{prefix}_key"))
    return chain_in(certificate, key), key


def _read(settings: RoleSettings, setting: str) -> bytes:
    file = getattr(settings, setting)
    try:
        content = Path(file).read_bytes()
    except OSError as error:
        raise RefusedError(
            f"{setting} is {file!r}: that file can't be read ({error.strerror}). Set another one, "
            "or make it readable."
        ) from None
    if advice := conversion_advice(content, file, wants_key=setting.endswith("_key")):
        raise RefusedError(f"{setting} is {file!r}: {advice}")
    return content
