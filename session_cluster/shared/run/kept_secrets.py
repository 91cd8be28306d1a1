"""Puts today's secrets into the files of an earlier revision, so that a leaked one stays replaced.

The secrets are the variables that `app_secrets` and `app_env_file` declare, and the keys in
`app_files`. These functions are pure.
"""

import re
from collections.abc import Mapping, Set
from dataclasses import dataclass, replace

from roles.agent.slots.environment import EXCLUDE
from roles.agent.slots.environment_file import APP_FILES, SECRETS, Environment
from roles.app.own_files import configuration_in, files_sum
from session_cluster.shared.run.revision_files import RevisionFiles

PEM_MARKER = b"-----BEGIN "
# How a file begins in the formats JKS, JCEKS and ASN.1, which includes PKCS #12.
KEYSTORE_SIGNATURE = re.compile(rb"\xfe\xed\xfe\xed|\xce\xce\xce\xce|\x30[\x80-\x83]")


@dataclass(frozen=True, repr=False)
class Secrets:
    """The secrets of a revision: the values of variables, and the contents of key files."""

    variables: Mapping[str, str]
    files: Mapping[str, bytes]

    @property
    def by_name(self) -> dict[str, str | bytes]:
        return {**self.variables, **self.files}

    def differing_from(self, other: "Secrets") -> list[str]:
        """Return the names of the secrets that `other` lacks, or has with another value."""
        others = other.by_name
        return sorted(name for name, value in self.by_name.items() if others.get(name) != value)

    def only(self, names: Set[str]) -> "Secrets":
        return Secrets(
            {name: value for name, value in self.variables.items() if name in names},
            {name: content for name, content in self.files.items() if name in names},
        )

    def updated(self, newer: "Secrets") -> "Secrets":
        return Secrets({**self.variables, **newer.variables}, {**self.files, **newer.files})


@dataclass(frozen=True)
class Restored:
    """The files that a rollback installs, and the names of the secrets that keep today's value."""

    files: RevisionFiles
    kept: tuple[str, ...] = ()


def declared_in(environment: Environment) -> set[str]:
    """Return the names that a revision was deployed with as secrets; earlier kits noted none."""
    return set(environment.note(SECRETS).split())


def secrets_of(files: RevisionFiles, declared: Set[str]) -> Secrets:
    """`declared` has further names of secret variables, besides those that the revision notes."""
    # The kit merges its own exclusions into that variable, and they depend on the session profile.
    names = {*declared, *declared_in(files.environment)} - {EXCLUDE}
    keys = {name: each for name, each in files.app_files.items() if _is_key_file(name, each)}
    return Secrets(files.environment.select(names.__contains__), keys)


def with_secrets(old: RevisionFiles, secrets: Secrets) -> Restored:
    kept = secrets.differing_from(Secrets(old.environment.variables, old.app_files))
    if not kept:
        return Restored(old)
    app_files = dict(sorted({**old.app_files, **secrets.files}.items()))
    notes = {
        # The next deploy tells by this checksum whether app_files have changed.
        APP_FILES: files_sum(app_files),
        SECRETS: " ".join(sorted({*declared_in(old.environment), *secrets.variables})),
    }
    environment = old.environment.with_variables(secrets.variables).with_notes(notes)
    return Restored(replace(old, environment=environment, app_files=app_files), tuple(kept))


def _is_key_file(name: str, content: bytes) -> bool:
    """A certificate counts too, because a private key works only with its own certificate."""
    has_key_format = PEM_MARKER in content or bool(KEYSTORE_SIGNATURE.match(content))
    return has_key_format and not configuration_in({name: content})
