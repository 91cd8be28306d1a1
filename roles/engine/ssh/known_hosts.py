"""Parses known_hosts files as OpenSSH does.

pyinfra's parser stops at the first line that it can't read, and doesn't support host patterns.
"""

import re
from collections.abc import Iterator, Sequence
from os.path import expanduser, isfile
from pathlib import Path

from paramiko import HostKeys, PKey, SSHException
from paramiko.hostkeys import HostKeyEntry, InvalidHostKey

from roles.engine.text_files import read_text

SYSTEM_KNOWN_HOSTS = ("/etc/ssh/ssh_known_hosts", "/etc/ssh/ssh_known_hosts2")
# The signature algorithm to request for an RSA host key. By default, paramiko would request ssh-rsa
# (SHA-1), which current servers disable. The server would then present a key of another type, which
# may not be in known_hosts.
SIGNATURES = {"ssh-rsa": "rsa-sha2-512"}


class KeysOfHost(dict[str, PKey]):
    """The keys of a host by their type."""

    def keys(self) -> list[str]:  # type: ignore[override]
        """Return the host key algorithms that paramiko should request from the server."""
        return [SIGNATURES.get(name, name) for name in self]


class KnownHosts(HostKeys):
    """The lines of known_hosts files."""

    def __init__(self, entries: Sequence[HostKeyEntry]) -> None:
        super().__init__()
        self.entries = entries

    def lookup(self, hostname: str) -> KeysOfHost | None:  # type: ignore[override]
        """Return the keys of a host; None if it is unknown."""
        entries = [entry for entry in self.entries if _is_for(hostname, entry.hostnames)]
        return KeysOfHost((entry.key.get_name(), entry.key) for entry in entries[::-1]) or None


def _is_for(hostname: str, patterns: Sequence[str]) -> bool:
    """Return whether a line's patterns match the host. * and ? are wildcards, and ! negates."""
    matching = [pattern for pattern in patterns if _matches(hostname, pattern.removeprefix("!"))]
    return bool(matching) and not any(pattern.startswith("!") for pattern in matching)


def _matches(hostname: str, pattern: str) -> bool:
    if pattern.startswith("|1|"):
        return HostKeys.hash_host(hostname, pattern) == pattern
    wanted = re.escape(pattern.lower()).replace(r"\*", ".*").replace(r"\?", ".")
    return re.fullmatch(wanted, hostname.lower()) is not None


def known_hosts(files: Sequence[str]) -> KnownHosts:
    """Parse the given known_hosts files and the system-wide files, omitting revoked keys."""
    lines = [line.split() for file in (*files, *SYSTEM_KNOWN_HOSTS) for line in _lines(file)]
    revoked = {line[3] for line in lines if line[0] == "@revoked" and len(line) > 3}
    # Drop the revoked keys, and all lines that start with a marker such as @revoked. This also
    # drops @cert-authority lines, because pyinfra doesn't support host certificates.
    usable = [line for line in lines if not line[0].startswith("@") and revoked.isdisjoint(line)]
    return KnownHosts([entry for line in usable for entry in _entry(line)])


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
