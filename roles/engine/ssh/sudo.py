"""Passes sudo's password through a command's standard input.

This keeps the password out of the host's process list, files and logs.
"""

import os
from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any, NoReturn, Unpack

from pyinfra.api import Host, State, StringCommand
from pyinfra.api.arguments import ConnectorArguments
from pyinfra.api.exceptions import ConnectError
from pyinfra.connectors.util import CommandOutput, make_unix_command

from roles.engine.errors import RefusedError
from roles.engine.known_secrets import remember
from roles.engine.pyinfra_internals import RunCallbacks, replace_connector, wrap_shell_commands
from roles.engine.scripts import SudoPasswordRequiredError
from roles.engine.text_files import is_one_line

# The setting that names the local environment variable from which the kit reads the password.
SETTING = "sudo_password_from"
# The shell variable that holds the password on the host.
VARIABLE = "SESSION_CLUSTER_SUDO"
SUDO_ADVICE = (
    "Check that its SSH user may use sudo, that `_sudo` is True in the inventory, and that "
    f"{SETTING} is set if sudo needs a password."
)
# The shell code that passes the password to classic sudo (as opposed to sudo-rs).
#
# With -A, sudo gets the password by running the SUDO_ASKPASS program with the prompt as its
# argument. This code sets the program to printenv, and the prompt to the variable's name. So sudo
# runs `printenv SESSION_CLUSTER_SUDO`, which prints the password.
#
# This needs no askpass script in /tmp, which may be mounted noexec. It also keeps sudo from
# consuming the command's standard input.
WITH_ASKPASS = (
    f'export {VARIABLE}; SUDO_ASKPASS=/usr/bin/printenv exec sudo -H -A -k -p {VARIABLE} "$@"'
)
# The shell code that passes the password to sudo-rs, the Rust implementation of sudo. The first
# sudo call only authenticates. The second call runs the command with the cached credentials.
#
# A single call doesn't work. With -A, sudo-rs alters the prompt, so printenv wouldn't get the
# variable's name. With -S, sudo-rs may consume the command's input along with the password.
#
# The cached credentials apply only if both calls have the same parent process. A shell may exec its
# last command instead of starting a child process. The code ends with `exit`, so that the second
# sudo call is not the last command.
WITH_TIMESTAMP = (
    f'printf "%s\\n" "${VARIABLE}" | sudo -S -v 2>/dev/null || '
    '{ echo "sudo refuses this user or its password" >&2; exit 1; }; sudo -H -n "$@"; exit'
)
# An unused spare shell gets no input. It must not call sudo, which would count a failed attempt.
SUDO_WITH_PASSWORD = (
    f"sh -c 'IFS= read -r {VARIABLE} || exit; case $(sudo -V 2>&1) in "
    f"sudo-rs*) {WITH_TIMESTAMP};; *) {WITH_ASKPASS};; esac' sh"
)
# The prefix that pyinfra gives a command when it uses sudo without a password.
WITHOUT_PASSWORD = ("sudo", "-H", "-n")
# The arguments that pyinfra's connector handles itself. They must not be passed to
# `make_unix_command`, which builds the shell command.
CONNECTOR_ONLY_KEYS = {"_stdin", "_timeout", "_get_pty", "_success_exit_codes"}
# The key in `host.connector_data` for the connections that `reconnect` has replaced. They are kept
# open, because forwarded ports may still use them.
REPLACED_CONNECTIONS = "session_cluster_connections_before"


def sudo_password(
    name: str, data: Mapping[str, Any], environment: Mapping[str, str] = os.environ
) -> str | None:
    """Return a host's sudo password from this machine's environment; None if it needs none.

    Raises RefusedError, which never contains the value, if the variable is missing or invalid.
    """
    if data.get("_sudo_password"):
        raise RefusedError(
            f"{name} has _sudo_password: don't store passwords in inventories. Put it into an "
            f"environment variable of this machine, and set {SETTING} to the variable's name."
        )
    variable = data.get(SETTING)
    if not variable:
        return None
    password = environment.get(str(variable), "")
    if not password or not is_one_line(password):
        raise RefusedError(
            f"{SETTING} of {name} is {variable!r}, but this environment variable is not set or not "
            "a single line: export it before the run."
        )
    remember([password])
    return password


def as_root(command: StringCommand, **arguments: Any) -> StringCommand:
    """Wrap a command in a sudo call that reads the password from the first line of input."""
    made = make_unix_command(command, **arguments)
    assert tuple(made.bits[:3]) == WITHOUT_PASSWORD
    return StringCommand(SUDO_WITH_PASSWORD, *made.bits[3:])


class SudoPasswords(RunCallbacks):
    """Passes sudo's password to each command.

    pyinfra itself would put the password on the command line, and write an askpass script to /tmp.
    """

    def __init__(self, passwords: Mapping[str, str | None]) -> None:
        self.passwords = passwords

    def host_connect(self, state: State, host: Host) -> None:
        pass_sudo_password(host.connector, self.passwords.get(host.name))


def pass_sudo_password(connector: Any, password: str | None) -> None:
    wrap_shell_commands(connector, partial(_run, password))


def _run(
    configured: str | None,
    run_shell_command: Any,
    command: StringCommand,
    print_output: bool = False,
    print_input: bool = False,
    **arguments: Unpack[ConnectorArguments],
) -> tuple[bool, CommandOutput]:
    options: dict[str, Any] = dict(arguments)
    # `_sudo_password` is set if pyinfra's command line has prompted for the password.
    prompted = options.pop("_sudo_password", None)
    password = configured or prompted
    remember([prompted or ""])
    if password and options.get("_sudo"):
        control = {key: options.pop(key) for key in CONNECTOR_ONLY_KEYS & options.keys()}
        command = as_root(command, **options)
        options = {**control, "_stdin": [password, *_lines(control.get("_stdin"))]}
    result: tuple[bool, CommandOutput] = run_shell_command(
        command, print_output, print_input, **options
    )
    return result


def _lines(supplied: str | Iterable[str] | None) -> Iterable[str]:
    return [supplied] if isinstance(supplied, str) else supplied or ()


def refuse_prompt(prompt: str) -> NoReturn:
    """Make a command fail instead of asking for sudo's password on the terminal."""
    raise SudoPasswordRequiredError


def reconnect(host: Host) -> str | None:
    """Switch a host to a new connection. On failure, keep the old one and return the error."""
    old_connector: Any = host.connector
    connector = type(old_connector)(host.state, host)
    try:
        connector.connect()
    except ConnectError as error:
        return str(error)
    pass_sudo_password(connector, sudo_password(host.name, host.data.dict()))
    host.connector_data.setdefault(REPLACED_CONNECTIONS, []).append(old_connector)
    replace_connector(host, connector)
    return None
