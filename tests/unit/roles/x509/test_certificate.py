"""Checks of a certificate: its names, key, chain and validity."""

from datetime import timedelta
from ipaddress import ip_address

import pytest
import trustme

from roles.x509.certificate import certificate_error, covers, read_certificate
from roles.x509.pem import UnusableKeyError, public_key, public_key_of
from tests.unit.doubles.certificates import AUTHORITY, NOW, SUBJECT, make_certificate

NAME = "shop.example"


def find_error(certificate: bytes, key: bytes | None = None, *names: str) -> str | None:
    return certificate_error("It", certificate, key, names or (NAME,), NOW)


@pytest.mark.parametrize(
    ("name", "server_name", "covered"),
    [
        ("shop.example", "shop.example", True),
        ("SHOP.example", "shop.example", True),
        ("*.shop.example", "www.shop.example", True),
        ("*.shop.example", "shop.example", False),
        ("*.shop.example", "a.b.shop.example", False),
        ("*.shop.example", "*.shop.example", True),
        ("*.shop.example", "*.www.shop.example", False),
        ("www.shop.example", "*.shop.example", False),
        ("*.example", "wwwshop.example", True),
        ("192.0.2.1", "192.0.2.1", True),
    ],
)
def test_wildcard_covers_exactly_one_label(name: str, server_name: str, covered: bool) -> None:
    assert covers([name], server_name) is covered


def test_suitable_certificate_has_no_error() -> None:
    made = make_certificate(NAME, f"*.{NAME}")
    assert find_error(made.certificate, public_key_of(made.key), NAME, f"www.{NAME}") is None
    assert find_error(made.certificate) is None


def test_file_without_certificate_is_reported() -> None:
    assert find_error(b"") == "It is not a PEM certificate: expected one, followed by its chain."
    assert find_error(make_certificate(NAME).key) == find_error(b"")


def test_key_of_other_certificate_is_reported() -> None:
    other = public_key_of(make_certificate(NAME).key)
    assert find_error(make_certificate(NAME).certificate, other) == (
        "It does not match the key of tls_key: set both to files that belong together."
    )


def test_missing_name_is_reported() -> None:
    assert find_error(make_certificate(NAME).certificate, None, NAME, "blog.example") == (
        "It is for shop.example, but server_names has blog.example: get a certificate that covers "
        "it, or remove the name."
    )
    assert (error := find_error(make_certificate().certificate)) and error.startswith(
        "It is for no name"
    )


@pytest.mark.parametrize(
    ("left", "days", "message"),
    [
        (-0.01, 90, "It expired on 2026-11-27 02:15 UTC: renew it, then run this again."),
        (2.5, 90, "It expires on 2026-11-29 14:30 UTC, in less than 3 days: renew it, then "),
        (91, 90, "It is not valid before 2026-11-28 02:30 UTC: wait until then, or renew it, "),
    ],
)
def test_expired_expiring_or_future_certificate_is_reported(
    left: float, days: float, message: str
) -> None:
    error = find_error(make_certificate(NAME, left=left, days=days).certificate)
    assert error and error.startswith(message)


def test_chain_must_list_each_certificate_before_its_issuer() -> None:
    ca = trustme.CA()
    issuing = ca.create_child_ca()
    leaf = issuing.issue_cert(
        NAME, not_before=NOW - timedelta(days=1), not_after=NOW + timedelta(days=9)
    )
    own, *intermediates = [pem.bytes() for pem in leaf.cert_chain_pems]
    root = ca.cert_pem.bytes()
    assert find_error(own) is None
    assert find_error(b"".join([own, *intermediates, root])) is None
    assert find_error(b"".join([own, root, *intermediates])) == (
        "It has a broken chain: expected the site's certificate first, and each one followed by "
        "its issuer."
    )


def test_key_is_read_unless_it_has_password() -> None:
    made = make_certificate(NAME)
    found = read_certificate(made.certificate)
    assert found and found.key == public_key_of(made.key)
    with pytest.raises(UnusableKeyError, match="has a password, which can't be entered at boot"):
        public_key_of(made.encrypted_key)
    with pytest.raises(UnusableKeyError, match="not a readable PEM key"):
        public_key_of(made.certificate)
    assert public_key(made.certificate) is None


def test_names_validity_and_issuer_are_read() -> None:
    found = read_certificate(make_certificate(NAME, issuer=AUTHORITY).certificate)
    assert found and found.names == (NAME,) and not found.is_self_signed
    assert (found.days_left(NOW), found.ends - found.begins) == (90, timedelta(days=90))
    own = read_certificate(make_certificate(NAME, issuer=SUBJECT, left=-0.5).certificate)
    assert own and own.is_self_signed and own.days_left(NOW) == -1


def test_ip_address_counts_as_name() -> None:
    made = trustme.CA().issue_cert(str(ip_address("192.0.2.1")))
    found = read_certificate(made.cert_chain_pems[0].bytes())
    assert found and found.names == ("192.0.2.1",)
