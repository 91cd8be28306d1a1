"""Run pyinfra with the kit's output, on this machine instead of a host."""

import os
import pty
import subprocess
import sys
from pathlib import Path

from tests.unit.doubles.forked import run_forked
from tests.unit.doubles.role import PROJECT

PYINFRA = str(Path(sys.executable).parent / "pyinfra")
# Sets up the output like the kit's own config.py, for a deploy script without an app.
CONFIG = """
from pyinfra import config, state

from roles.engine.steps.failures import stop_at_failures
from session_cluster.shared.catalog import DEPLOY
from session_cluster.shared.output.quiet_run import replace_output
from session_cluster.shared.startup import invocation
from session_cluster.shared.startup.invocation import is_quiet, kit_command

invocation.command_of = lambda path: DEPLOY if path.endswith("deploy.py") else None
config.FAIL_PERCENT = 0
stop_at_failures(state)
if is_quiet():
    replace_output(state, kit_command())
"""
DEPLOY = """
from io import StringIO

from pyinfra import host, logger
from pyinfra.api import FunctionCommand, operation
from pyinfra.operations import files, server

from roles.engine.steps.run import MEASURED, PHASE, PLAN

logger.info("    Rolls app1.", extra={{PLAN: True}})
logger.info("Requests: 3 served.", extra={{MEASURED: True}})
files.put(name="Write a file", src=StringIO("new\\n"), dest="{folder}/file")
host.log("is the host")
server.shell(name="Do something long", commands=["{command}"])


def roll_out(state, host):
    for phase in {phases}:
        logger.info("- A step", extra={{PHASE: phase}})
    return "failed" not in {phases}


@operation()
def rollout():
    yield FunctionCommand(roll_out, (), {{}})


if {phases}:
    rollout(name="Roll out")
"""


class Kit:
    """A deploy with a command that a test can set."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "config.py").write_text(CONFIG)
        self.does("true")

    def does(self, command: str, *phases: str) -> None:
        text = DEPLOY.format(folder=self.folder, command=command, phases=phases)
        (self.folder / "deploy.py").write_text(text)
        (self.folder / "site.py").write_text('app = ["@local"]\n')

    def arguments(self, *flags: str) -> list[str]:
        config = f"--config={self.folder / 'config.py'}"
        site = str(self.folder / "site.py")
        return [config, *flags, site, str(self.folder / "deploy.py")]

    def run(self, *flags: str, exit_code: int = 0) -> list[str]:
        """Run the deploy without a terminal; return its output without empty lines."""
        ended = run_forked("pyinfra", *self.arguments(*flags))
        assert ended.returncode == exit_code, ended.stderr
        assert ended.stdout == ""
        return [line.rstrip() for line in ended.stderr.splitlines() if line.strip()]

    def run_at_a_terminal(self, answer: str) -> str:
        """Run the deploy in a terminal and answer its prompt; return the terminal's output."""
        controller, terminal = pty.openpty()
        environment = {**os.environ, "TERM": "xterm"}
        with subprocess.Popen(
            [PYINFRA, *self.arguments()],
            cwd=PROJECT,
            env=environment,
            stdin=terminal,
            stdout=terminal,
            stderr=terminal,
        ) as process:
            os.close(terminal)
            output, answered = b"", False
            try:
                while part := os.read(controller, 4096):
                    output += part
                    if b"Press enter" in output and not answered:
                        os.write(controller, answer.encode())
                        answered = True
            except OSError:
                # The process has ended, which closes the terminal.
                pass
        os.close(controller)
        assert process.returncode == 0
        return output.decode()
