"""Test scripts that stream data, with and without a password for sudo."""

import os
import subprocess
from pathlib import Path
from types import SimpleNamespace
from typing import IO, Any, Self

import pytest
from pyinfra.api import Config, Inventory, State

from roles.engine.declared_script import Script
from roles.engine.ssh import streaming
from tests.unit.doubles.asking_sudo import place_sudo

PASSWORD = "s3cret"
# Saves the stream to a file. The second `cat` prints nothing, because standard input is empty.
SCRIPT = "main() {{\ncat <&3 >{}\ncat\necho 'the end'\n}}\nmain </dev/null\n"
# More than a shell reads at once, with lines that it must not run as commands.
DATA = b"echo taken for a command\n\x00\xff" * 20_000


class ShellChannel:
    """An SSH channel that runs its command in a local shell."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        for stream in (self.process.stdin, self.process.stdout):
            assert stream
            stream.close()
        self.process.wait()

    def settimeout(self, seconds: float) -> None:
        pass

    def exec_command(self, command: str) -> None:
        assert PASSWORD not in command
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(["sh", "-c", command], stdin=pipe, stdout=pipe)

    def sendall(self, data: bytes) -> None:
        assert self.process.stdin
        self.process.stdin.write(data)
        self.process.stdin.flush()

    def shutdown_write(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()

    def makefile(self, mode: str) -> IO[bytes]:
        assert self.process.stdout
        return self.process.stdout


@pytest.mark.parametrize("needs_password", [True, False])
def test_stream_arrives_unchanged(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, needs_password: bool
) -> None:
    monkeypatch.setenv("PATH", f"{place_sudo(tmp_path, PASSWORD)}:{os.environ['PATH']}")
    monkeypatch.setenv("DEPLOY", PASSWORD)
    if not needs_password:
        (tmp_path / "asks-nothing").touch()
    settings: dict[str, Any] = {"sudo_password_from": "DEPLOY"} if needs_password else {}
    inventory = Inventory((["redis1"], {"_sudo": True, **settings}))
    host = State(inventory, Config()).inventory.get_host("redis1")
    transport = SimpleNamespace(open_session=ShellChannel)
    monkeypatch.setattr(streaming, "transport_of", lambda host: transport)
    received = tmp_path / "arrived"
    monkeypatch.setattr(streaming, "script_text", lambda *_: SCRIPT.format(received))
    with streaming.streaming_script(host, Script("receive.sh"), {}) as channel:
        channel.sendall(DATA)
        channel.shutdown_write()
        assert channel.makefile("rb").read() == b"the end\n"
    assert received.read_bytes() == DATA
