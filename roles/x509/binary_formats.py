"""Recognises certificates and keys in DER and PKCS #12, and says how to convert them to PEM."""

import re
import shlex
from pathlib import PurePath

# Each format is an ASN.1 sequence, whose length takes up to five bytes. Its first element differs.
SEQUENCE = rb"\x30(?:[\x00-\x80]|\x81.|\x82..|\x83...|\x84....)"
PKCS12 = re.compile(SEQUENCE + rb"\x02\x01\x03", re.DOTALL)
PKCS7 = re.compile(SEQUENCE + rb"\x06\x09", re.DOTALL)
DER = re.compile(SEQUENCE + rb"(?:\x30|\x02\x01[\x00\x01])", re.DOTALL)


def conversion_advice(content: bytes, file: str, wants_key: bool) -> str | None:
    """Return the command that converts a binary file to PEM; None for any other content."""
    if b"-----BEGIN " in content:
        return None
    if PKCS12.match(content):
        kind, command = "PKCS #12", "pkcs12 -nocerts -nodes" if wants_key else "pkcs12 -nokeys"
    elif PKCS7.match(content) and not wants_key:
        kind, command = "PKCS #7", "pkcs7 -inform der -print_certs"
    elif DER.match(content):
        kind, command = "DER", "pkey -inform der" if wants_key else "x509 -inform der"
    else:
        return None
    target = f"{PurePath(file).with_suffix('')}-{'key' if wants_key else 'certificate'}.pem"
    files = shlex.join(["-in", file, "-out", target])
    older = (
        " If OpenSSL calls its algorithm unsupported, add -legacy." if kind == "PKCS #12" else ""
    )
    return (
        f"expected PEM, but the file is {kind}. Convert it with `openssl {command} {files}`, and "
        f"name the new file instead.{older}"
    )
