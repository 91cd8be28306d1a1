"""Reading certificates and keys from PEM files in any order, format and encoding."""

from collections.abc import Callable

import pytest
import trustme

from roles.x509.pem import chain_in, key_in
from tests.unit.doubles.certificates import make_certificate

CA = trustme.CA()
ISSUING = CA.create_child_ca()
SITE = ISSUING.issue_cert("shop.example")
OWN, INTERMEDIATE = (pem.bytes() for pem in SITE.cert_chain_pems)
ROOT = CA.cert_pem.bytes()
KEY = SITE.private_key_pem.bytes()
OLD = make_certificate("shop.example")


@pytest.mark.parametrize(
    "parts",
    [
        [OWN, INTERMEDIATE, ROOT],
        [ROOT, INTERMEDIATE, OWN],
        [INTERMEDIATE, OWN, ROOT],
        [OLD.certificate, KEY, OWN, OWN, INTERMEDIATE, ROOT],
    ],
)
@pytest.mark.parametrize(
    "convert",
    [
        lambda text: text,
        lambda text: text.replace("\n-----BEGIN", "-----BEGIN"),
        lambda text: text.replace("\n", "\r\n"),
        lambda text: "\ufeff" + text.replace("-----BEGIN", "subject=the site's\n-----BEGIN"),
        lambda text: "".join(f"  {line} \n" for line in text.splitlines()),
    ],
)
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_chain_is_read_from_any_order_format_and_encoding(
    parts: list[bytes], convert: Callable[[str], str], encoding: str
) -> None:
    content = convert(b"".join(parts).decode()).encode(encoding)
    assert chain_in(content, KEY) == OWN + INTERMEDIATE + ROOT


def test_key_is_read_without_other_content_of_its_file() -> None:
    assert key_in(OLD.certificate + KEY) == KEY
    assert key_in(OLD.encrypted_key) == OLD.encrypted_key


def test_chain_keeps_other_cas_if_issuer_is_missing() -> None:
    assert chain_in(OWN + ROOT, KEY) == OWN + ROOT


def test_content_without_pem_is_returned_unchanged() -> None:
    assert chain_in(b"nonsense", KEY) == b"nonsense" == key_in(b"nonsense")
