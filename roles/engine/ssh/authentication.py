"""Authenticates a paramiko connection with the keys, certificates and prompts that ssh would use.

By itself, paramiko neither prompts for passphrases nor reads PKCS#8 keys. In addition, pyinfra
gives paramiko only one key file.
"""

import os
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from copy import copy
from functools import cache, partial
from io import StringIO
from os.path import expanduser, isfile
from pathlib import Path
from typing import Any

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
    load_ssh_private_key,
)
from paramiko import (
    AuthenticationException,
    BadAuthenticationType,
    ECDSAKey,
    Ed25519Key,
    PasswordRequiredException,
    PKey,
    RSAKey,
    SSHException,
    Transport,
)
from paramiko.pkey import PublicBlob

from roles.engine.folders import BASE
from roles.engine.pyinfra_internals import ssh_agent_keys
from roles.engine.ssh.prompts import PROMPTS, can_prompt, passphrase_prompt, password_prompts
from roles.engine.ssh.route import SshRoute

DEFAULT_KEYS = ("~/.ssh/id_rsa", "~/.ssh/id_ecdsa", "~/.ssh/id_ed25519")
PROMPT_ATTEMPTS = 3


@cache
def read_key(file: str, passphrase: str = "") -> PKey | None:
    """Return a private key; None if the file has none, or if the passphrase is wrong.

    Raises PasswordRequiredException if the key is encrypted, and there is no passphrase.
    """
    for load in (load_ssh_private_key, load_pem_private_key):
        try:
            key = load(Path(file).read_bytes(), os.fsencode(passphrase) or None)
            text = key.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()).decode()
        except TypeError:
            raise PasswordRequiredException(file) from None
        except (OSError, ValueError, UnsupportedAlgorithm):
            continue
        if isinstance(key, RSAPrivateKey):
            return RSAKey(key=key)
        if isinstance(key, EllipticCurvePrivateKey):
            return ECDSAKey(vals=(key, key.public_key()))
        with suppress(SSHException):
            return Ed25519Key.from_private_key(StringIO(text))
    return None


@cache
def _fingerprint(file: str) -> str:
    """Return the fingerprint of the key in a file. ssh-keygen needs no passphrase for that."""
    with suppress(OSError, IndexError):
        result = subprocess.run(["ssh-keygen", "-lf", file], capture_output=True, check=False)
        return result.stdout.split()[1].decode()
    return ""


def inventory_key(data: Mapping[str, Any]) -> str:
    """Return the absolute path of a host's ssh_key, or "" if the setting is unset."""
    return str(BASE / expanduser(data["ssh_key"])) if data.get("ssh_key") else ""


class Authentication:
    """Authenticates one connection. An instance is passed to paramiko as `auth_strategy`.

    `data` holds pyinfra's ssh_* settings for the host.
    """

    def __init__(self, route: SshRoute, data: Mapping[str, Any]) -> None:
        self._route, self._data = route, data
        # The encrypted key files whose passphrase was missing or wrong.
        self.locked_files: list[str] = []
        # The number of keys in the SSH agent, if they have used up the server's login attempts.
        self.too_many_keys = 0
        self._offered: set[str] = set()
        self._encrypted_files: list[str] = []
        self._default_files: list[str] = []
        if key := inventory_key(data):
            self._named_files = [key]
            return
        # Find out whether the user has configured any key files. `route.options` is the output of
        # `ssh -G`, which lists the default files if no IdentityFile is configured. So a list that
        # includes all of DEFAULT_KEYS is taken to mean that the user has configured no key.
        lists_defaults = set(DEFAULT_KEYS) <= set(route.options.get("identityfile", ()))
        files = route.paths("identityfile")
        self._named_files = [] if lists_defaults else files
        if data["ssh_look_for_keys"]:
            self._default_files = files if lists_defaults else list(map(expanduser, DEFAULT_KEYS))

    def authenticate(self, transport: Transport) -> None:
        """Try each login method in turn, and raise AuthenticationException if none succeeds."""
        allowed: Sequence[str] = ("publickey", "password", "keyboard-interactive")
        with ssh_agent_keys(self._agent_socket()) as agent_keys:
            for method, attempts in self._attempts(transport, agent_keys):
                while method in allowed and transport.is_active():
                    if (attempt := next(attempts, None)) is None:
                        break
                    try:
                        # With two-factor login, the server returns the methods for the next factor.
                        allowed = attempt()
                    except BadAuthenticationType as error:
                        allowed = error.allowed_types
                    except SSHException:
                        continue
        if not transport.is_authenticated():
            offered = sum(key.fingerprint in self._offered for key in agent_keys)
            if offered > 1 and not transport.is_active():
                self.too_many_keys = len(agent_keys)
            raise AuthenticationException(f"no login as {self._route.user}")

    def _attempts(
        self, transport: Transport, agent_keys: Sequence[PKey]
    ) -> Iterator[tuple[str, Iterator[Callable[[], Sequence[str]]]]]:
        """Yield pairs of a login method and an iterator over the attempts with that method.

        The iterators are lazy, so the user is only prompted if the earlier attempts have failed.
        """
        user = self._route.user

        def offers(keys: Iterator[PKey]) -> Iterator[Callable[[], Sequence[str]]]:
            for key in keys:
                self._offered.add(key.fingerprint)
                for each in (*self._certified(key), key):
                    yield partial(transport.auth_publickey, user, each)

        yield "publickey", offers(self._keys_before_password(agent_keys))
        # Find out which login methods the server accepts, so that the user isn't prompted in vain.
        # `auth_none` tries to log in without credentials. A server that rejects this attempt
        # responds with its list of methods.
        yield "password", iter([partial(transport.auth_none, user)])
        if password := self._data["ssh_password"]:
            # Try the configured password only once, by giving "password" and "keyboard-interactive"
            # the same iterator. paramiko's `auth_password` handles either login method.
            once = iter([partial(transport.auth_password, user, password)])
            yield from (("password", once), ("keyboard-interactive", once))
        yield "publickey", offers(self._unlocked_keys())
        if can_prompt() and self._route.option("batchmode") != "yes":
            answer = partial(transport.auth_interactive, user, self._answer_server)
            yield "keyboard-interactive", iter([answer] * PROMPT_ATTEMPTS)
            yield "password", iter([partial(self._send_password, transport)] * PROMPT_ATTEMPTS)

    def _agent_socket(self) -> str:
        path = next(iter(self._route.paths("identityagent")), "SSH_AUTH_SOCK")
        if path == "none" or not (self._data["ssh_allow_agent"] or self._data["ssh_key"]):
            return ""
        return os.environ.get(path, "") if path == "SSH_AUTH_SOCK" else path

    def _keys_before_password(self, agent_keys: Sequence[PKey]) -> Iterator[PKey]:
        """Yield the keys to try before any password, starting with the configured keys.

        By default, sshd disconnects after six rejected keys. If unrelated keys from the ssh-agent
        came first, they could use up all six attempts.
        """
        yield from self._unencrypted_keys(self._named_files)
        named = {_fingerprint(file) for file in self._named_files if agent_keys}
        yield from (key for key in agent_keys if key.fingerprint in named)
        if self._data["ssh_key"] or self._route.option("identitiesonly") == "yes":
            yield from self._unlocked_keys()
        if not self._data["ssh_key"]:
            yield from (key for key in agent_keys if key.fingerprint not in named)
            yield from self._unencrypted_keys(self._default_files)

    def _unencrypted_keys(self, files: Sequence[str]) -> Iterator[PKey]:
        for file in files:
            try:
                if key := read_key(file):
                    yield key
            except PasswordRequiredException:
                self._encrypted_files.append(file)

    def _unlocked_keys(self) -> Iterator[PKey]:
        while self._encrypted_files:
            file = self._encrypted_files.pop(0)
            if key := self._unlock(file):
                yield key
            else:
                self.locked_files.append(file)

    def _unlock(self, file: str) -> PKey | None:
        if passphrase := self._data["ssh_key_password"]:
            return read_key(file, passphrase)
        for _ in range(PROMPT_ATTEMPTS):
            if not (passphrase := PROMPTS.ask(self, passphrase_prompt(file))):
                break
            if key := read_key(file, passphrase):
                return key
        return None

    def _certified(self, key: PKey) -> Iterator[PKey]:
        """Yield a copy of the key for each of its certificate files."""
        beside_keys = (f"{file}-cert.pub" for file in self._named_files + self._default_files)
        for file in dict.fromkeys([*self._route.paths("certificatefile"), *beside_keys]):
            if isfile(file) and _fingerprint(file) == key.fingerprint:
                certified = copy(key)
                certified.public_blob = PublicBlob.from_file(file)
                yield certified

    def _answer_server(
        self, title: str, text: str, questions: Sequence[tuple[str, bool]]
    ) -> list[str]:
        # Prefix each question with user@host, so that a malicious server can't imitate the local
        # prompt for a key's passphrase.
        login = f"({self._route.user}@{self._route.address})"
        return [PROMPTS.ask(self, f"{login} {question}") for question, _ in questions]

    def _send_password(self, transport: Transport) -> Sequence[str]:
        password = PROMPTS.ask(self, password_prompts(self._route)[0])
        return transport.auth_password(self._route.user, password, fallback=False)
