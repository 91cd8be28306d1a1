"""Runs a script on a host, and streams input and output that may be too large for memory."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from paramiko import Channel
from pyinfra.api import Host, StringCommand
from pyinfra.api.arguments import CONNECTOR_ARGUMENT_KEYS, pop_global_arguments
from pyinfra.connectors.util import make_unix_command

from roles.agent.limits import BUSY_TIMEOUT
from roles.engine.pyinfra_internals import transport_of
from roles.engine.scripts import script_text
from roles.engine.ssh.sudo import CONNECTOR_ONLY_KEYS, as_root, sudo_password

# The channel's idle timeout in seconds. The timeout is long, because a host may send nothing while
# Redis writes a snapshot for a backup.
CHANNEL_IDLE_TIMEOUT = 2 * BUSY_TIMEOUT
# Reads the script from the start of standard input, and runs it. The script can then read the
# remaining input from file descriptor 3.
READER = 'text=$(head -c %d) && exec 3<&0 && eval "$text"'


@contextmanager
def streaming_script(host: Host, script: str, variables: Mapping[str, str]) -> Iterator[Channel]:
    """Start a script as root, and yield the SSH channel that carries its input and output."""
    found: dict[str, Any] = dict(pop_global_arguments(host.state, host, {})[0])
    shell_arguments = set(CONNECTOR_ARGUMENT_KEYS) - CONNECTOR_ONLY_KEYS - {"_sudo_password"}
    arguments = {key: found[key] for key in found.keys() & shell_arguments}
    password = sudo_password(host.name, host.data.dict()) or found.get("_sudo_password")
    text = script_text(script, variables).encode()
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
