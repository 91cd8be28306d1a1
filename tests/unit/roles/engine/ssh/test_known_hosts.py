"""Test that known_hosts files are read as ssh reads them."""

from pathlib import Path

import pytest
from paramiko import ECDSAKey, PKey, RSAKey

from roles.engine.ssh.known_hosts import known_hosts

KEYS = {name: ECDSAKey.generate() for name in ("app1", "authority", "lost")}
RSA = RSAKey.generate(1024)


def line(names: str, key: PKey) -> str:
    return f"{names} {key.get_name()} {key.get_base64()}\n"


LINES = [
    "# mine\n\nnonsense\nbad ssh-rsa AAA\n",
    "@cert-authority " + line("*.example", KEYS["authority"]),
    "@revoked " + line("*", KEYS["lost"]),
    line("lost.example", KEYS["lost"]),
    line("*.shop.example,!old.shop.example,[192.0.2.?]:2222", KEYS["app1"]),
    line("rsa.example", RSA),
]


@pytest.mark.parametrize(
    ("name", "is_known"),
    [
        ("app1.shop.example", True),
        ("APP1.shop.example", True),
        ("old.shop.example", False),
        ("[192.0.2.7]:2222", True),
        ("192.0.2.7", False),
        ("lost.example", False),
        ("www.example", False),
    ],
)
def test_lookup_supports_patterns_and_skips_unusable_lines(
    tmp_path: Path, name: str, is_known: bool
) -> None:
    file = tmp_path / "known_hosts"
    file.write_text("".join(LINES))
    keys = known_hosts((str(file), "nowhere")).lookup(name)
    assert (keys == {KEYS["app1"].get_name(): KEYS["app1"]}) is is_known
    assert (keys is None) is not is_known


def test_rsa_key_is_requested_with_its_sha2_signature(tmp_path: Path) -> None:
    file = tmp_path / "known_hosts"
    file.write_text("".join(LINES))
    keys = known_hosts((str(file),)).lookup("rsa.example")
    assert keys and keys.keys() == ["rsa-sha2-512"] and keys["ssh-rsa"] == RSA
