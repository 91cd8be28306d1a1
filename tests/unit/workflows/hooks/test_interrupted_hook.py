"""A signal while the operator's command runs: a real pyinfra run on this machine."""

import os
import signal
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.unit.doubles.role import PROJECT
from tests.unit.workflows.hooks.test_command import is_there, read_pid, wait_until

pytestmark = pytest.mark.thorough

PYINFRA = str(Path(sys.executable).parent / "pyinfra")
CONFIG = """
from pyinfra import state

from roles.engine.steps.interruption import at_interruption, handle_interruptions

handle_interruptions(state)
at_interruption(lambda: next(iter(state.inventory)).run_shell_command("touch {folder}/clean"))
"""
HOOK = 'run_command("before_roll", "echo $$ >{folder}/own; sleep 600", os.environ, 600)'
# Interrupted while it doesn't yield to gevent, and it yields again during its cleanup.
BUSY = """
        try:
            print(os.getpid(), file=open("{folder}/own", "w"), flush=True)
            until = time.monotonic() + 3
            while time.monotonic() < until:
                pass
            gevent.sleep(600)
        finally:
            gevent.sleep(0)
"""
DEPLOY = """
import os
import time

import gevent

from pyinfra.api.operation import operation
from pyinfra.api.state import StateStage
from pyinfra.context import host

from session_cluster.shared.hooks.command import run_command


@operation()
def hook():
    if host.state.current_stage == StateStage.Execute:
        {work}
    yield from ()


hook()
"""


@contextmanager
def running(folder, work, *wrapper):
    """Yield a run, and the process of its work once that has begun."""
    (folder / "config.py").write_text(CONFIG.format(folder=folder))
    (folder / "deploy.py").write_text(DEPLOY.format(work=work.strip().format(folder=folder)))
    command = [PYINFRA, f"--config={folder}/config.py", "-y", "@local", f"{folder}/deploy.py"]
    with subprocess.Popen(
        [*wrapper, *command],
        cwd=PROJECT,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        env={**os.environ, "PYINFRA_PROGRESS": "off"},
        text=True,
    ) as run:
        yield run, read_pid(folder / "own")


@pytest.mark.parametrize(
    ("work", "number", "exit_code"),
    [(HOOK, signal.SIGINT, 130), (BUSY, signal.SIGINT, 130), (HOOK, signal.SIGTERM, 143)],
    ids=["waiting", "busy", "cancelled"],
)
def test_signal_stops_the_run_and_its_command(tmp_path, work, number, exit_code):
    with running(tmp_path, work) as (run, pid):
        # Only to the run, as at a terminal: the command is in another process group.
        run.send_signal(number)
        _, errors = run.communicate(timeout=30)
    assert run.returncode == exit_code, errors
    assert "Interrupted." in errors and (tmp_path / "clean").exists()
    wait_until(lambda: not is_there(pid))


def test_run_cleans_up_although_its_terminal_is_gone(tmp_path):
    with running(tmp_path, HOOK, "env", "--default-signal=HUP") as (run, pid):
        run.stderr.close()
        run.send_signal(signal.SIGHUP)
        assert run.wait(30) == 129
    assert (tmp_path / "clean").exists()
    wait_until(lambda: not is_there(pid))


def test_run_under_nohup_ignores_the_end_of_its_terminal(tmp_path):
    with running(tmp_path, HOOK, "nohup") as (run, _):
        run.send_signal(signal.SIGHUP)
        run.send_signal(signal.SIGTERM)
        run.communicate(timeout=30)
    assert run.returncode == 143
