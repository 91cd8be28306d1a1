"""The kit and OpenSSH's client accept and refuse the same host keys.

To compare with another version of OpenSSH, put its programs first on PATH.
"""

import subprocess
from io import StringIO

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from paramiko import ECDSAKey, Ed25519Key, HostKeys, RSAKey

from tests.unit.doubles.ssh_server import LOOPBACK, ssh_server
from tests.unit.roles.engine.ssh.test_connection_advice import advice


def ed25519_key():
    text = Ed25519PrivateKey.generate().private_bytes(
        Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()
    )
    return Ed25519Key(file_obj=StringIO(text.decode()))


# The server has the first two keys.
KEYS = {
    "key": ed25519_key(),
    "rsa": RSAKey.generate(2048),
    "old": ed25519_key(),
    "old_rsa": RSAKey.generate(2048),
    "ecdsa": ECDSAKey.generate(),
}
PUBLIC = {name: f"{key.get_name()} {key.get_base64()}" for name, key in KEYS.items()}
REVOCATION_LISTS = {
    "key.txt": "# Lost\n\n  {key} comment\n",
    "old.txt": "{old}\n",
    "empty.txt": "",
    "damaged.txt": "host {old}\n",
}
# What is expected, the lines of known_hosts, and further lines of ssh's configuration. A `new` host
# is accepted only with accept-new.
CASES = {
    "listed": ("known", "{host} {key}", ""),
    "not listed": ("new", "", ""),
    "changed": ("refused", "{host} {old}", ""),
    "only another type": ("refused", "{host} {ecdsa}", ""),
    "old and new key": ("known", "{host} {old}\n{host} {key}", ""),
    "new and old key": ("known", "{host} {key}\n{host} {old}", ""),
    "only RSA": ("known", "{host} {rsa}", ""),
    "RSA and a type that the host lacks": ("known", "{host} {rsa}\n{host} {ecdsa}", ""),
    "outdated RSA key first": ("known", "{host} {old_rsa}\n{host} {key}", ""),
    "outdated RSA key last": ("known", "{host} {key}\n{host} {old_rsa}", ""),
    "outdated key of the preferred type": ("refused", "{host} {old}\n{host} {rsa}", ""),
    "excluded type": ("known", "{host} {old}\n{host} {rsa}", "HostKeyAlgorithms -ssh-ed25519*"),
    "hashed": ("known", "{hashed} {key}", ""),
    "tabs, a comment and CRLF": ("known", "# Mine\r\n\r\n\t{host}\t{key} of app1\r", ""),
    "wildcards": ("known", "other,[127.0.0.?]:* {key}", ""),
    "negated": ("new", "*,!{host},!127.0.0.1 {key}", ""),
    "without the port": ("known", "127.0.0.1 {key}", ""),
    "another key without the port": ("new", "127.0.0.1 {old}", ""),
    "changed, but known without the port": ("refused", "127.0.0.1 {key}\n{host} {old}", ""),
    "revoked without the port": ("new", "127.0.0.1 {key}\n@revoked 127.0.0.1 {key}", ""),
    "another port": ("new", "[127.0.0.1]:1 {key}", ""),
    "alias": ("known", "Shop {key}\n{host} {old}", "HostKeyAlias SHOP"),
    "not under the alias": ("new", "{host} {key}\n127.0.0.1 {key}", "HostKeyAlias shop"),
    "changed under the alias": ("refused", "shop {old}\n{host} {key}", "HostKeyAlias shop"),
    "damaged hashes": ("known", "|1|abc|def {old}\n|1|YWJj|x {old}\n|1| {old}\n{host} {key}", ""),
    "damaged lines": ("known", "nonsense\n@revoked\n{host}\n{host} ssh-rsa AAA\n{host} {key}", ""),
    "only a truncated key": ("new", "{host} {key:.60}", ""),
    "wrong name of the type": ("new", "{host} ssh-rsa {blob}", ""),
    "an authority": ("new", "@cert-authority * {key}", ""),
    "an unknown marker": ("new", "@trusted {host} {key}", ""),
    "@revoked": ("refused", "{host} {key}\n@revoked * {key}", ""),
    "@revoked, and not listed": ("refused", "@revoked * {key}", ""),
    "@revoked for another host": ("known", "{host} {key}\n@revoked other {key}", ""),
    "successor of a revoked key": ("refused", "{host} {old}\n@revoked * {old}", ""),
    "in a text list": ("refused", "{host} {key}", "RevokedHostKeys {folder}/key.txt"),
    "not in a text list": ("known", "{host} {key}", "RevokedHostKeys {folder}/old.txt"),
    "empty list": ("known", "{host} {key}", "RevokedHostKeys {folder}/empty.txt"),
    "damaged text list": ("refused", "{host} {key}", "RevokedHostKeys {folder}/damaged.txt"),
    "missing list": ("refused", "{host} {key}", "RevokedHostKeys {folder}/missing"),
    "no list": ("known", "{host} {key}", "RevokedHostKeys none"),
    "in a KRL": ("refused", "{host} {key}", "RevokedHostKeys {folder}/key.krl"),
    "not in a KRL": ("known", "{host} {key}", "RevokedHostKeys {folder}/old.krl"),
    "global file": (
        "known",
        "{host} {key}",
        "UserKnownHostsFile none\nGlobalKnownHostsFile {folder}/{file}",
    ),
    "second file": ("known", "{host} {key}", "UserKnownHostsFile {folder}/missing {folder}/{file}"),
    "tokens": ("known", "{host} {key}", "UserKnownHostsFile {folder}/%h"),
}
USUAL_OPTIONS = """
UserKnownHostsFile {folder}/{file}
GlobalKnownHostsFile none
IdentityFile {folder}/missing
IdentityAgent none
"""


def write_files(folder, port, lines, options):
    host = f"[{LOOPBACK}]:{port}"
    values = PUBLIC | {"host": host, "hashed": HostKeys.hash_host(host), "file": LOOPBACK}
    values |= {"folder": folder, "blob": KEYS["key"].get_base64()}
    files = {LOOPBACK: f"{lines}\n", "config": options + USUAL_OPTIONS, **REVOCATION_LISTS}
    for name, text in files.items():
        (folder / name).write_text(text.format(**values))
    for name in ("key", "old"):
        if f"{name}.krl" in options:
            make_list = ["ssh-keygen", "-qkf", folder / f"{name}.krl", "-"]
            subprocess.run(make_list, input=f"{PUBLIC[name]}\n", text=True, check=True)


def ssh_accepts(folder, port, checking):
    options = ["-F", folder / "config", "-oBatchMode=yes", f"-oStrictHostKeyChecking={checking}"]
    command = ["ssh", *options, "-p", str(port), LOOPBACK, "true"]
    ended = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    return "Permission denied" in ended.stderr


def kit_accepts(folder, port, checking):
    data = {"ssh_known_hosts_file": "", "ssh_strict_host_key_checking": checking}
    return "refuses the login" in advice(port, folder / LOOPBACK, **data)


@pytest.mark.parametrize("checking", ["yes", "accept-new"])
@pytest.mark.parametrize("case", CASES)
def test_kit_trusts_the_same_keys_as_ssh(tmp_path, case, checking):
    expected, lines, options = CASES[case]
    found = {}
    for accepts in (ssh_accepts, kit_accepts):
        with ssh_server(KEYS["key"], other_keys=[KEYS["rsa"]]) as port:
            write_files(tmp_path, port, lines, options)
            found[accepts.__name__] = accepts(tmp_path, port, checking)
    is_accepted = expected == "known" or (expected, checking) == ("new", "accept-new")
    assert found == dict.fromkeys(found, is_accepted)


def test_new_key_is_saved_under_the_name_that_ssh_looks_for(tmp_path):
    with ssh_server(KEYS["key"]) as port:
        write_files(tmp_path, port, "", "HostKeyAlias shop")
        assert kit_accepts(tmp_path, port, "accept-new")
    with ssh_server(KEYS["key"]) as port:
        assert ssh_accepts(tmp_path, port, "yes")
