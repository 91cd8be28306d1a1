"""Runs local processes for `session-cluster check`, and kills them even if the check fails."""

import os
import random
import shutil
import signal
import socket
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from tenacity import Retrying, retry_if_not_result, stop_after_delay, wait_fixed

from roles.engine.errors import RefusedError

LOOPBACK = "127.0.0.1"
# The ports to choose from. They are below the ephemeral range, so that the kernel doesn't assign a
# chosen port to another program's connection.
PORTS = range(20_000, 32_000)
# Each port reservation keeps a socket open. Above this number of reservations, `reserve` releases
# the oldest. One `session-cluster check` needs fewer ports than this.
MAX_RESERVED_PORTS = 64
START_SECONDS = 20
PROGRAMS = ("java", "javac", "nginx", "redis-server", "redis-cli")

_port_locks: list[int] = []


def find_program(name: str) -> str | None:
    java = [f"{os.environ['JAVA_HOME']}/bin"] if os.environ.get("JAVA_HOME") else []
    return shutil.which(name, path=os.pathsep.join([*java, *os.get_exec_path(), "/usr/sbin"]))


def program(name: str) -> str:
    """Return a program's path, or raise a RefusedError that lists every missing program."""
    if path := find_program(name):
        return path
    missing = ", ".join(each for each in PROGRAMS if not find_program(each))
    raise RefusedError(
        f"The check runs the site on this machine, which lacks {missing}. On Debian and Ubuntu: "
        "sudo apt install default-jdk-headless nginx redis-server. On macOS: brew install openjdk "
        "nginx redis"
    )


def reserve(port: int) -> bool:
    """Try to reserve a free TCP port, and return whether that succeeded."""
    # The TCP port remains free until its server starts, so a concurrent `session-cluster check`
    # could choose the same port. To prevent that, bind the UDP port of the same number. The UDP
    # socket acts as a lock.
    with suppress(OSError), socket.socket(type=socket.SOCK_DGRAM) as udp_lock:
        udp_lock.bind((LOOPBACK, port))
        socket.create_server((LOOPBACK, port)).close()
        _port_locks.append(udp_lock.detach())
        if len(_port_locks) > MAX_RESERVED_PORTS:
            os.close(_port_locks.pop(0))
        return True
    return False


def unused_port() -> int:
    return next(filter(reserve, random.sample(PORTS, len(PORTS))))


def listens(port: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex((LOOPBACK, port)) == 0


def wait_until(condition: Callable[[], object], seconds: float) -> None:
    Retrying(
        retry=retry_if_not_result(bool),
        stop=stop_after_delay(seconds),
        wait=wait_fixed(0.02),
        retry_error_callback=lambda _: None,
    )(condition)


@contextmanager
def running(
    command: Sequence[str], folder: Path, log: Path, environment: Mapping[str, str] | None = None
) -> Iterator["subprocess.Popen[bytes]"]:
    """Run a program in a folder, and kill it with its children at the end."""
    with log.open("wb") as output:
        process = subprocess.Popen(
            command,
            cwd=folder,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
    try:
        yield process
    finally:
        with suppress(OSError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


@contextmanager
def serving(
    name: str, arguments: Sequence[str], folder: Path, has_started: Callable[[], bool]
) -> Iterator[None]:
    """Run a server during the `with` block; raises RefusedError if the server doesn't start."""
    log = folder / f"{name}.out"
    with running([program(name), *arguments], folder, log) as process:
        wait_until(lambda: process.poll() is not None or has_started(), START_SECONDS)
        if not has_started():
            end = " ".join(log.read_text(errors="replace").splitlines()[-2:])
            raise RefusedError(f"{name} did not start on this machine: {end}")
        yield
