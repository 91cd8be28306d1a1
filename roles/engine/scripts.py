"""Runs a script on a host, in a single round trip: a shell script, or a part of the agent."""

import re
import shlex
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import cast

from gevent import Timeout
from gevent.lock import BoundedSemaphore
from paramiko import ChannelException, SSHException
from pyinfra.api import Host, StringCommand
from pyinfra.api.arguments import CONNECTOR_ARGUMENT_KEYS, ConnectorArguments, pop_global_arguments

from roles.engine.agent import PYTHON, module_file, program
from roles.engine.folders import PACKAGES
from roles.engine.without_python import answered

# Scripts that run at once over a host's connection: sshd allows ten sessions, a hardened one fewer,
# and all servers of a batch may query Redis.
SESSIONS = 5
# A script includes another as in the shell, on its own line.
PART = re.compile(r"^\. ([\w/]+\.sh)$", re.MULTILINE)
AGENT_CALL = re.compile(r"\b(?:call|ask)_agent ((?:steps|queries)\.\w+)")
# The scripts around the agent's entry points, by their folders.
AROUND_ENTRY = {
    "steps": """. engine/scripts/parts/common.sh
. engine/scripts/parts/agent.sh
wait_for_other_runs "$state" "$busy_timeout"
call_agent steps.{}""",
    "queries": ". engine/scripts/parts/agent.sh\nask_agent queries.{}",
}
# The script comes through standard input, so that no process list shows its values.
SHELL = StringCommand("sh", "-s")


class SudoAsksError(EOFError):
    """sudo on a host asks for a password, and none is configured."""


@dataclass(frozen=True)
class ScriptResult:
    """The success and the printed lines of a script.

    If it was `refused`, it did nothing, because the run doesn't hold the lock.
    """

    succeeded: bool
    lines: list[str]
    refused: bool = False


def script_text(script: str, variables: Mapping[str, str]) -> str:
    """Return the text of a script with its parts, and with the variables that it uses.

    The body is a function, so that the shell has read all of it before a command can consume
    standard input. The umask gives new files the usual modes, even if root has a stricter one on a
    hardened host.
    """
    body = _body(script)
    if entries := _agent_calls(body):
        agent = {"agent_program": program(entries, variables), "agent_python": PYTHON}
        variables = {**variables, **agent}
    used = _words(body)
    assignments = "".join(
        f"{name}={shlex.quote(value)}\n" for name, value in variables.items() if name in used
    )
    return f"umask 022\n{assignments}main() {{\n{body}\n}}\nmain </dev/null\n"


@cache
def _agent_calls(body: str) -> tuple[str, ...]:
    return tuple(AGENT_CALL.findall(body))


@cache
def _words(body: str) -> frozenset[str]:
    # Shell arithmetic uses names without $.
    return frozenset(re.findall(r"\w+", body))


def _body(script: str) -> str:
    for folder, around in AROUND_ENTRY.items():
        if module_file(f"roles.agent.{folder}.{script}").exists():
            return _with_parts(around.format(script))
    return _read(script_file(f"{script}.sh"))


@cache
def _scripts() -> Mapping[str, Path]:
    return {path.name: path for folder in PACKAGES for path in folder.glob("**/scripts/*.*")}


def script_file(name: str) -> Path:
    return _scripts()[name]


@cache
def _read(path: Path) -> str:
    return _with_parts(path.read_text(encoding="utf-8"))


def _with_parts(text: str) -> str:
    return PART.sub(lambda part: script_part(part[1]), text)


def script_part(name: str) -> str:
    return _read(next(folder / name for folder in PACKAGES if (folder / name).exists()))


@cache
def _connector_arguments(host: Host) -> Mapping[str, object]:
    """Return the inventory's options for commands on a host, such as sudo."""
    arguments, _ = pop_global_arguments(host.state, host, {})
    return {key: value for key, value in arguments.items() if key in CONNECTOR_ARGUMENT_KEYS}


@cache
def _sessions(host: Host) -> BoundedSemaphore:
    return BoundedSemaphore(SESSIONS)


def run_script(
    host: Host, script: str, variables: Mapping[str, str], timeout: int | None = None
) -> ScriptResult:
    """Run a script as root on a host.

    `timeout` is in seconds, without the wait for a free session. The output is never logged: some
    of it is secret.
    """
    result = _run_text(host, script_text(script, variables), timeout)
    try:
        lines = answered(result.lines, variables, lambda text: _run_text(host, text, timeout).lines)
        return ScriptResult(result.succeeded, list(lines))
    except ConnectionError as error:
        return ScriptResult(False, [f"the connection to {host.name} was lost: {error}"])


def _run_text(host: Host, text: str, timeout: int | None) -> ScriptResult:
    connector_arguments = {**_connector_arguments(host), "_stdin": text}
    # pyinfra's own time-out starts with the command, but a host may hang before that.
    limit = Timeout(timeout, TimeoutError(f"no answer within {timeout} s"))
    try:
        with _sessions(host), limit:
            succeeded, output = host.run_shell_command(
                SHELL,
                print_output=False,
                print_input=False,
                **cast(ConnectorArguments, connector_arguments),
            )
    except SudoAsksError:
        return ScriptResult(False, [f"sudo on {host.name} asks for a password"])
    except EOFError:
        return ScriptResult(False, [f"{host.name} closed the connection"])
    except ChannelException:
        error = f"{host.name} allows too few sessions per connection"
        return ScriptResult(False, [f"{error}: set MaxSessions of its sshd to 10, the default"])
    except (OSError, SSHException) as error:
        return ScriptResult(False, [f"the connection to {host.name} was lost: {error}"])
    return ScriptResult(succeeded, [line.line for line in output])
