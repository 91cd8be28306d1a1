"""Measures what the Java library costs between releases, with two JVMs on this machine."""

import os
import subprocess
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager
from itertools import cycle
from operator import call
from pathlib import Path
from tempfile import TemporaryDirectory

from bench.figures import Aim, Figure, Round
from bench.load import load
from bench.local_counter import WITH_LIBRARY, started_counter
from bench.repeating import repeat
from lab.counting import User
from lab.phases import Phases

# Two JVMs with the same code differ by some percent, so there are several pairs.
PAIRS, SECONDS, WARM_UP_SECONDS = 16, 8, 5
SESSIONS, CONNECTIONS = 200, 8
PAGE = "/ballast?bytes=10240"
IN_MEMORY = (
    "org.springframework.boot.session.data.redis.autoconfigure.SessionDataRedisAutoConfiguration"
)


def _processor_seconds(process: int) -> float:
    user, system = Path(f"/proc/{process}/stat").read_text().split()[13:15]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def _pin(process: int) -> None:
    """Both JVMs get the same processor, because those of a VM differ in speed."""
    command = ["taskset", "--all-tasks", "-pc", str(min(os.sched_getaffinity(0))), str(process)]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def _started(variables: Mapping[str, str]) -> AbstractContextManager[tuple[int, str]]:
    in_memory = f"-Dspring.autoconfigure.exclude={IN_MEMORY}"
    return started_counter(variables, "-XX:TieredStopAtLevel=1", in_memory)


@contextmanager
def _app(variables: Mapping[str, str]) -> Iterator[Callable[[], float]]:
    """Start the app; provide a function that measures its responses per processor second."""
    with _started(variables) as (process, address):
        users = [User(address).log_in() for _ in range(SESSIONS)]
        for user in users:
            user.ask("GET", PAGE)
        url, cookie = f"http://{address}{PAGE}", users[0].cookie
        load(url, cookie, CONNECTIONS, WARM_UP_SECONDS)
        _pin(process)

        def measure() -> float:
            before = _processor_seconds(process)
            loaded = load(url, cookie, CONNECTIONS, SECONDS)
            return loaded.answers / (_processor_seconds(process) - before)

        yield measure


def _slot(folder: str) -> dict[str, str]:
    return {
        **WITH_LIBRARY,
        "SLOT_ID": "0123456789",
        "SLOT_REPORT": f"{folder}/report",
        "SLOT_HANDOVER": f"{folder}/order",
        "SLOT_SHARED": folder,
        "SLOT_RUNTIME": folder,
        "SERVER_SERVLET_SESSION_STOREDIR": folder,
    }


def _pair(is_library_first: bool) -> Round:
    with TemporaryDirectory() as folder:
        order = 1 if is_library_first else -1
        first, second = (_app(_slot(folder)), _app({}))[::order]
        with first as one, second as other, ThreadPoolExecutor() as pool:
            # At the same time: the machine's speed changes by more than the library costs.
            return Round(*list(pool.map(call, (one, other)))[::order])


def library_figures(phases: Phases) -> list[Figure]:
    # The JVM that starts first rests before the load, so they take turns.
    turns = cycle((True, False))
    rounds = repeat(phases, "Compare two JVMs", PAIRS, lambda: _pair(next(turns)))
    aim = Aim(0.98, at_least=True)
    return [Figure("Responses with the library", "answers/s", "without it", rounds, aim)]
