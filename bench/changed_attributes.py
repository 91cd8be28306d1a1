"""Measures what looking for changed attributes adds to a page in `clustered`, on this machine."""

import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path
from random import sample
from statistics import median
from tempfile import TemporaryDirectory

from bench.figures import Aim, Figure, Round
from bench.local_counter import WITH_LIBRARY, started_counter
from bench.measure import MeasurementError
from bench.repeating import repeat
from lab.counting import User
from lab.phases import Phases
from session_cluster.commands.check.processes import LOOPBACK, listens, serving, unused_port

# Two JVMs with the same code differ by some percent, so there are several pairs.
PAIRS, WARM_UP_SECONDS, SECONDS = 3, 10, 5
# What each case puts into the cart, which the measured page reads.
CASES = {"a small session": "rows=0", "96,000 small objects": "rows=24000"}
PAGE = "/cart/size"


@contextmanager
def _two_apps() -> Iterator[list[str]]:
    """Provide the addresses of an app with the library and of one without it, on one Redis."""
    with TemporaryDirectory() as folder, ExitStack() as stack:
        port = unused_port()
        options = ["--bind", LOOPBACK, "--port", str(port), "--save", ""]
        stack.enter_context(serving("redis-server", options, Path(folder), lambda: listens(port)))
        plain = {"SPRING_DATA_REDIS_HOST": LOOPBACK, "SPRING_DATA_REDIS_PORT": str(port)}
        apps = (started_counter(variables) for variables in (plain | WITH_LIBRARY, plain))
        yield [stack.enter_context(app)[1] for app in apps]


def _milliseconds(connection: HTTPConnection, cookie: str) -> float:
    began = time.perf_counter()
    connection.request("GET", PAGE, headers={"Cookie": cookie})
    response = connection.getresponse()
    response.read()
    if response.status != HTTPStatus.OK:
        raise MeasurementError(f"Expected status 200 for {PAGE}, but got {response.status}.")
    # The save after the response counts too: Tomcat finishes it before it reads the next request.
    connection.request("OPTIONS", "*")
    connection.getresponse().read()
    return 1000 * (time.perf_counter() - began)


def _case(addresses: list[str], content: str, seconds: int) -> Round:
    """Ask both apps in random order, one request at a time, so that noise affects both alike."""
    user = User(addresses[0]).log_in()
    user.ask("GET", f"/cart/fill?{content}")
    with ExitStack() as stack:
        connections = [stack.enter_context(closing(HTTPConnection(each))) for each in addresses]
        times: dict[HTTPConnection, list[float]] = {each: [] for each in connections}
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            for connection in sample(connections, len(connections)):
                times[connection].append(_milliseconds(connection, user.cookie))
    return Round(*map(median, times.values()))


def _pair() -> list[Round]:
    with _two_apps() as addresses:
        for content in CASES.values():
            _case(addresses, content, WARM_UP_SECONDS)
        return [_case(addresses, content, SECONDS) for content in CASES.values()]


def changed_attribute_figures(phases: Phases) -> list[Figure]:
    pairs = repeat(phases, "Pages with and without the library", PAIRS, _pair)
    return [
        Figure(f"Page that reads {name}", "ms", "plain Spring Session", rounds, Aim(1.15))
        for name, rounds in zip(CASES, zip(*pairs, strict=True), strict=True)
    ]
