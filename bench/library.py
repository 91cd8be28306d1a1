"""Measures what the Java library costs between releases, with two JVMs on this machine."""

import os
import re
import subprocess
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import cycle
from operator import call
from pathlib import Path
from tempfile import TemporaryDirectory

from bench.figures import Aim, Figure, Round
from bench.load import load
from bench.measure import MeasurementError
from bench.repeating import repeat
from lab.counting import User, counter_jar
from lab.phases import Phases
from setup.library import COMMITTED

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


@contextmanager
def _app(variables: Mapping[str, str]) -> Iterator[Callable[[], float]]:
    """Start the app; provide a function that measures its responses per processor second."""
    command = ["java", "-XX:TieredStopAtLevel=1", "-jar", str(counter_jar("4")), "--server.port=0"]
    command += ["--server.address=127.0.0.1", f"--spring.autoconfigure.exclude={IN_MEMORY}"]
    environment = {**os.environ, **variables}
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as app:
        try:
            lines = (re.search(r"started on port (\d+)", line) for line in app.stdout or ())
            if not (started := next(filter(None, lines), None)):
                raise MeasurementError(f"The app did not start: {' '.join(command)}")
            users = [User(f"127.0.0.1:{started[1]}").log_in() for _ in range(SESSIONS)]
            for user in users:
                user.ask("GET", PAGE)
            url, cookie = f"http://{users[0].address}{PAGE}", users[0].cookie
            load(url, cookie, CONNECTIONS, WARM_UP_SECONDS)
            _pin(app.pid)

            def measure() -> float:
                before = _processor_seconds(app.pid)
                loaded = load(url, cookie, CONNECTIONS, SECONDS)
                return loaded.answers / (_processor_seconds(app.pid) - before)

            yield measure
        finally:
            app.kill()


def _pair(is_library_first: bool) -> Round:
    with TemporaryDirectory() as folder:
        slot = {
            "JDK_JAVA_OPTIONS": f"-javaagent:{COMMITTED}/loader.jar",
            "SLOT_ID": "0123456789",
            "SLOT_REPORT": f"{folder}/report",
            "SLOT_HANDOVER": f"{folder}/order",
            "SLOT_SHARED": folder,
            "SLOT_RUNTIME": folder,
            "SERVER_SERVLET_SESSION_STOREDIR": folder,
        }
        order = 1 if is_library_first else -1
        first, second = (_app(slot), _app({}))[::order]
        with first as one, second as other, ThreadPoolExecutor() as pool:
            if not os.path.exists(slot["SLOT_REPORT"]):
                raise MeasurementError("The app has not loaded the library.")
            # At the same time: the machine's speed changes by more than the library costs.
            return Round(*list(pool.map(call, (one, other)))[::order])


def library_figures(phases: Phases) -> list[Figure]:
    # The JVM that starts first rests before the load, so they take turns.
    turns = cycle((True, False))
    rounds = repeat(phases, "Compare two JVMs", PAIRS, lambda: _pair(next(turns)))
    aim = Aim(0.98, "ratio", at_least=True)
    return [Figure("Responses with the library", "answers/s", "without it", rounds, aim)]
