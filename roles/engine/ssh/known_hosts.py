"""Decides whether a host's SSH key is trusted, as OpenSSH's client does.

The files are parsed here, because a deploy also works on a machine without OpenSSH, and pyinfra's
parser stops at the first line that it can't read. .github/details/hosts.md lists what differs from
ssh.
"""

import re
import subprocess
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from os.path import expanduser, isfile
from pathlib import Path

from paramiko import (
    BadHostKeyException,
    HostKeys,
    MissingHostKeyPolicy,
    PKey,
    SSHClient,
    SSHException,
)
from paramiko.hostkeys import HostKeyEntry, InvalidHostKey
from paramiko.pkey import PublicBlob

from roles.engine.ssh.route import SshRoute
from roles.engine.text_files import ascii_text

# How a binary key revocation list (KRL) begins.
KRL_MAGIC = b"SSHKRL\n\0"
# The type of key for each algorithm that is not named after its key.
KEY_TYPES = {"rsa-sha2-512": "ssh-rsa", "rsa-sha2-256": "ssh-rsa"}
REVOKED = "@revoked"
# A salt and a hash of 20 bytes each, in base64.
HASHED_NAME = re.compile(r"\|1(\|[A-Za-z0-9+/]{27}=){2}")


class RevocationError(SSHException):
    """A host's key is revoked, or the list of revoked keys can't be read."""


@dataclass(frozen=True)
class Entry:
    """A line of a known_hosts file."""

    file: str
    key: PKey
    is_revoked: bool


class KnownHost:
    """What the known_hosts files and the revocation lists say about one host."""

    def __init__(self, route: SshRoute) -> None:
        self.route = route
        self._entries = _entries(route, route.known_name)

    @property
    def keys(self) -> list[PKey]:
        """Return the keys that are listed for the host. Some may be revoked elsewhere."""
        return [entry.key for entry in self._entries if not entry.is_revoked]

    def lists(self, key: PKey) -> bool:
        """Return whether `key` is known as the host's. Ask `revocation` before trusting it."""
        if self.keys or self.route.option("hostkeyalias"):
            return key in self.keys
        # If nothing is known about [address]:port, ssh tries the address without the port.
        same = [entry for entry in _entries(self.route, self.route.address) if entry.key == key]
        return bool(same) and not any(entry.is_revoked for entry in same)

    def revocation(self, key: PKey) -> str | None:
        """Return why a key counts as revoked, with advice; None if it doesn't."""
        sources = [entry.file for entry in self._entries if entry.is_revoked and entry.key == key]
        for file in self.route.revocation_lists:
            try:
                sources += [file] if _is_listed(key, file) else []
            except OSError as error:
                # ssh, too, refuses every host in this case.
                return (
                    f"{file} can't be read ({error.strerror or error}). Repair that file, or "
                    "correct RevokedHostKeys in ssh's configuration."
                )
        if not sources:
            return None
        return (
            f"{key.fingerprint} is revoked in {sources[0]}. Give the host a new key, and add that "
            "one (session-cluster host-keys INVENTORY)."
        )

    def algorithms(self, supported: Sequence[str]) -> list[str]:
        """Return the host key algorithms to ask for: ssh's, with those of known keys first.

        A host has keys of several types, and presents the first one that the client asks for.
        """
        configured = self.route.option("hostkeyalgorithms").split(",")
        usable = [name for name in configured if name in supported] or supported
        known = {key.get_name() for key in self.keys}
        return sorted(usable, key=lambda name: KEY_TYPES.get(name, name) not in known)


class HostKeyPolicy(MissingHostKeyPolicy):
    """Checks the key that a host presents, and leaves an unknown host to the policy `for_new`.

    paramiko calls this for every host, because its client is given no keys. Its own check knows
    only one key of each type.
    """

    def __init__(self, known: KnownHost, for_new: MissingHostKeyPolicy) -> None:
        self._known, self._for_new = known, for_new

    def missing_host_key(self, client: SSHClient, hostname: str, key: PKey) -> None:
        known = self._known
        if reason := known.revocation(key):
            raise RevocationError(reason)
        if known.lists(key):
            return
        if known.keys:
            raise BadHostKeyException(hostname, key, known.keys[0])
        self._for_new.missing_host_key(client, known.route.known_name, key)


def _is_listed(key: PKey, file: str) -> bool:
    """Return whether a KRL or a text file of public keys contains a key; raises OSError."""
    if not Path(file).read_bytes().startswith(KRL_MAGIC):
        try:
            blobs = [PublicBlob.from_string(line).key_blob for line in _lines(file)]
        except ValueError:
            raise OSError("it has a line that is not a public key") from None
        return key.asbytes() in blobs
    result = subprocess.run(
        ["ssh-keygen", "-Q", "-f", file, "/dev/stdin"],
        input=f"{key.get_name()} {key.get_base64()}\n".encode(),
        capture_output=True,
        check=False,
    )
    if result.returncode not in (0, 1):
        raise OSError(" ".join(result.stderr.decode(errors="replace").split()))
    return result.returncode == 1


def _entries(route: SshRoute, name: str) -> list[Entry]:
    """Return the usable lines for a name. Those with @cert-authority never match."""
    entries = []
    for file in filter(isfile, map(expanduser, route.known_hosts + route.system_known_hosts)):
        for words in map(str.split, _lines(file)):
            is_revoked = words[0] == REVOKED
            hosts, *key_fields = words[1:] if is_revoked and words[1:] else words
            if _is_for(name, hosts) and (key := _key(key_fields)):
                entries.append(Entry(file, key, is_revoked))
    return entries


def _key(fields: Sequence[str]) -> PKey | None:
    """Return the key of a type and its base64 text; None if it is damaged or of an unknown type."""
    try:
        parsed = HostKeyEntry.from_line(" ".join(["host", *fields]))
    except (ValueError, SSHException, InvalidHostKey):
        return None
    # paramiko fills up a truncated key with zeros.
    return parsed.key if parsed and parsed.key.get_base64() == fields[1] else None


def _is_for(name: str, hosts: str) -> bool:
    """Return whether a line's hosts include `name`. * and ? are wildcards, and ! negates."""
    if HASHED_NAME.fullmatch(hosts):
        return HostKeys.hash_host(name, hosts) == hosts
    matching = [each for each in hosts.split(",") if _matches(name, each.removeprefix("!"))]
    return bool(matching) and not any(each.startswith("!") for each in matching)


def _matches(name: str, pattern: str) -> bool:
    wanted = re.escape(pattern.lower()).replace(r"\*", ".*").replace(r"\?", ".")
    return re.fullmatch(wanted, name.lower()) is not None


def _lines(file: str) -> Iterator[str]:
    for line in map(str.strip, ascii_text(Path(file).read_bytes()).splitlines()):
        if line and not line.startswith("#"):
            yield line
