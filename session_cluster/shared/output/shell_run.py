"""Adapts pyinfra's output and error handling for the `exec` and `logs` commands.

The shell command runs on every reachable host. A final error lists the hosts on which it failed or
didn't run.
"""

import logging
import os
import signal
from collections.abc import Callable
from functools import partial
from typing import Any

import click
from paramiko import SSHException
from pyinfra.api import Host
from pyinfra.api.exceptions import PyinfraError
from pyinfra.api.output import set_echo
from pyinfra.api.state import State, StateStage
from pyinfra.connectors.util import CommandOutput

from roles.engine.errors import RefusedError
from roles.engine.pyinfra_internals import Stage, replace_execution, replace_stages, wrap_fail_hosts
from roles.engine.scripts import SudoPasswordRequiredError
from roles.engine.ssh.connecting import ADVICE
from session_cluster.shared.output.quiet_run import STEP_ERROR

# The key under which a host's `connector_data` stores why the command failed.
FAILURE = "session_cluster_failure"
LOST = "the connection was lost"
# paramiko's exit code if the host has sent none.
NO_EXIT_CODE = -1
Result = tuple[int, CommandOutput]


def is_problem(record: logging.LogRecord) -> bool:
    """Return whether a log record is a warning or an error that the user should see.

    pyinfra's generic line about a failed step is hidden, because it names no cause.
    """
    return record.levelno >= logging.WARNING and not STEP_ERROR.search(record.getMessage())


def print_output(message: Any = None, **_: Any) -> None:
    """Print a line, or end the process quietly if nobody reads the output any more."""
    try:
        click.echo(message)
    except BrokenPipeError:
        # The reader, such as `head`, has closed the pipe. Exit the process, because an exception
        # would only end one host's greenlet.
        os._exit(128 + signal.SIGPIPE)


def _execute(execute: Callable[[], Result], host: Host) -> Result:
    try:
        code, output = execute()
    except (EOFError, OSError, SSHException) as error:
        needs_password = isinstance(error, SudoPasswordRequiredError)
        failure = "sudo asks for a password: set sudo_password_from" if needs_password else LOST
        host.connector_data[FAILURE] = failure
        return 1, CommandOutput([])
    host.connector_data[FAILURE] = LOST if code == NO_EXIT_CODE else f"exit code {code}"
    return code, output


def _failures(state: State) -> str:
    hosts = [host for host in state.inventory if state.is_host_in_limit(host)]
    failed = [
        f"{host.name} ({host.connector_data.get(FAILURE, 'see above')})"
        for host in hosts
        if host.connected and host in state.failed_hosts
    ]
    skipped = [
        host.name
        for host in hosts
        if not host.connected or (host not in state.failed_hosts and not state.results[host].ops)
    ]
    sentences = [
        *([f"The command failed on {', '.join(failed)}."] if failed else []),
        *([f"The command did not run on {', '.join(skipped)}."] if skipped else []),
        *filter(None, (host.connector_data.get(ADVICE) for host in hosts)),
    ]
    return " ".join(sentences)


def report_failures(state: State) -> None:
    """Make pyinfra print the command's output to stdout, and list the failed hosts at the end."""

    def fail(fail_hosts: Callable[[], None]) -> None:
        try:
            fail_hosts()
        except PyinfraError:
            if state.current_stage != StateStage.Connect or not state.active_hosts:
                raise RefusedError(_failures(state)) from None

    def begin(set_stage: Stage, stage: StateStage) -> None:
        set_stage(stage)
        if stage == StateStage.Disconnect and state.failed_hosts:
            raise RefusedError(_failures(state))

    set_echo(print_output)
    # pyinfra's spinner would get mixed into the command's output.
    os.environ["PYINFRA_PROGRESS"] = "off"
    replace_execution(_execute)
    wrap_fail_hosts(state, fail)
    replace_stages(state, lambda set_stage: partial(begin, set_stage))
