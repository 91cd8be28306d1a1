"""Ctrl-C while the operator's command runs: a real pyinfra run on this machine."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from roles.engine.steps.failures import INTERRUPTED
from tests.unit.doubles.role import PROJECT
from tests.unit.workflows.hooks.test_command import is_there, read_pid, wait_until

pytestmark = pytest.mark.thorough

PYINFRA = str(Path(sys.executable).parent / "pyinfra")
CONFIG = """
from pyinfra import state

from roles.engine.steps.failures import report_interruption

report_interruption(state)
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

from session_cluster.hooks.command import run_command


@operation()
def hook():
    if host.state.current_stage == StateStage.Execute:
        {work}
    yield from ()


hook()
"""


@pytest.mark.parametrize("work", [HOOK, BUSY], ids=["waiting", "busy"])
def test_ctrl_c_stops_the_run_and_its_command(tmp_path: Path, work: str) -> None:
    (tmp_path / "config.py").write_text(CONFIG)
    (tmp_path / "deploy.py").write_text(DEPLOY.format(work=work.strip().format(folder=tmp_path)))
    command = [PYINFRA, f"--config={tmp_path}/config.py", "-y", "@local", f"{tmp_path}/deploy.py"]
    with subprocess.Popen(
        command,
        cwd=PROJECT,
        stdin=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        env={**os.environ, "PYINFRA_PROGRESS": "off"},
        text=True,
    ) as run:
        pid = read_pid(tmp_path / "own")
        # Only to the run, as at a terminal: the command is in another process group.
        run.send_signal(signal.SIGINT)
        _, errors = run.communicate(timeout=30)
    assert run.returncode == INTERRUPTED, errors
    assert "Interrupted." in errors
    wait_until(lambda: not is_there(pid))
