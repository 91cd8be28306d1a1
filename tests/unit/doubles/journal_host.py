"""An SSH server on loopback that runs the kit's streaming scripts, with a journal in a file."""

import os
import re
import subprocess
import threading
from contextlib import suppress
from pathlib import Path

from paramiko import Channel

from roles.engine.ssh.streaming import READER
from tests.unit.doubles.ssh_server import Shell


class JournalHost(Shell):
    """`journalctl` is this shell text. `processes` has the scripts that were started."""

    def __init__(self, folder: Path, journalctl: str, has_python: bool = True) -> None:
        folder.mkdir()
        (folder / "journalctl").write_text(f"#!/bin/sh\n{journalctl}\n", errors="surrogateescape")
        (folder / "journalctl").chmod(0o755)
        self.folder, self.has_python = folder, has_python
        self.processes: list[subprocess.Popen[bytes]] = []

    def check_channel_exec_request(self, channel: Channel, command: bytes) -> bool:
        (length,) = re.findall(rb"head -c (\d+)", command)
        threading.Thread(target=self._run, args=(channel, int(length))).start()
        return True

    def _run(self, channel: Channel, length: int) -> None:
        script = channel.makefile("rb").read(length)
        if not self.has_python:
            script = script.replace(b"/usr/bin/pydoc3", b"/no/such/pydoc3")
        with subprocess.Popen(
            ["sh", "-c", READER % len(script)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            bufsize=0,
            cwd=self.folder,
            env={"PATH": f"{self.folder}:{os.environ['PATH']}"},
        ) as process:
            self.processes.append(process)
            process.stdin.write(script)
            threading.Thread(target=_close_with, args=(channel, process)).start()
            # The client may disconnect at any time.
            with suppress(OSError, EOFError):
                while output := process.stdout.read(65536):
                    channel.sendall(output)
                channel.sendall_stderr(process.stderr.read())
                channel.send_exit_status(process.wait())
                channel.close()


def _close_with(channel: Channel, process: subprocess.Popen[bytes]) -> None:
    channel.recv(1)
    process.stdin.close()
