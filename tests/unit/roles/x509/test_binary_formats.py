"""A certificate or key in a binary format is refused with a command that converts it."""

import re
import shlex
import subprocess
from types import SimpleNamespace

import pytest

from roles.engine.errors import RefusedError
from roles.x509.local_files import read_pair
from roles.x509.pem import public_key_of
from tests.unit.doubles.certificates import make_certificate

MADE = make_certificate("shop.example")
PKCS12 = "pkcs12 -export -in certificate.pem -inkey key.pem -passout pass:secret"


@pytest.mark.parametrize(
    ("setting", "export", "kind"),
    [
        ("tls_certificate", "x509 -in certificate.pem -outform der", "DER"),
        ("tls_certificate", "crl2pkcs7 -nocrl -certfile certificate.pem -outform der", "PKCS #7"),
        ("tls_certificate", PKCS12, "PKCS #12"),
        ("tls_key", "pkey -in key.pem -outform der", "DER"),
        ("tls_key", PKCS12, "PKCS #12"),
    ],
)
def test_advised_command_gives_a_usable_file(tmp_path, monkeypatch, setting, export, kind):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "certificate.pem").write_bytes(MADE.certificate)
    (tmp_path / "key.pem").write_bytes(MADE.key)
    subprocess.run(["openssl", *export.split(), "-out", "my shop.bin"], check=True)
    files = {"tls_certificate": "certificate.pem", "tls_key": "key.pem"}

    with pytest.raises(RefusedError, match=f"^{setting} .* the file is {kind}") as refused:
        read_pair(SimpleNamespace(**files | {setting: "my shop.bin"}), "tls")
    command = shlex.split(re.search("`(.*)`", str(refused.value))[1])
    password = ["-passin", "pass:secret"] if export == PKCS12 else []
    subprocess.run([*command, *password], check=True)

    chain, key = read_pair(SimpleNamespace(**files | {setting: command[-1]}), "tls")
    assert (chain, public_key_of(key)) == (MADE.certificate, public_key_of(MADE.key))
