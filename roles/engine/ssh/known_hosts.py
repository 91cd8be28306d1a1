"""Parses known_hosts files as OpenSSH does.

pyinfra's parser stops at the first line that it can't read, and doesn't support host patterns.
"""

import re
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from os.path import expanduser, isfile
from pathlib import Path

from paramiko import HostKeys, MissingHostKeyPolicy, PKey, SSHClient, SSHException
from paramiko.hostkeys import HostKeyEntry, InvalidHostKey

from roles.engine.text_files import read_text

# How a binary key revocation list (KRL) begins.
KRL_MAGIC = b"SSHKRL\n\0"
# The signature algorithm to request for an RSA host key. By default, paramiko would request ssh-rsa
# (SHA-1), which current servers disable. The server would then present a key of another type, which
# may not be in known_hosts.
SIGNATURES = {"ssh-rsa": "rsa-sha2-512"}


class RevocationError(SSHException):
    """A host's key is revoked, or the list of revoked keys can't be read."""


class KeysOfHost(dict[str, PKey]):
    """The keys of a host by their type."""

    def keys(self) -> list[str]:  # type: ignore[override]
        """Return the host key algorithms that paramiko should request from the server."""
        return [SIGNATURES.get(name, name) for name in self]


class KnownHosts(HostKeys):
    """The lines of known_hosts files.

    `revoked` maps each key that is marked @revoked, in base64, to the file that says so.
    `revocation_lists` are the files of ssh's option RevokedHostKeys.
    """

    def __init__(
        self,
        entries: Sequence[HostKeyEntry],
        revoked: Mapping[str, str],
        revocation_lists: Sequence[str],
    ) -> None:
        super().__init__()
        self.entries, self.revoked, self.revocation_lists = entries, revoked, revocation_lists

    def lookup(self, hostname: str) -> KeysOfHost | None:  # type: ignore[override]
        """Return the keys of a host that aren't revoked; None if there are none."""
        keys = [entry.key for entry in self.entries if _is_for(hostname, entry.hostnames)]
        valid = [key for key in keys if not self.revocation(key)]
        return KeysOfHost((key.get_name(), key) for key in valid[::-1]) or None

    def revocation(self, key: PKey) -> str | None:
        """Return why a key counts as revoked, with advice; None if it doesn't."""
        source = self.revoked.get(key.get_base64())
        for file in self.revocation_lists:
            try:
                source = file if _is_listed(key, file) else source
            except OSError as error:
                # ssh, too, refuses every host in this case.
                return (
                    f"{file} can't be read ({error.strerror or error}). Repair that file, or "
                    "correct RevokedHostKeys in ssh's configuration."
                )
        return source and (
            f"{key.fingerprint} is revoked in {source}. Give the host a new key, and add that one "
            "(session-cluster host-keys INVENTORY)."
        )


class UnlessRevoked(MissingHostKeyPolicy):
    """Refuses a revoked key, which a `policy` such as accept-new would take for a new one."""

    def __init__(self, policy: MissingHostKeyPolicy, keys: KnownHosts) -> None:
        self._policy, self._keys = policy, keys

    def missing_host_key(self, client: SSHClient, hostname: str, key: PKey) -> None:
        if reason := self._keys.revocation(key):
            raise RevocationError(reason)
        self._policy.missing_host_key(client, hostname, key)


def _is_listed(key: PKey, file: str) -> bool:
    """Return whether a KRL or a text file of public keys contains a key; raises OSError."""
    content = Path(file).read_bytes()
    if not content.startswith(KRL_MAGIC):
        lines = (line for line in content.splitlines() if not line.lstrip().startswith(b"#"))
        return any(key.get_base64().encode() in line.split() for line in lines)
    result = subprocess.run(
        ["ssh-keygen", "-Q", "-f", file, "/dev/stdin"],
        input=f"{key.get_name()} {key.get_base64()}\n".encode(),
        capture_output=True,
        check=False,
    )
    if result.returncode not in (0, 1):
        raise OSError(" ".join(result.stderr.decode(errors="replace").split()))
    return result.returncode == 1


def _is_for(hostname: str, patterns: Sequence[str]) -> bool:
    """Return whether a line's patterns match the host. * and ? are wildcards, and ! negates."""
    matching = [pattern for pattern in patterns if _matches(hostname, pattern.removeprefix("!"))]
    return bool(matching) and not any(pattern.startswith("!") for pattern in matching)


def _matches(hostname: str, pattern: str) -> bool:
    if pattern.startswith("|1|"):
        return HostKeys.hash_host(hostname, pattern) == pattern
    wanted = re.escape(pattern.lower()).replace(r"\*", ".*").replace(r"\?", ".")
    return re.fullmatch(wanted, hostname.lower()) is not None


def known_hosts(files: Sequence[str], revocation_lists: Sequence[str] = ()) -> KnownHosts:
    """Parse the given known_hosts files."""
    lines = [(file, line.split()) for file in files for line in _lines(file)]
    revoked = {line[3]: file for file, line in lines if line[0] == "@revoked" and len(line) > 3}
    # This also drops @cert-authority lines, because pyinfra doesn't support host certificates.
    entries = [entry for _, line in lines if not line[0].startswith("@") for entry in _entry(line)]
    return KnownHosts(entries, revoked, revocation_lists)


def _lines(file: str) -> Iterator[str]:
    path = Path(expanduser(file))
    if not isfile(path):
        return
    for line in read_text(path).splitlines():
        if line.strip() and not line.lstrip().startswith("#"):
            yield line


def _entry(line: Sequence[str]) -> list[HostKeyEntry]:
    try:
        entry = HostKeyEntry.from_line(" ".join(line))
    except (SSHException, InvalidHostKey):
        return []
    return [entry] if entry else []
