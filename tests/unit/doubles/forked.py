"""Runs `session-cluster` and `pyinfra` without waiting for their imports.

Imports take about a second, and so most of a test's time. A server (fork_server.py) therefore
imports the kit once, and forks for each run. A test of imports or of Python's start-up needs
`subprocess` instead.
"""

import atexit
import json
import os
import sys
from contextlib import contextmanager
from pathlib import Path
from subprocess import PIPE, CompletedProcess, Popen
from tempfile import TemporaryDirectory

from roles.engine import folders

PROJECT = Path(__file__).parents[3]
# For an inventory with example addresses, in case a run isn't refused as its test expects.
NO_CONNECTION = f"--data=ssh_config_file={Path(__file__).with_name('no_connection.conf')}"
WITHOUT_PYINFRA = {"init", "check", "verify", "host-keys", "schedule", "prometheus", "docs"}
TIMEOUT_SECONDS = 120
# A server has one run at a time, so runs in parallel threads start further servers.
IDLE_SERVERS = {"plain": [], "pyinfra": []}


def start_server(kind):
    command = [sys.executable, "-P", "-m", "tests.unit.doubles.fork_server", kind]
    process = Popen(command, cwd=PROJECT, stdin=PIPE, stdout=PIPE, text=True)
    atexit.register(process.__exit__, None, None, None)
    return process


@contextmanager
def _server_for(command):
    """pyinfra patches Python's standard library, so the commands without it have their own."""
    is_plain = not WITHOUT_PYINFRA.isdisjoint(command[1:2]) or "--check" in command
    kind = "plain" if is_plain else "pyinfra"
    try:
        server = IDLE_SERVERS[kind].pop()
    except IndexError:
        server = start_server(kind)
    yield server
    IDLE_SERVERS[kind].append(server)


def run_forked(
    *command, cwd=PROJECT, env=None, merges_output=False, timeout=TIMEOUT_SECONDS
) -> CompletedProcess[str]:
    """Run a command to its end, without input and without a terminal."""
    command = list(map(os.fspath, command))
    with TemporaryDirectory() as folder:
        stdout, stderr = Path(folder, "stdout"), Path(folder, "stderr")
        stderr.touch()
        request = {
            "command": command,
            "cwd": str(cwd),
            "environment": dict(os.environ if env is None else env),
            "outputs": [str(stdout), str(stdout if merges_output else stderr)],
            "timeout": timeout,
        }
        with _server_for(command) as server:
            print(json.dumps(request), file=server.stdin, flush=True)
            exit_code = int(server.stdout.readline())
        output = [file.read_text("utf-8", "replace") for file in (stdout, stderr)]
    return CompletedProcess(command, exit_code, *output)


def kit_output(folder, *arguments, exit_code=0, **variables):
    """Return the output of `session-cluster`, which runs without HOME and without an SSH agent."""
    environment = {"PATH": os.environ["PATH"], **variables}
    ended = run_forked(
        "session-cluster", *arguments, cwd=folder, env=environment, merges_output=True
    )
    assert ended.returncode == exit_code and "Traceback" not in ended.stdout, ended.stdout
    return ended.stdout


def run_kit(arguments, environment=None):
    """Stands for the function with which the kit starts itself, as when it reads an inventory."""
    return run_forked("session-cluster", *arguments, cwd=folders.BASE, env=environment)
