"""Runs the agent's read-only queries on the control machine, for a host that lacks Python.

The agent is the kit's Python code that normally runs on the hosts. A query is an agent function
that prints facts about a host.

A host may lack Python before its first deploy. The commands `status` and `init --adopt`, and the
planning stage of a deploy, need the facts, but must not install anything. So the query runs
locally, and makes one SSH round trip for each file that it reads and each command that it executes.
"""

import shlex
from base64 import b64decode, b64encode
from collections.abc import Callable, Iterator, Mapping, Sequence
from io import BytesIO
from typing import BinaryIO

from roles.agent.entry import call
from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import TIMED_OUT, Commands, ProgramResult
from roles.agent.machine.connections import Connection, Endpoint
from roles.agent.machine.files import Files, Status, as_text
from roles.agent.machine.machine import Machine, machine_of
from roles.agent.machine.network import Network

# On a host without Python, scripts/parts/agent.sh prints this prefix and the query's name.
UNANSWERED = "without_python "
# A function that runs a shell script on the host as root, and returns the output lines.
Shell = Callable[[str], Sequence[str]]
# Sends its input to the address $0 and the port $1, and prints the response.
TCP_RELAY = ("bash", "-c", 'exec 3<>"/dev/tcp/$0/$1" && cat >&3 && cat <&3')
# An invalid request, after which Redis and Sentinel close the connection. Sentinel has no QUIT.
HANG_UP = b"*x\r\n"


def with_query_results(
    lines: Sequence[str], variables: Mapping[str, str], shell: Shell
) -> Iterator[str]:
    """Yield a script's output, replacing each `UNANSWERED` line with the output of that query.

    Raises ConnectionError if a query fails.
    """
    for line in lines:
        if not line.startswith(UNANSWERED):
            yield line
            continue
        answer = list[str]()
        machine = remote_machine(RemoteCommands(shell), answer.append)
        if call(line.removeprefix(UNANSWERED), machine, variables):
            raise ConnectionError(answer[-1])
        yield from answer


def remote_machine(commands: "RemoteCommands", say: Callable[[str], None]) -> Machine:
    """Return a Machine that reads a host only through `commands`."""
    machine = machine_of(_Clock(commands), _Files(commands), commands, say)
    return machine._replace(network=_Network(commands))


class RemoteCommands(Commands):
    """Runs each program on a host through `shell`."""

    def __init__(self, shell: Shell) -> None:
        self._shell = shell

    def run(self, *command: str, timeout: float | None = None, sent: bytes = b"") -> ProgramResult:
        """`sent` is the program's input. printf is built in, so process lists don't show it."""
        limited = shlex.join(("timeout", str(timeout), *command) if timeout else command)
        source = f"printf {b64encode(sent).decode()} | base64 -d |" if sent else "</dev/null"
        script = f"{{ {source} {limited} 2>/dev/null; printf ' %s' $?; }} | base64 -w 0"
        lines = self._shell(f"echo ended $({script})")
        encoded = next((each[6:] for each in lines if each.startswith("ended ")), None)
        if encoded is None:
            raise ConnectionError(f"no answer to `{command[0]}`")
        output, _, code = b64decode(encoded).rpartition(b" ")
        return ProgramResult(int(code), output)


class _Connection(Connection):
    """Connects to Redis once for each exchange."""

    def __init__(self, commands: RemoteCommands, endpoint: Endpoint, seconds: float) -> None:
        self._commands, self._endpoint, self._seconds = commands, endpoint, seconds

    def exchange(self, request: bytes) -> BinaryIO:
        address, port, uses_tls, trusted, checks_name = self._endpoint
        relay = [*TCP_RELAY, address, str(port)]
        if uses_tls:
            relay = ["openssl", "s_client", "-quiet", "-host", address, "-port", str(port)]
            # A query verifies only an external Redis, and does so with the system's CAs.
            relay += ["-verify_return_error"] if trusted or checks_name else ["-no-CAfile"]
            if checks_name:
                relay += ["-verify_ip" if _is_address(address) else "-verify_hostname", address]
        ended = self._commands.run(*relay, timeout=self._seconds, sent=request + HANG_UP)
        if ended.code == TIMED_OUT:
            raise TimeoutError
        return BytesIO(ended.output)

    def close(self) -> None:
        pass


def _is_address(name: str) -> bool:
    return ":" in name or name.replace(".", "").isdecimal()


class _Network(Network):
    _commands: RemoteCommands

    def connect(self, endpoint: Endpoint, seconds: float) -> Connection:
        return _Connection(self._commands, endpoint, seconds)


class _Clock(Clock):
    def __init__(self, commands: Commands) -> None:
        self._commands = commands

    def now(self) -> float:
        return float(self._commands.output("date", "+%s.%N"))


class _Files(Files):
    def __init__(self, commands: Commands) -> None:
        self._commands = commands

    def read(self, path: str, start: int = 0, limit: int = -1) -> bytes | None:
        count = [f"count={limit}"] if limit >= 0 else []
        options = ("bs=64K", "iflag=skip_bytes,count_bytes", f"skip={start}", *count)
        ended = self._commands.run("dd", f"if={path}", *options)
        return None if ended.code else ended.output

    def read_untrusted(self, path: str, limit: int, start: int = 0) -> bytes:
        options = (f"bs={limit}", "count=1", f"skip={start}", "iflag=nofollow,nonblock,skip_bytes")
        return self._commands.run("dd", f"if={path}", *options).output

    def status(self, path: str, follow_link: bool = True) -> Status | None:
        found = self._commands.output(
            "stat", "-Lc" if follow_link else "-c", "%f %i %s %Y %Z", path
        )
        if not found:
            return None
        mode, inode, size, modified, changed = found.split()
        return Status(int(mode, 16), int(inode), int(size), float(modified), float(changed))

    def names(self, folder: str) -> list[str]:
        options = ("-mindepth", "1", "-maxdepth", "1", "-printf", r"%f\0")
        found = self._commands.run("find", f"{folder}/", *options).output
        return sorted(as_text(found).split("\0")[:-1])

    def link_target(self, path: str) -> str:
        return self._commands.output("readlink", path)

    def link_targets(self, folder: str) -> dict[str, str]:
        options = ("-mindepth", "1", "-maxdepth", "1", "-printf", r"%f\0%l\0")
        found = self._commands.run("find", f"{folder}/", *options).output
        words = as_text(found).split("\0")[:-1]
        return dict(zip(words[::2], words[1::2], strict=True))
