"""Contains all monkey patches of pyinfra and paramiko, and the uses of their private APIs.

Written for pyinfra 3.10. test_pyinfra_internals.py fails if pyinfra changes these internals, or if
another module patches either library.
"""

import builtins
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

from paramiko import AgentKey, PKey, SSHClient, SSHException, Transport
from paramiko.agent import AgentSSH
from pyinfra.api import Host, Inventory
from pyinfra.api.command import PyinfraCommand
from pyinfra.api.state import BaseStateCallback, State, StateStage

Stage = Callable[[StateStage], None]
# The modules whose functions replace_readers has replaced.
_replaced: list[Any] = []
_inventory_files: dict[Inventory, Path] = {}


def _module(name: str) -> Any:
    # Importing pyinfra_cli makes gevent monkey-patch Python's standard library. To avoid that side
    # effect when this file is imported, modules are imported on demand.
    return importlib.import_module(name)


# Typed as Any because pyinfra declares the callbacks as static, but calls them on an instance.
_BaseCallbacks: Any = BaseStateCallback


class RunCallbacks(_BaseCallbacks):  # type: ignore[misc]
    """A BaseStateCallback whose subclasses may define the callbacks as instance methods."""


def replace_stages(state: State, replace: Callable[[Stage], Stage]) -> None:
    """Wrap `state.set_stage`, because pyinfra has no callback for the start of a stage.

    `replace` receives the current function, and returns the new function.
    """
    replaced: Any = state
    replaced.set_stage = replace(state.set_stage)


def before_connecting(state: State, act: Callable[[], None]) -> None:
    """Call `act` after pyinfra has read the inventory, and before it connects to the hosts.

    The function that was registered last is called first.
    """

    def begin(set_stage: Stage, stage: StateStage) -> None:
        if stage == StateStage.Connect:
            act()
        set_stage(stage)

    replace_stages(state, lambda set_stage: partial(begin, set_stage))


def after_connecting(state: State, act: Callable[[], None]) -> None:
    """Call `act` at the start of the stage Prepare, before pyinfra loads the command's script."""

    def begin(set_stage: Stage, stage: StateStage) -> None:
        set_stage(stage)
        if stage == StateStage.Prepare:
            act()

    replace_stages(state, lambda set_stage: partial(begin, set_stage))


def after_preparing(act: Callable[[], None]) -> None:
    """Call `act` when pyinfra has all hosts' operations, and before it asks for confirmation."""
    command_line = _module("pyinfra_cli.cli")
    handle_commands = command_line._handle_commands

    def prepare(*arguments: Any, **named: Any) -> Any:
        prepared = handle_commands(*arguments, **named)
        act()
        return prepared

    command_line._handle_commands = prepare


def before_disconnecting(act: Callable[[], None]) -> None:
    """Call `act` just before pyinfra disconnects, even after a failure or an interruption.

    pyinfra's own callback is only called when the connection is already closed.
    """
    command_line = _module("pyinfra_cli.cli")
    disconnect = command_line.disconnect_all

    def end(state: State) -> None:
        act()
        disconnect(state)

    command_line.disconnect_all = end


def keep_failed_hosts(state: State) -> None:
    """Make pyinfra treat unreachable hosts as active instead of failed.

    Otherwise pyinfra would ask the user whether to continue. If all hosts were unreachable, pyinfra
    wouldn't even load the command's script, such as status.py.
    """

    def keep(hosts: set[Host], activated_count: int | None = None) -> None:
        for host in hosts:
            state.activate_host(host)

    replaced: Any = state
    replaced.fail_hosts = keep


def wrap_fail_hosts(state: State, fail: Callable[[Callable[[], None]], None]) -> None:
    """Wrap `state.fail_hosts` in `fail`, whose argument is a function that calls the original.

    `fail_hosts` may raise a PyinfraError that names neither the hosts nor the cause. The wrapper
    can catch that error and raise a more helpful one.
    """
    replaced: Any = state
    fail_hosts = state.fail_hosts
    replaced.fail_hosts = lambda *hosts, **count: fail(partial(fail_hosts, *hosts, **count))


def on_failed_hosts(state: State, stop: Callable[[State], bool]) -> None:
    """Make pyinfra call `stop` when hosts fail in a step, instead of asking whether to continue."""
    state.should_raise_failed_hosts = stop


def limit_hosts(state: State, hosts: list[Host]) -> None:
    """Restrict pyinfra to `hosts`, as the option --limit does."""
    state.limit_hosts = hosts


def skip_steps(host: Host) -> None:
    """Turn all operations of a host into no-ops.

    The kit calls this when planning has found nothing to do. pyinfra evaluates each operation a
    second time when it executes the plan. If the host had changed since planning, an operation
    could then run commands that the plan didn't announce.
    """
    for each in host.state.ops[host].values():
        each.command_generator = lambda: iter(())


def commands_of(operation: Any, **arguments: Any) -> Iterable[str | PyinfraCommand]:
    """Return the commands of a pyinfra operation without queueing them.

    pyinfra runs queued commands without checking the kit's deploy lock, which prevents concurrent
    deploys. This function lets the caller run the commands under that lock.
    """
    commands: Iterable[str | PyinfraCommand] = operation._inner(**arguments)
    return commands


def wrap_shell_commands(connector: Any, wrap: Callable[..., Any]) -> None:
    """Run a connector's commands through `wrap`, whose first argument is the original method.

    The kit uses this to pass sudo's password through standard input. pyinfra would put the password
    on the command line, where process lists show it.
    """
    connector.run_shell_command = partial(wrap, connector.run_shell_command)


def replace_connector(host: Host, connector: Any) -> None:
    """Switch a host to another connector that is already connected.

    This lets the kit try a new SSH connection, and keep the old connection if the attempt fails.
    pyinfra itself can reconnect only after closing the old connection.
    """
    host.connector = connector


def transport_of(host: Host) -> Transport:
    """Return a host's paramiko transport. pyinfra itself can't stream data or forward ports."""
    connector: Any = host.connector
    transport: Transport = connector.client.get_transport()
    return transport


def client_of(host: Host) -> SSHClient | None:
    """Return a host's paramiko client, or None if the host isn't connected by SSH."""
    return getattr(host.connector, "client", None)


def is_disconnected(host: Host) -> bool:
    """Return whether a host's connection has been lost. pyinfra reports only a failed command."""
    client = client_of(host)
    return client is not None and not (client.get_transport() and transport_of(host).is_active())


def send_files_by_scp(host: Host) -> None:
    """Switch a host without SFTP to scp.

    pyinfra chooses the protocol before the kit can find out whether the host supports SFTP.
    """
    host.connector.data["ssh_file_transfer_protocol"] = "scp"


def replace_ssh(
    connect: Callable[[Host, Mapping[str, Any]], SSHClient], alias: Callable[[str], str | None]
) -> None:
    """Replace pyinfra's functions for opening an SSH connection and for resolving an SSH alias.

    pyinfra's functions have their own parser for ssh_config. The kit lets OpenSSH parse the file.
    """

    def connect_once(connector: Any) -> None:
        connector.client = connect(connector.host, connector.data)

    _module("pyinfra.connectors.ssh").SSHConnector._connect = connect_once
    _module("pyinfra_cli.inventory")._get_ssh_alias = alias


def save_new_keys_in(file: str, client: SSHClient) -> None:
    """Make pyinfra's policies add a client's new host keys to `file`.

    The private attribute is set directly, because `load_host_keys` would also parse the file.
    """
    vars(client).update(_host_keys_filename=file)


class _KeyInAgent(PKey):
    """A key in the SSH agent, offered to the server exactly as the SSH agent lists it.

    paramiko's AgentKey fails for a hardware security key, and for a certificate whose plain key is
    not in the SSH agent.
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
def ssh_agent_keys(path: str) -> Iterator[list[PKey]]:
    """Yield the keys of the SSH agent at the socket `path`, or no keys if it is unreachable.

    paramiko's own Agent class only connects to SSH_AUTH_SOCK.
    """
    agent: Any = AgentSSH()
    with socket.socket(socket.AF_UNIX) as connection:
        with suppress(OSError, SSHException):
            connection.connect(path)
            agent._connect(connection)
        yield list(map(_KeyInAgent, agent.get_keys()))


def replace_execution(execute: Callable[[Callable[[], Any], Host], Any]) -> None:
    """Wrap each remote command in `execute`.

    `execute` receives two arguments: a function that runs the command, and the host. The wrapper
    gives the kit the command's exit code, which pyinfra doesn't expose.
    """
    ssh = _module("pyinfra.connectors.ssh")
    with_retry = ssh.execute_command_with_sudo_retry
    ssh.execute_command_with_sudo_retry = lambda host, *others: execute(
        partial(with_retry, host, *others), host
    )


def accept_any_text() -> None:
    """Tolerate invalid UTF-8 in a host's output, and inventory values that JSON can't represent.

    Otherwise paramiko and pyinfra crash with a traceback.
    """
    _module("paramiko.file").u = lambda line: line.decode(errors="replace")
    prints = _module("pyinfra_cli.prints")
    encode = prints.json_encode

    def encode_any(value: object) -> Any:
        try:
            return _with_json_keys(encode(value))
        except (TypeError, ValueError):
            return repr(value)

    prints.json_encode = encode_any


def _with_json_keys(value: Any) -> Any:
    """Replace each key that JSON can't represent, because json's `default` sees only values."""
    if isinstance(value, list | tuple):
        return [_with_json_keys(each) for each in value]
    if not isinstance(value, dict):
        return value
    return {
        key if isinstance(key, str | int | float | None) else repr(key): _with_json_keys(each)
        for key, each in value.items()
    }


def replace_exception_output(mask: Callable[[str], str], show: Callable[..., None]) -> None:
    """Control how pyinfra and gevent report an unexpected exception, which may quote a secret.

    `mask` edits the text that pyinfra prints and writes to pyinfra-debug.log. `show` has the
    parameters of sys.excepthook, and replaces gevent's report, which lists a greenlet's arguments.
    """
    unexpected = _module("pyinfra_cli.exceptions").UnexpectedMixin
    describe = unexpected.get_exception
    unexpected.get_exception = lambda error: mask(describe(error))
    _module("gevent.hub").Hub.print_exception = lambda hub, context, *error: show(*error)


def replace_password_prompt(refuse: Callable[[str], NoReturn]) -> None:
    """Replace pyinfra's prompt for the sudo password, which appears even without a terminal."""
    _module("pyinfra.connectors.util").getpass = refuse


def replace_readers(
    groups: Callable[[str], Any],
    group_data: Callable[[str], Any],
    override_data: Callable[[Sequence[str], Mapping[str, Any]], Any],
) -> None:
    """Replace pyinfra's functions for reading inventories, group_data and --data.

    pyinfra's functions silently skip files in group_data that don't end in .py. They also turn a
    numeric --data value into a number, even if the setting needs a string.

    `override_data` receives two arguments: the unparsed items of --data, and the parsed options for
    the SSH login, such as --ssh-user.
    """
    command_line, inventory = _module("pyinfra_cli.cli"), _module("pyinfra_cli.inventory")
    inventory._get_groups_from_filename, inventory._get_group_data = groups, group_data
    parse = command_line._set_override_data
    command_line._set_override_data = lambda data, *login: override_data(data, parse((), *login))
    _replaced.extend((command_line, inventory))


def redirect_imports(redirect: Callable[[str, str], str]) -> None:
    """Make each absolute import statement import the module that `redirect` names instead.

    `redirect` receives the module's name and the importing file. pyinfra has no hook for the
    imports of the operator's files, and Python's own hooks don't know the importing file.
    """
    usual_import = builtins.__import__

    def redirected_import(
        name: str,
        globals: Mapping[str, Any] | None = None,
        locals: Mapping[str, Any] | None = None,
        fromlist: Sequence[str] | None = (),
        level: int = 0,
    ) -> Any:
        if level == 0:
            name = redirect(name, (globals or {}).get("__file__") or "")
        return usual_import(name, globals, locals, fromlist, level)

    builtins.__import__ = redirected_import


def after_reading_inventory(complete: Callable[[Inventory], None]) -> None:
    """Call `complete` when the inventory's data is loaded, before any connector reads the data."""
    command_line = _module("pyinfra_cli.cli")
    make_inventory = command_line.make_inventory

    def make(typed: str, **named: Any) -> Inventory:
        inventory: Inventory = make_inventory(typed, **named)
        _inventory_files[inventory] = Path(typed).absolute()
        complete(inventory)
        return inventory

    command_line.make_inventory = make


def file_of(inventory: Inventory) -> Path | None:
    """Return the inventory's path as given on the command line, which pyinfra doesn't store."""
    return _inventory_files.get(inventory)


def add_missing_data(host: Host, defaults: Mapping[str, Any]) -> None:
    """Copy into a host's data each default that the data lacks.

    pyinfra has no place for defaults with a lower priority than the user's group_data/all.py.
    """
    given = host.data.dict()
    host.host_data.update((name, value) for name, value in defaults.items() if name not in given)


def are_readers_replaced() -> bool:
    return bool(_replaced)


def cache_calculations() -> None:
    """Skip the redundant work that takes most of pyinfra's time when there are many hosts.

    pyinfra orders the operations by their call stacks, which it gets from Python's `inspect`
    module. That module needlessly reads the source code of every frame. `_stack` and `_caller` are
    replacements that read no source code.

    This function also caches the types of pyinfra's global arguments.
    """
    util, arguments = _module("pyinfra.api.util"), _module("pyinfra.api.arguments")
    util.stack, util.getframeinfo = _stack, _caller
    arguments.all_global_arguments = cache(arguments.all_global_arguments)


def _stack() -> list[tuple[FrameType]]:
    frames = list[tuple[FrameType]]()
    frame: FrameType | None = sys._getframe(1)
    while frame:
        frames.append((frame,))
        frame = frame.f_back
    return frames


def _caller(frame: FrameType) -> Traceback:
    return Traceback(frame.f_code.co_filename, frame.f_lineno, frame.f_code.co_name, None, None)
