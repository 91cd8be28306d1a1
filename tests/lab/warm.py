"""Runs pyinfra without waiting for its imports, which take most of a short run's CPU time."""

import json
import os
import sys
from contextlib import ExitStack, contextmanager
from pathlib import Path
from subprocess import PIPE, CompletedProcess, Popen
from tempfile import TemporaryDirectory
from unittest.mock import patch

from lab import commands
from lab.topology import PROJECT
from roles.engine import inventory_file

PYINFRA = str(commands.BIN / "pyinfra")
SERVER = [sys.executable, "-m", "tests.lab.warm_server"]


class WarmStarts(ExitStack):
    """Processes of warm_server.py, one for each run at a time; they end with this context."""

    def __init__(self):
        super().__init__()
        self._idle = []

    def _take_server(self):
        try:
            return self._idle.pop()
        except IndexError:
            server = Popen(SERVER, cwd=PROJECT, stdin=PIPE, stdout=PIPE, text=True)
            return self.enter_context(server)

    def run(self, command, environment):
        server = self._take_server()
        with TemporaryDirectory() as folder:
            request = {"command": command, "environment": environment, "folder": folder}
            print(json.dumps(request), file=server.stdin, flush=True)
            exit_code = int(server.stdout.readline())
            output = [Path(folder, name).read_text("utf-8") for name in ("stdout", "stderr")]
        self._idle.append(server)
        return CompletedProcess(command, exit_code, *output)

    @contextmanager
    def used(self):
        """Use them for the lab's commands, and for reading inventories in this process."""
        run_process = commands.run_process

        def run(command, environment):
            return (self.run if command[0] == PYINFRA else run_process)(command, environment)

        def run_kit(arguments, environment):
            return self.run([PYINFRA, *arguments[1:]], dict(environment or os.environ))

        with (
            patch.object(commands, "run_process", run),
            patch.object(inventory_file, "run_kit", run_kit),
        ):
            yield
