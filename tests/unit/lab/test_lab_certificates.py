"""Test the certificates of the lab's own CA."""

from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from lab import topology
from lab.certificates import NAMES, Issued, authority_file, issue
from lab.topology import Topology

LAB = Topology("a-lab", "bookworm", {"lb": 1})


@pytest.fixture(autouse=True)
def temporary_state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(topology, "STATE", tmp_path)


def chain(issued: Issued) -> list[x509.Certificate]:
    return x509.load_pem_x509_certificates(issued.certificate.read_bytes())


def domain_names(certificate: x509.Certificate) -> set[str]:
    extension = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    return set(extension.get_values_for_type(x509.DNSName))


def test_certificate_has_site_names_and_chain_to_ca() -> None:
    leaf, ca = chain(issue(LAB))
    assert domain_names(leaf) == set(NAMES)
    leaf.verify_directly_issued_by(ca)
    (expected,) = x509.load_pem_x509_certificates(authority_file(LAB).read_bytes())
    assert ca == expected


def test_certificates_of_one_lab_share_a_ca() -> None:
    first, second = chain(issue(LAB, "first")), chain(issue(LAB, "second", ("other.example",)))
    assert first[1] == second[1]
    assert first[0].serial_number != second[0].serial_number


def test_certificate_has_given_validity_period() -> None:
    now = datetime.now(UTC).replace(microsecond=0)
    begins, ends = now - timedelta(days=9), now - timedelta(days=2)
    leaf = chain(issue(LAB, not_before=begins, not_after=ends))[0]
    assert (leaf.not_valid_before_utc, leaf.not_valid_after_utc) == (begins, ends)


def test_key_matches_certificate_and_is_readable_only_by_owner() -> None:
    issued = issue(LAB)
    key = load_pem_private_key(issued.key.read_bytes(), None)
    assert key.public_key() == chain(issued)[0].public_key()
    for file in (issued.key, LAB.state / "ca.key"):
        assert file.stat().st_mode & 0o777 == 0o600
