"""The plan warns of a certificate file that lacks its intermediate certificate."""

import pytest
import trustme
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from roles.x509.pem import missing_issuer
from session_cluster.commands.deploy.warnings import announced_app_warnings
from tests.unit.doubles.jars import write_jar

NAME = "shop.example"
# Public CAs name the place of their own certificate.
ISSUER = x509.AccessDescription(
    x509.AuthorityInformationAccessOID.CA_ISSUERS, x509.UniformResourceIdentifier("http://ca.test/")
)


def issue(ca):
    """Return a certificate as a public CA issues it, and its key."""
    made = ca.issue_cert(NAME)
    plain = x509.load_pem_x509_certificate(made.cert_chain_pems[0].bytes())
    own = x509.CertificateBuilder(
        *(plain.issuer, plain.subject, plain.public_key(), plain.serial_number),
        *(plain.not_valid_before_utc, plain.not_valid_after_utc, [*plain.extensions]),
    ).add_extension(x509.AuthorityInformationAccess([ISSUER]), critical=False)
    key = serialization.load_pem_private_key(ca.private_key_pem.bytes(), None)
    signed = own.sign(key, hashes.SHA256())
    return signed.public_bytes(serialization.Encoding.PEM), made.private_key_pem.bytes()


@pytest.mark.parametrize("has_intermediate", [False, True])
def test_missing_intermediate_is_named(hosts, tmp_path, has_intermediate):
    ca = trustme.CA().create_child_ca()
    chain, key = issue(ca)
    file = tmp_path / "site.pem"
    file.write_bytes(key + chain + ca.cert_pem.bytes() * has_intermediate)
    run = hosts.run(
        app_jar=str(write_jar(tmp_path / "shop.jar")),
        server_names=[NAME],
        tls="files",
        tls_certificate=str(file),
        tls_key=str(file),
    )
    warning = "lacks the certificate of OU=Testing CA"
    assert (warning in " ".join(announced_app_warnings(run))) != has_intermediate


def test_certificate_of_a_known_root_needs_no_intermediate(tmp_path, monkeypatch):
    root = trustme.CA()
    chain, _ = issue(root)
    assert missing_issuer(chain)
    root.cert_pem.write_to_path(tmp_path / "roots.pem")
    monkeypatch.setattr("certifi.where", lambda: str(tmp_path / "roots.pem"))
    assert missing_issuer(chain) is None
