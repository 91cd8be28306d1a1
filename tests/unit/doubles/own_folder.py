"""A user's folder with a site, in which commands run as they do for the user."""

import os
import subprocess
from collections.abc import Mapping
from pathlib import Path

from lab.commands import BIN
from tests.unit.doubles.forked import run_forked
from tests.unit.doubles.jars import write_jar

# SSH runs this instead of opening a connection.
NO_CONNECTION = "ProxyCommand false\n"
UNREACHED = "one can't be reached through its ProxyCommand"
CRONTAB = '#!/bin/sh\nif [ "$1" = -l ]; then cat "$TABLE"; else cat >"$TABLE"; fi\n'


class OwnFolder:
    """Has production.py with one unreachable host, and a crontab of its own.

    With `starts_python`, commands aren't forked. That is slower, but includes their imports.
    """

    def __init__(self, root: Path, name: str = "site", starts_python: bool = False) -> None:
        self.starts_python = starts_python
        self.path, self.table, self.crontab = root / name, root / "table", root / "bin/crontab"
        self.environment = {
            **os.environ,
            "PATH": f"{root}/bin:{os.environ['PATH']}",
            "HOME": str(root),
            "TABLE": str(self.table),
        }
        self.environment.pop("SSH_AUTH_SOCK", None)
        (self.path / "group_data").mkdir(parents=True)
        self.crontab.parent.mkdir()
        self.crontab.write_text(CRONTAB)
        self.crontab.chmod(0o755)
        self.table.touch()
        self.write("ssh_config", NO_CONNECTION)
        self.write("known_hosts", "")
        self.write("production.py", 'lb = app = redis = [("one", {"address": "192.0.2.1"})]\n')
        write_jar(self.path / "a.jar")
        self.configure("")

    def write(self, name: str, text: str) -> None:
        (self.path / name).write_text(text)

    def configure(self, lines: str) -> None:
        self.write("group_data/all.py", 'ssh_config_file = "ssh_config"\n')
        self.write("group_data/production.py", f'app_name = "shop"\napp_jar = "a.jar"\n{lines}\n')

    def run(self, *arguments: str, **variables: str) -> tuple[int, str]:
        """Return the exit code and the output of `session-cluster`."""
        environment = self.environment | variables
        if self.starts_python:
            return self._run([BIN / "session-cluster", *arguments], environment)
        return _result(
            run_forked(
                "session-cluster", *arguments, cwd=self.path, env=environment, merges_output=True
            )
        )

    def jobs(self) -> list[str]:
        return os.fsdecode(self.table.read_bytes()).split("\n")[:-1]

    def run_job(self, line: str) -> str:
        """Return what cron would mail; it replaces two backslashes as Debian's does."""
        command = line.split(" ", 5)[5].replace("\\\\", "\\").replace("\\%", "%")
        return self._run(["/bin/sh", "-c", f"cd / && {command}"], {"PATH": "/usr/bin:/bin"})[1]

    def _run(self, command: list, environment: Mapping[str, str]) -> tuple[int, str]:
        ended = subprocess.run(
            command,
            cwd=self.path,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            # Password prompts use the terminal; a new session has none.
            start_new_session=True,
            errors="replace",
            timeout=120,
        )
        return _result(ended)


def _result(ended: subprocess.CompletedProcess[str]) -> tuple[int, str]:
    assert "traceback" not in ended.stdout.lower(), ended.stdout[-3000:]
    return ended.returncode, ended.stdout
