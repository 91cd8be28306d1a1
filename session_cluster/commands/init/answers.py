"""Reads the inputs of `init` from its options, prompts for missing inputs, and validates them."""

import os
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from getpass import getuser
from os.path import expanduser, getmtime, isdir, isfile
from pathlib import Path
from shlex import quote
from typing import Any

import click
from pydantic import TypeAdapter, ValidationError

from roles.app.artifact import Artifact, read_artifact
from roles.app.built_jars import jars_of_project, only_match
from roles.engine.errors import RefusedError
from roles.engine.setting_types import AppName, EnvironmentName
from roles.engine.steps.failures import can_ask
from roles.lb.tls_settings import ServerName
from session_cluster.shared.cluster.journey import Path as PagePath
from session_cluster.shared.cluster.settings import Settings

# Names for which no public CA issues a certificate.
NOT_PUBLIC = re.compile(r"^\*|^[^.]*$|\.(\d+|localhost|local|internal|test|example|invalid)$")


class Answers:
    """Provides each input of `init`, either from a command-line option or by prompting."""

    def __init__(self, typed: Mapping[str, str | None]) -> None:
        self._typed = typed

    @property
    def can_ask(self) -> bool:
        return can_ask()

    def is_given(self, name: str) -> bool:
        return self._typed.get(name) is not None

    def given(self, name: str) -> str:
        """Return an option's value without prompting; "" if the option is missing."""
        return (self._typed.get(name) or "").strip()

    def ask(
        self,
        name: str,
        question: str,
        default: str | None = None,
        check: Callable[[str], object] = str,
    ) -> str:
        """Return an option's value. If the option is missing, prompt until the input is valid.

        Without a terminal, `default` is used instead of a prompt, and RefusedError is raised if
        there is no default. An option that fails `check` also raises RefusedError.
        """
        typed = self._typed.get(name)
        if typed is None and not self.can_ask:
            if default is None:
                raise RefusedError(
                    f"--{name.replace('_', '-')} is missing, and there is no terminal to ask: "
                    f"{question}?"
                )
            typed = default
        if typed is not None:
            check(typed.strip())
            return typed.strip()
        while True:
            answer = click.prompt(
                question, default=default or "", show_default=bool(default)
            ).strip()
            try:
                check(answer)
                return answer
            except RefusedError as error:
                click.echo(str(error))


def ask_artifact(answers: Answers) -> Artifact:
    """Ask for the app's JAR, and suggest the newest JAR built in the current folder."""
    built = [] if answers.is_given("jar") else _executable_jars(Path())
    if built[1:]:
        click.echo(_several_jars_message(built))
    default = str(max(built, key=getmtime)) if built else None
    return _read(answers.ask("jar", "The app's JAR or WAR, or its project", default, _read))


def _read(typed: str) -> Artifact:
    path = only_match(Path(expanduser(typed)))
    built = _executable_jars(path) if isdir(path) else []
    if built[1:]:
        raise RefusedError(f"{_several_jars_message(built)} Name one.")
    if isdir(path) and not built:
        raise RefusedError(
            f"The project {path} has no executable JAR or WAR. Build one with Spring Boot's Maven "
            "or Gradle plugin, or name the file."
        )
    return read_artifact(built[0] if built else path)


def _executable_jars(folder: Path) -> list[Path]:
    found = []
    for path in jars_of_project(folder):
        # Skip JARs that aren't executable, such as the project's library modules.
        with suppress(RefusedError):
            found.append(read_artifact(path).path)
    return found


def _several_jars_message(jars: Iterable[Path]) -> str:
    return f"The project has several executable JARs: {', '.join(map(str, jars))}."


def ask_name(answers: Answers, default: str, check: Callable[[str], None] = lambda _: None) -> str:
    def valid(name: str) -> None:
        accepts = Settings.model_fields["app_name"].description
        check_type(
            AppName,
            name,
            f"The name can't be {name!r}: expected {accepts}, and no name of another "
            "service, user or folder.",
        )
        check(name)

    return answers.ask("name", "A short name for its service, user and folders", default, valid)


def ask_domains(answers: Answers) -> list[str]:
    """Ask for the site's host names. An empty list means that the site accepts any name."""
    text = answers.ask("domain", "The site's host name (empty: any)", "", _valid_domains)
    return text.replace(",", " ").split()


def ask_tls(answers: Answers, domains: Sequence[str]) -> str:
    """Return the `tls` setting. The user is prompted only if the site has a host name.

    The prompt suggests "acme" if all host names are public. There is no other default: plain HTTP,
    and a request to Let's Encrypt, need the operator's decision.
    """
    if not domains and not answers.is_given("tls"):
        return "off"
    is_public = not any(NOT_PUBLIC.search(domain) for domain in domains)
    default = "acme" if is_public and answers.can_ask else None
    question = "HTTPS: acme (Let's Encrypt; DNS must point at the site), self_signed or off"
    return answers.ask("tls", question, default, _valid_tls)


def _valid_tls(text: str) -> None:
    if text not in ("acme", "self_signed", "off"):
        raise RefusedError(f"HTTPS can't be {text!r}: expected acme, self_signed or off.")


def _valid_domains(text: str) -> None:
    for domain in text.replace(",", " ").split():
        check_type(ServerName, domain, f"{domain!r} is no host name: write it as in shop.example.")


def check_type(kind: Any, value: str, error: str) -> None:
    """Validate `value` against the pydantic type `kind`; raise RefusedError if it is invalid."""
    try:
        TypeAdapter(kind).validate_python(value)
    except ValidationError:
        raise RefusedError(error) from None


def ask_ssh_user(answers: Answers) -> str:
    return answers.ask("ssh_user", "The user for SSH, who may use sudo", getuser())


def ask_ssh_key(answers: Answers) -> str:
    """Return the private key file for SSH; "" if ssh finds the key itself."""
    question = "The private key file for SSH (empty: as ssh does)"
    return _private_key(answers.ask("ssh_key", question, "", _private_key))


def _private_key(typed: str) -> str:
    """Validate a private key and return its path. For a .pub file, use the matching private key."""
    if not typed:
        return typed
    if not isfile(expanduser(typed)):
        raise RefusedError(f"{typed} is not a file.")
    path = typed.removesuffix(".pub").removesuffix("-cert") if typed.endswith(".pub") else typed
    file = Path(expanduser(path))
    if not os.access(file, os.R_OK) or b"PRIVATE KEY" not in file.read_bytes():
        raise RefusedError(
            f"{typed} is no readable private key in OpenSSH's or the PEM format. Name that file, "
            "or none if an SSH agent has the key."
        )
    if file.stat().st_uid == os.getuid() and file.stat().st_mode & 0o077:
        raise RefusedError(f"ssh ignores a key that others can read: chmod 600 {quote(str(file))}")
    return path


def ask_journey(answers: Answers, context_path: str) -> list[dict[str, object]]:
    """Ask for a test user, and return the steps that log this user in; [] without a user."""
    question = "A test user for the health checks (empty: none)"
    user = answers.ask("login", question, "")
    if not user:
        return []
    variable = answers.ask(
        "password_from",
        "The environment variable with its password",
        "TEST_PASSWORD",
        valid_variable,
    )
    site = context_path.removesuffix("/")
    page = answers.ask("page", "A page that differs after the login", f"{site}/", _valid_path)
    shown = answers.ask("shows", "Text that this page shows only after a login", user)
    return [{"get": page, "login": [user, f"{{env:{variable}}}"]}, {"get": page, "shows": shown}]


def _valid_path(path: str) -> None:
    check_type(PagePath, path, f"{path!r} is no path of a page: write it as in /account.")


def valid_variable(name: str) -> None:
    check_type(
        EnvironmentName,
        name,
        # Don't print the value, because the user may have typed the password itself.
        "That is no name of an environment variable: use A-Z, 0-9 and _. The password itself "
        "belongs into that variable, not into a file.",
    )
