"""All patches of pyinfra and paramiko, and the private parts of them that the kit uses.

Written for pyinfra 3.10. test_pyinfra_internals.py fails if pyinfra changes them, or if another
module patches one of the two.
"""

import importlib
import socket
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import cache, partial
from inspect import Traceback
from pathlib import Path
from types import FrameType
from typing import Any, NoReturn

from paramiko import AgentKey, HostKeys, PKey, SSHClient, SSHException, Transport
from paramiko.agent import AgentSSH
from pyinfra.api import Host, Inventory
from pyinfra.api.command import PyinfraCommand
from pyinfra.api.state import BaseStateCallback, State, StateStage

Stage = Callable[[StateStage], None]
# The modules whose functions replace_readers has replaced.
_replaced: list[Any] = []
_inventory_files: dict[Inventory, Path] = {}


def _module(name: str) -> Any:
    # Import late: pyinfra patches Python's standard library when it starts, and the modules of its
    # command line must not be loaded before that.
    return importlib.import_module(name)


# pyinfra calls these methods on an instance, but declares them as static.
_BaseCallbacks: Any = BaseStateCallback


class RunCallbacks(_BaseCallbacks):  # type: ignore[misc]
    """Callbacks for the events of a run: BaseStateCallback's methods, but with `self`."""


def replace_stages(state: State, replace: Callable[[Stage], Stage]) -> None:
    """Replace the function that starts each stage of a run; `replace` gets the current one.

    pyinfra has no callback for stages.
    """
    replaced: Any = state
    replaced.set_stage = replace(state.set_stage)


def before_connecting(state: State, act: Callable[[], None]) -> None:
    """Call a function once the inventory is read; those that were added later come first."""

    def begin(set_stage: Stage, stage: StateStage) -> None:
        if stage == StateStage.Connect:
            act()
        set_stage(stage)

    replace_stages(state, lambda set_stage: partial(begin, set_stage))


def before_disconnecting(act: Callable[[], None]) -> None:
    """Call a function however a run ends; pyinfra's callback comes after the disconnect."""
    command_line = _module("pyinfra_cli.cli")
    disconnect = command_line.disconnect_all

    def end(state: State) -> None:
        act()
        disconnect(state)

    command_line.disconnect_all = end


def keep_failed_hosts(state: State) -> None:
    """Keep unreachable hosts in the run.

    pyinfra would ask whether to continue, and wouldn't load the script if no host is left.
    """

    def keep(hosts: set[Host], activated_count: int | None = None) -> None:
        for host in hosts:
            state.activate_host(host)

    replaced: Any = state
    replaced.fail_hosts = keep


def replace_failing(state: State, fail: Callable[[Callable[[], None]], None]) -> None:
    """Wrap the call that marks hosts as failed, and raises PyinfraError to end the run.

    That error doesn't say which hosts have failed, or why.
    """
    replaced: Any = state
    fail_hosts = state.fail_hosts
    replaced.fail_hosts = lambda *hosts, **count: fail(partial(fail_hosts, *hosts, **count))


def on_failed_hosts(state: State, stop: Callable[[State], bool]) -> None:
    """Call `stop` after a step in which hosts failed; pyinfra would ask whether to continue."""
    state.should_raise_failed_hosts = stop


def limit_hosts(state: State, hosts: list[Host]) -> None:
    """Connect and change only these hosts; pyinfra takes such a list only from --limit."""
    state.limit_hosts = hosts


def skip_steps(host: Host) -> None:
    """Skip all steps of a host; pyinfra would evaluate each again, and find later changes."""
    for each in host.state.ops[host].values():
        each.command_generator = lambda: iter(())


def commands_of(operation: Any, **arguments: Any) -> Iterable[str | PyinfraCommand]:
    """Return an operation's commands; calling the operation would run them without the lock."""
    commands: Iterable[str | PyinfraCommand] = operation._inner(**arguments)
    return commands


def wrap_shell_commands(connector: Any, wrap: Callable[..., Any]) -> None:
    """Run a connector's commands through `wrap`, which first gets the connector's own method.

    pyinfra would put sudo's password into the command, where process lists show it.
    """
    connector.run_shell_command = partial(wrap, connector.run_shell_command)


def replace_connector(host: Host, connector: Any) -> None:
    """Use another connection; pyinfra can't try a new one without closing the one that works."""
    host.connector = connector


def transport_of(host: Host) -> Transport:
    """Return a host's SSH connection; pyinfra has no way to stream data or to forward a port."""
    connector: Any = host.connector
    transport: Transport = connector.client.get_transport()
    return transport


def send_files_by_scp(host: Host) -> None:
    """Use scp for a host without SFTP; pyinfra chooses before the kit can ask the host."""
    host.connector.data["ssh_file_transfer_protocol"] = "scp"


def replace_ssh(
    connect: Callable[[Host, Mapping[str, Any]], SSHClient], alias: Callable[[str], str | None]
) -> None:
    """Replace how pyinfra connects, and resolves an alias; it reads ssh's configuration itself."""

    def connect_once(connector: Any) -> None:
        connector.client = connect(connector.host, connector.data)

    _module("pyinfra.connectors.ssh").SSHConnector._connect = connect_once
    _module("pyinfra_cli.inventory")._get_ssh_alias = alias


def client_with_host_keys(keys: HostKeys, file_for_new_keys: str) -> SSHClient:
    """paramiko only takes host keys from files, and fails on valid lines in them."""
    client = SSHClient()
    vars(client).update(_host_keys=keys, _host_keys_filename=file_for_new_keys)
    return client


class _KeyInAgent(PKey):
    """Offers and signs with exactly what the agent has listed.

    paramiko's AgentKey fails for a security key, and for a certificate without its plain key.
    """

    def __init__(self, listed: AgentKey) -> None:
        self.agent, self.public_blob, self._listed = listed.agent, None, listed

    @property
    def fingerprint(self) -> str:
        return self._listed.fingerprint

    def asbytes(self) -> bytes:
        return self._listed.blob

    def get_name(self) -> str:
        return self._listed.name

    sign_ssh_data = AgentKey.sign_ssh_data


@contextmanager
def keys_of_agent(path: str) -> Iterator[list[PKey]]:
    """Yield the keys of the agent at a socket, if any; paramiko only knows SSH_AUTH_SOCK."""
    agent: Any = AgentSSH()
    with socket.socket(socket.AF_UNIX) as connection:
        with suppress(OSError, SSHException):
            connection.connect(path)
            agent._connect(connection)
        yield list(map(_KeyInAgent, agent.get_keys()))


def replace_execution(execute: Callable[[Callable[[], Any], Host], Any]) -> None:
    """Wrap each command on a host; only here its exit code is known."""
    ssh = _module("pyinfra.connectors.ssh")
    with_retry = ssh.execute_command_with_sudo_retry
    ssh.execute_command_with_sudo_retry = lambda host, *others: execute(
        partial(with_retry, host, *others), host
    )


def accept_any_text() -> None:
    """Replace what isn't UTF-8 in a host's output, and print any value of an inventory as JSON.

    Otherwise paramiko and pyinfra end the run with a traceback.
    """
    _module("paramiko.file").u = lambda line: line.decode(errors="replace")
    prints = _module("pyinfra_cli.prints")
    encode = prints.json_encode

    def encode_any(value: object) -> Any:
        try:
            return encode(value)
        except (TypeError, ValueError):
            return repr(value)

    prints.json_encode = encode_any


def replace_password_prompt(refuse: Callable[[str], NoReturn]) -> None:
    """Replace the question for sudo's password, which pyinfra asks even if nobody can answer."""
    _module("pyinfra.connectors.util").getpass = refuse


def replace_readers(
    groups: Callable[[str], Any],
    group_data: Callable[[str], Any],
    override_data: Callable[[Sequence[str], Mapping[str, Any]], Any],
) -> None:
    """Replace how pyinfra reads inventories, group_data and --data.

    Its own readers ignore unknown files, and turn texts into numbers. `override_data` gets the
    items of --data as typed, and the options for the SSH login.
    """
    command_line, inventory = _module("pyinfra_cli.cli"), _module("pyinfra_cli.inventory")
    inventory._get_groups_from_filename, inventory._get_group_data = groups, group_data
    parse = command_line._set_override_data
    command_line._set_override_data = lambda data, *login: override_data(data, parse((), *login))
    _replaced.extend((command_line, inventory))


def after_reading_inventory(complete: Callable[[Inventory], None]) -> None:
    """Call a function once all data is read, and before a connector gets any of it."""
    command_line = _module("pyinfra_cli.cli")
    make_inventory = command_line.make_inventory

    def make(typed: str, **named: Any) -> Inventory:
        inventory: Inventory = make_inventory(typed, **named)
        _inventory_files[inventory] = Path(typed).absolute()
        complete(inventory)
        return inventory

    command_line.make_inventory = make


def file_of(inventory: Inventory) -> Path | None:
    """Return the file of an inventory from the command line; pyinfra doesn't keep it."""
    return _inventory_files.get(inventory)


def add_missing_data(host: Host, defaults: Mapping[str, Any]) -> None:
    """Add the values that a host lacks; pyinfra has no layer below the group `all`."""
    given = host.data.dict()
    host.host_data.update((name, value) for name, value in defaults.items() if name not in given)


def are_readers_replaced() -> bool:
    return bool(_replaced)


def cache_calculations() -> None:
    """Avoid repeated calculations, which took most of a run with many hosts.

    To order the steps, pyinfra reads the source around each line that calls them. It also resolves
    the types of its own arguments each time, and searches all installed packages for connectors.
    """
    util, arguments = _module("pyinfra.api.util"), _module("pyinfra.api.arguments")
    util.stack, util.getframeinfo = _stack, _caller
    arguments.all_global_arguments = cache(arguments.all_global_arguments)
    connectors = _module("pyinfra.api.connectors")
    connectors.entry_points = cache(connectors.entry_points)


def _stack() -> list[tuple[FrameType]]:
    frames = list[tuple[FrameType]]()
    frame: FrameType | None = sys._getframe(1)
    while frame:
        frames.append((frame,))
        frame = frame.f_back
    return frames


def _caller(frame: FrameType) -> Traceback:
    return Traceback(frame.f_code.co_filename, frame.f_lineno, frame.f_code.co_name, None, None)
