"""Reads certificates and keys from PEM files, in any order and with comments between them."""

import re
import ssl
from collections.abc import Sequence

import certifi
from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    PublicFormat,
    load_pem_private_key,
    load_pem_public_key,
)

from roles.engine.text_files import ascii_text

BLOCK = re.compile(r"-----BEGIN ([A-Z0-9 ]+)-----.+?-----END \1-----", re.DOTALL)


class UnusableKeyError(Exception):
    """A private key can't be used. The message says why."""


def public_key_of(pem: bytes) -> bytes:
    """Return the public key (DER) of a PEM private key; raises UnusableKeyError."""
    try:
        key = load_pem_private_key(pem, password=None).public_key()
    except TypeError:
        raise UnusableKeyError("the key has a password, which can't be entered at boot") from None
    except (ValueError, UnsupportedAlgorithm):
        raise UnusableKeyError("not a readable PEM key") from None
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def public_key(pem: bytes) -> bytes | None:
    """Return a PEM public key in DER form; None if it can't be read."""
    try:
        key = load_pem_public_key(pem)
    except (ValueError, UnsupportedAlgorithm):
        return None
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def key_in(content: bytes) -> bytes:
    """Return the private key in a file, or the whole content if there is none."""
    return next(iter(_blocks(content, "PRIVATE KEY")), content)


def chain_in(content: bytes, key: bytes) -> bytes:
    """Return the certificate that belongs to a key, followed by its chain of issuers.

    If `content` lacks the certificate's issuer, no chain can be built. All CA certificates in
    `content` are then appended, so that later validation can report that they don't match.
    """
    blocks = _blocks(content, "CERTIFICATE")
    try:
        rest = x509.load_pem_x509_certificates(b"".join(blocks))
    except ValueError:
        return b"".join(blocks) or content
    try:
        wanted = public_key_of(key)
        leaf = next((each for each in rest if certified_key(each) == wanted), rest[0])
    except UnusableKeyError:
        leaf = rest[0]
    chain, rest = [leaf], [each for each in rest if each != leaf and _is_ca(each)]
    while next_issuer := next((each for each in rest if has_issued(each, chain[-1])), None):
        chain.append(next_issuer)
        rest.remove(next_issuer)
    # If an issuer was found, the remaining CA certificates are unrelated and are dropped.
    kept = chain if len(chain) > 1 else [*chain, *rest]
    return b"".join(each.public_bytes(Encoding.PEM) for each in kept)


def missing_issuer(chain: bytes) -> str | None:
    """Return the name of an intermediate certificate that the chain lacks, or None.

    The chain is complete if its last certificate is self-signed, or issued by a root that browsers
    trust. Otherwise, the issuer of the last certificate is returned.

    Only chains from public CAs are checked. They are recognised by the Authority Information Access
    extension in the last certificate.
    """
    try:
        last = x509.load_pem_x509_certificates(chain)[-1]
        last.extensions.get_extension_for_class(x509.AuthorityInformationAccess)
    except (ValueError, x509.ExtensionNotFound):
        return None
    # Search for the issuer's name in the raw bytes of each root certificate. The roots aren't
    # parsed, because the `cryptography` package considers the serial numbers of some old roots
    # invalid.
    roots = ssl.create_default_context(cafile=certifi.where()).get_ca_certs(binary_form=True)
    is_known = any(last.issuer.public_bytes() in root for root in roots)
    return None if is_known or last.issuer == last.subject else last.issuer.rfc4514_string()


def has_issued(issuer: x509.Certificate, certificate: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(issuer)
    except (ValueError, TypeError, InvalidSignature, UnsupportedAlgorithm):
        return False
    return certificate != issuer


def _blocks(content: bytes, kind: str) -> Sequence[bytes]:
    found = BLOCK.finditer(ascii_text(content))
    return [_tidied(block.group()) for block in found if block.group(1).endswith(kind)]


def _tidied(block: str) -> bytes:
    # An encrypted key may start with headers (name: value), which must be followed by an empty
    # line. So remove empty lines only from blocks without headers.
    lines = [line.strip() for line in block.splitlines() if line.strip() or ":" in block]
    return "".join(f"{line}\n" for line in lines).encode()


def certified_key(certificate: x509.Certificate) -> bytes:
    return certificate.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def _is_ca(certificate: x509.Certificate) -> bool:
    try:
        return certificate.extensions.get_extension_for_class(x509.BasicConstraints).value.ca
    except x509.ExtensionNotFound:
        return False
