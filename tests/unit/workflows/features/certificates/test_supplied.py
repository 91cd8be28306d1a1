"""The operator's certificate files on this machine, checked before any host is contacted."""

from pathlib import Path

import pytest

from roles.engine.errors import RefusedError
from session_cluster.features.certificates.settings import CertificateSettings
from session_cluster.features.certificates.supplied import check_certificate
from tests.unit.doubles.certificates import make_certificate
from tests.unit.doubles.role import role_settings

NAMES = ["shop.example"]


@pytest.mark.parametrize(
    ("certificate", "key", "message"),
    [
        ("nonsense", "key", "is not a PEM certificate: expected one, followed by its chain."),
        ("key", "key", "is not a PEM certificate"),
        ("certificate", "nonsense", "not a readable PEM key."),
        ("certificate", "certificate", "not a readable PEM key."),
        (
            "certificate",
            "encrypted",
            "the key has a password, which can't be entered at boot",
        ),
        ("missing", "key", "that file can't be read (No such file or directory)"),
        ("certificate", "missing", "that file can't be read (No such file or directory)"),
    ],
)
def test_unusable_certificate_or_key_is_refused(
    tmp_path: Path, certificate: str, key: str, message: str
) -> None:
    made = make_certificate(*NAMES)
    (tmp_path / "certificate").write_bytes(made.certificate)
    (tmp_path / "key").write_bytes(made.key)
    (tmp_path / "encrypted").write_bytes(made.encrypted_key)
    (tmp_path / "nonsense").write_text("nonsense")
    files = {"tls_certificate": f"{tmp_path}/{certificate}", "tls_key": f"{tmp_path}/{key}"}
    settings = role_settings(CertificateSettings, tls="files", server_names=NAMES, **files)
    with pytest.raises(RefusedError) as refused:
        check_certificate(settings)
    assert message in str(refused.value) and f"{tmp_path}" in str(refused.value)
    assert "PRIVATE" not in str(refused.value)


def test_files_on_load_balancers_are_not_read_on_this_machine() -> None:
    files = {"tls_certificate": "host:/etc/ssl/a.pem", "tls_key": "host:/etc/ssl/a.key"}
    check_certificate(role_settings(CertificateSettings, tls="files", server_names=NAMES, **files))
    check_certificate(role_settings(CertificateSettings))
