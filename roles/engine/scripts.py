"""Runs a script on a host as a single SSH command.

A script is either a shell file in a scripts/ folder, or an entry point of the agent.
"""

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

from roles.engine.agent import PYTHON, program
from roles.engine.declared_script import Script
from roles.engine.facts import lines_after
from roles.engine.folders import PACKAGES, ROOT
from roles.engine.pyinfra_internals import is_disconnected
from roles.engine.without_python import with_query_results

# The maximum number of concurrent scripts per SSH connection. Each script uses one SSH session. By
# default, sshd allows ten sessions per connection (MaxSessions). When the kit updates many app
# servers at once, each update runs scripts on the same Redis host. Without this limit, that host's
# sshd could reject some of the sessions.
MAX_SCRIPTS = 5
# The key under which `host.connector_data` may store a lower limit (see ssh/session_limit.py).
SCRIPT_LIMIT = "session_cluster_script_limit"
# Matches a line `. path/file.sh`, which is replaced with that file's text before a script is sent.
# With a * in the path, the line is replaced with all matching files, in alphabetical order.
PART = re.compile(r"^\. ([\w/*]+\.sh)$", re.MULTILINE)
AGENT_CALL = re.compile(r"\b(?:call|ask)_agent ((?:steps|redis_steps|queries)\.\w+)")
STEP_WRAPPER = """. engine/scripts/parts/common.sh
. engine/scripts/parts/agent.sh
wait_for_other_runs "${}" "$busy_timeout"
call_agent {}.{{}}"""
# The shell wrapper that calls an entry point of the agent, for each folder of entry points.
ENTRY_WRAPPERS = {
    "steps": STEP_WRAPPER.format("state", "steps"),
    "redis_steps": STEP_WRAPPER.format("redis_state", "redis_steps"),
    "queries": ". engine/scripts/parts/agent.sh\nask_agent queries.{}",
}
# The shell reads the script from standard input, so that process lists don't show its variables.
# The argument tells it from a user's command, which ssh/spare_shells.py must never start early.
SCRIPT_SHELL = "sh -s session-cluster-script"
# Follows every script, and prints lines that begin with FULL_DISK.
FULL_DISK_CHECK, FULL_DISK = ". engine/scripts/parts/full_disks.sh", "full_disk "


class SudoPasswordRequiredError(EOFError):
    """sudo on a host asks for a password, and none is configured."""


@dataclass(frozen=True)
class ScriptResult:
    """Whether a script succeeded, and the lines that it printed.

    `refused` means that the script did nothing, because this process doesn't hold the deploy lock.
    """

    succeeded: bool
    lines: list[str]
    refused: bool = False


def script_text(script: Script, variables: Mapping[str, str]) -> str:
    """Return a script's text: assignments of the variables that it uses, followed by its body.

    Included files are inlined. The text sets the umask, so that new files get the usual modes even
    if root has a stricter umask on a hardened host.

    The shell reads the script from standard input, so a command that also reads standard input
    could consume the rest of the script. To prevent this, the body is wrapped in a function whose
    standard input is /dev/null.
    """
    script.require_inputs(variables)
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
    # Treat every word as a possible variable name. A search for `$name` would miss variables in
    # shell arithmetic, which need no $.
    return frozenset(re.findall(r"\w+", body))


def _body(script: Script) -> str:
    path = ROOT / script.path
    if path.suffix == ".py":
        return _with_parts(ENTRY_WRAPPERS[path.parent.name].format(script.name))
    return _read(path)


@cache
def _read(path: Path) -> str:
    return _with_parts(path.read_text(encoding="utf-8"))


def _with_parts(text: str) -> str:
    return PART.sub(lambda part: script_part(part[1]), text)


def script_part(name: str) -> str:
    first, *others = sorted(path for folder in PACKAGES for path in folder.glob(name))
    return "".join(map(_read, [first, *others]))


@cache
def _connector_arguments(host: Host) -> Mapping[str, object]:
    """Return the inventory's options for commands on a host, such as sudo."""
    arguments, _ = pop_global_arguments(host.state, host, {})
    return {key: value for key, value in arguments.items() if key in CONNECTOR_ARGUMENT_KEYS}


@cache
def _sessions(host: Host, count: int) -> BoundedSemaphore:
    return BoundedSemaphore(count)


@cache
def _full_disk_check() -> str:
    return _with_parts(FULL_DISK_CHECK)


def full_disk_message(host: str, folder: str) -> str:
    return (
        f"The disk of {folder} on {host} is full: `du -xh {folder} | sort -h | tail` shows what "
        "fills it"
    )


def run_script(
    host: Host, script: Script, variables: Mapping[str, str], timeout: int | None = None
) -> ScriptResult:
    """Run a script as root on a host.

    `timeout` is in seconds, and excludes the wait for a free SSH session. The output is never
    logged, because it may contain secrets.
    """
    text = f"(\n{script_text(script, variables)})\n{_full_disk_check()}"
    result = _run_text(host, text, timeout)
    try:
        lines = with_query_results(
            result.lines, variables, lambda text: _run_text(host, text, timeout).lines
        )
        return ScriptResult(result.succeeded, list(lines))
    except ConnectionError as error:
        return ScriptResult(False, [f"the connection to {host.name} was lost: {error}"])


def _run_text(host: Host, text: str, timeout: int | None) -> ScriptResult:
    connector_arguments = {**_connector_arguments(host), "_stdin": text}
    # Use gevent's timeout. pyinfra's timeout only starts once the command runs, but a host may hang
    # before then.
    limit = Timeout(timeout, TimeoutError(f"no answer within {timeout} s"))
    try:
        with _sessions(host, host.connector_data.get(SCRIPT_LIMIT, MAX_SCRIPTS)), limit:
            succeeded, output = host.run_shell_command(
                StringCommand(SCRIPT_SHELL),
                print_output=False,
                print_input=False,
                **cast(ConnectorArguments, connector_arguments),
            )
    except SudoPasswordRequiredError:
        return ScriptResult(False, [f"sudo on {host.name} asks for a password"])
    except EOFError:
        return ScriptResult(False, [f"{host.name} closed the connection"])
    except ChannelException:
        error = f"{host.name} allows too few sessions per connection"
        return ScriptResult(False, [f"{error}: set MaxSessions of its sshd to 10, the default"])
    except (OSError, SSHException) as error:
        return ScriptResult(False, [f"the connection to {host.name} was lost: {error}"])
    if not succeeded and is_disconnected(host):
        return ScriptResult(False, [f"the connection to {host.name} was lost"])
    lines = [line.line for line in output]
    if succeeded:
        return ScriptResult(True, lines)
    full = (full_disk_message(host.name, folder) for folder in lines_after(FULL_DISK, lines))
    return ScriptResult(False, [*(each for each in lines if not each.startswith(FULL_DISK)), *full])
