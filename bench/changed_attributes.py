"""Measures what looking for changed attributes adds to a page in `clustered`, on this machine."""

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from http import HTTPStatus
from http.client import HTTPConnection
from itertools import cycle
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
EMPTY, ARRAY, GRAPH = "bytes=0&rows=0", "bytes=1000000&rows=0", "bytes=0&rows=24000"
# What each case puts into the cart, and the page that it measures.
CASES = {
    "a login": (EMPTY, "/"),
    "a byte array of 1 MB, not read": (ARRAY, "/"),
    "a byte array of 1 MB, read": (ARRAY, "/cart/size"),
    "small objects of 1 MB, not read": (GRAPH, "/"),
    "small objects of 1 MB, read": (GRAPH, "/cart/size"),
}
PARALLEL = 32
PARALLEL_CASES = {
    f"a small cart, read by {PARALLEL} visitors at once": "/cart/size",
    f"a small cart, changed in place by {PARALLEL} visitors at once": "/cart/replace",
}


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


def _milliseconds(connection: HTTPConnection, cookie: str, page: str) -> float:
    began = time.perf_counter()
    connection.request("GET", page, headers={"Cookie": cookie})
    response = connection.getresponse()
    response.read()
    if response.status != HTTPStatus.OK:
        raise MeasurementError(f"Expected status 200 for {page}, but got {response.status}.")
    # The save after the response counts too: Tomcat finishes it before it reads the next request.
    connection.request("OPTIONS", "*")
    connection.getresponse().read()
    return 1000 * (time.perf_counter() - began)


def _case(addresses: list[str], content: str, page: str, seconds: int) -> Round:
    """Ask both apps in random order, one request at a time, so that noise affects both alike."""
    user = User(addresses[0]).log_in()
    user.ask("GET", f"/cart/fill?{content}")
    with ExitStack() as stack:
        connections = [stack.enter_context(closing(HTTPConnection(each))) for each in addresses]
        times: dict[HTTPConnection, list[float]] = {each: [] for each in connections}
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            for connection in sample(connections, len(connections)):
                times[connection].append(_milliseconds(connection, user.cookie, page))
    return Round(*map(median, times.values()))


def _parallel_case(addresses: list[str], page: str, seconds: int) -> Round:
    """Let many visitors with small sessions load a page. The apps take turns of one second."""
    users = [User(addresses[0]).log_in() for _ in range(PARALLEL)]
    for user in users:
        user.ask("GET", f"/cart/fill?{EMPTY}")
    times: dict[str, list[float]] = {each: [] for each in addresses}

    def visit(user: User, address: str, deadline: float) -> None:
        with closing(HTTPConnection(address)) as connection:
            while time.monotonic() < deadline:
                times[address].append(_milliseconds(connection, user.cookie, page))

    with ThreadPoolExecutor(PARALLEL) as pool:
        for _ in range(seconds):
            for address in sample(addresses, len(addresses)):
                list(pool.map(visit, users, cycle([address]), cycle([time.monotonic() + 1])))
    return Round(*map(median, times.values()))


def _pair() -> list[Round]:
    with _two_apps() as addresses:
        for case in CASES.values():
            _case(addresses, *case, WARM_UP_SECONDS)
        rounds = [_case(addresses, *case, SECONDS) for case in CASES.values()]
        for page in PARALLEL_CASES.values():
            _parallel_case(addresses, page, WARM_UP_SECONDS)
            rounds.append(_parallel_case(addresses, page, SECONDS))
        return rounds


def changed_attribute_figures(phases: Phases) -> list[Figure]:
    pairs = repeat(phases, "Pages with and without the library", PAIRS, _pair)
    return [
        Figure(f"Page with {name}", "ms", "plain Spring Session", rounds, Aim(1.15))
        for name, rounds in zip([*CASES, *PARALLEL_CASES], zip(*pairs, strict=True), strict=True)
    ]
