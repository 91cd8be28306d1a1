"""Runs a script on a host, and streams input and output that may be too large for memory."""

import shlex
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from typing import Any

from paramiko import Channel
from pyinfra.api import Host, StringCommand
from pyinfra.api.arguments import CONNECTOR_ARGUMENT_KEYS, pop_global_arguments
from pyinfra.connectors.util import make_unix_command

from roles.agent.entry import call
from roles.agent.limits import BUSY_TIMEOUT
from roles.agent.machine.commands import ProgramResult, failure_of
from roles.engine.declared_script import Script
from roles.engine.pyinfra_internals import transport_of
from roles.engine.scripts import script_text
from roles.engine.ssh.sudo import CONNECTOR_ONLY_KEYS, as_root, sudo_password
from roles.engine.without_python import UNANSWERED, RemoteCommands, remote_machine

# The channel's idle timeout in seconds. The timeout is long, because a host may send nothing while
# Redis writes a snapshot for a backup.
CHANNEL_IDLE_TIMEOUT = 2 * BUSY_TIMEOUT
# Reads the script from the start of standard input, and runs it. The script can then read the
# remaining input from file descriptor 3.
READER = 'text=$(head -c %d) && exec 3<&0 && eval "$text"'


def streaming_script(
    host: Host, script: Script, variables: Mapping[str, str]
) -> AbstractContextManager[Channel]:
    """Start a script as root, and yield the SSH channel that carries its input and output."""
    return _streaming(host, script_text(script, variables).encode())


@contextmanager
def _streaming(host: Host, text: bytes) -> Iterator[Channel]:
    found: dict[str, Any] = dict(pop_global_arguments(host.state, host, {})[0])
    shell_arguments = set(CONNECTOR_ARGUMENT_KEYS) - CONNECTOR_ONLY_KEYS - {"_sudo_password"}
    arguments = {key: found[key] for key in found.keys() & shell_arguments}
    password = sudo_password(host.name, host.data.dict()) or found.get("_sudo_password")
    command, supplied = StringCommand(READER % len(text)), text
    if password and arguments.get("_sudo"):
        made, supplied = as_root(command, **arguments), f"{password}\n".encode() + text
    else:
        made = make_unix_command(command, **arguments)
    with transport_of(host).open_session() as channel:
        channel.settimeout(CHANNEL_IDLE_TIMEOUT)
        channel.exec_command(made.get_raw_value())
        channel.sendall(supplied)
        yield channel


def stderr_tail(channel: Channel) -> str:
    """Return the last lines of standard error, to explain why a script's output is missing."""
    errors = channel.makefile_stderr("rb").read().decode(errors="replace").splitlines()
    return " / ".join(errors[-3:]) or "the connection was closed"


def stream_query(
    host: Host, script: Script, variables: Mapping[str, str], say: Callable[[str], None]
) -> ProgramResult:
    """Run a script that asks the agent one query, and pass each line to `say` as it arrives.

    For a host without Python, the query runs on this machine.
    """
    unanswered = ""
    with streaming_script(host, script, variables) as channel:
        for received in channel.makefile("rb"):
            line = received.decode(errors="replace").removesuffix("\n")
            if line.startswith(UNANSWERED):
                unanswered = line.removeprefix(UNANSWERED)
            else:
                say(line)
        result = _result_of(channel)
    if unanswered:
        machine = remote_machine(_StreamingCommands(host), say)
        return ProgramResult(call(unanswered, machine, variables))
    return result


def _result_of(channel: Channel) -> ProgramResult:
    code = channel.recv_exit_status()
    return ProgramResult(code, errors=stderr_tail(channel).encode() if code else b"")


class _StreamingCommands(RemoteCommands):
    def __init__(self, host: Host) -> None:
        super().__init__(
            lambda text: [line.decode().rstrip() for line in self.lines("sh", "-c", text)]
        )
        self._host = host

    def lines(self, *command: str) -> Iterator[bytes]:
        with _streaming(self._host, shlex.join(command).encode()) as channel:
            yield from channel.makefile("rb")
            if (result := _result_of(channel)).code:
                raise failure_of(command[0], result)
