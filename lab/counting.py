"""Visitors of tests/apps/counter, who log in and count up with parallel requests."""

import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from http.client import HTTPConnection, HTTPException
from itertools import count
from pathlib import Path
from time import monotonic

from lab.topology import PROJECT
from lab.visitor_threads import VisitorThreads

# As in the Makefile. `make test` collects all tests, but builds only the JAR for Boot 4.
BOOT_VERSIONS = {"2.7": "2.7.18", "4": "4.2.1"}
# The build that has all Redis clients, and the options that choose each of them.
CLIENTS_JAR = PROJECT / "tests/apps/counter/target/clients/counter.jar"
_NO_REDISSON = (
    "--spring.autoconfigure.exclude=org.redisson.spring.starter.RedissonAutoConfigurationV4"
)
CLIENTS = {
    "Lettuce": (_NO_REDISSON, "--spring.data.redis.lettuce.pool.enabled=false"),
    "Lettuce with a pool": (_NO_REDISSON,),
    "Jedis": (_NO_REDISSON, "--spring.data.redis.client-type=jedis"),
    "Redisson": (),
}
JOURNEY = [
    {"post": "/login", "form": {"username": "{unique}", "password": "secret"}},
    {"get": "/", "shows": "{unique}"},
]
PAUSE_SECONDS, PATIENCE_SECONDS = 1, 300
_numbers = count()


def counter_jar(boot: str) -> Path:
    return PROJECT / f"tests/apps/counter/target/{BOOT_VERSIONS[boot]}/counter.jar"


def counter_data(boot: str) -> tuple[str, ...]:
    """Return the settings that deploy the app, and spread visitors of one address."""
    app = (f"app_jar={counter_jar(boot)}", f"journey={json.dumps(JOURNEY)}")
    return *app, "session_profile=sticky", "sticky_by=cookie", "readiness_timeout=280"


@dataclass
class User:
    """A client that keeps only the session cookie; `counts` are the confirmed values."""

    address: str
    name: str = field(default_factory=lambda: f"user{next(_numbers)}")
    cookie: str = ""
    counts: list[int] = field(default_factory=list)
    edition: str = ""
    lost_at: float = 0
    # The address to connect from; "" leaves the choice to the kernel.
    source: str = ""

    def ask(self, method: str, path: str, form: str = "") -> str:
        """Return a page; raises OSError or HTTPException. httpx would need too much CPU time."""
        connection = HTTPConnection(
            self.address, None, PATIENCE_SECONDS, (self.source, 0) if self.source else None
        )
        headers = {"Cookie": self.cookie, "Content-Type": "application/x-www-form-urlencoded"}
        try:
            connection.request(method, path, form, headers)
            response = connection.getresponse()
            if response.status >= 400:
                raise HTTPException(f"status {response.status}")
            for cookie in response.headers.get_all("Set-Cookie", []):
                if "SESSION" in cookie and not self.cookie:
                    self.cookie = cookie.partition(";")[0]
            return response.read().decode()
        finally:
            connection.close()

    def log_in(self) -> "User":
        self.ask("POST", "/login", f"username={self.name}&password=secret")
        return self

    def is_logged_in(self) -> bool:
        return self.ask("GET", "/") == f"Hello {self.name}"

    def count_up(self) -> None:
        number, _, self.edition = self.ask("POST", "/count").partition(" ")
        if number.isdigit():
            self.counts.append(int(number))
        else:
            self.lost_at = self.lost_at or monotonic()


class Counting:
    """Users who count in these threads."""

    def __init__(self, address: str, threads: VisitorThreads) -> None:
        self.address, self.users = address, list[User]()
        # Each one's start, end, and error or "".
        self.requests = list[tuple[float, float, str]]()
        self._threads = threads

    def __str__(self) -> str:
        return (
            f"{len(self.users)} visitors, {len(self.waits)} requests, {len(self.failures)} failed, "
            f"{self.lost_sessions} sessions lost, {self.lost_updates} updates lost, "
            f"longest wait {max(self.waits, default=0):.2f} s"
        )

    @property
    def waits(self) -> list[float]:
        return [ended - began for began, ended, _ in self.requests]

    @property
    def failures(self) -> list[tuple[float, float, str]]:
        return [each for each in self.requests if each[2]]

    @property
    def lost_sessions(self) -> int:
        return sum(bool(user.lost_at) for user in self.users)

    @property
    def lost_updates(self) -> int:
        """After a lost update, a user gets a value for the second time."""
        return sum(len(each) - len(set(each)) for each in (u.counts[:] for u in self.users))

    def join(self, users: int, parallel: int, sources: Sequence[str] = ("",)) -> None:
        for number in range(users):
            user = User(self.address, source=sources[number % len(sources)]).log_in()
            self.users.append(user)
            pause = partial(_until_next_turn, PAUSE_SECONDS * number / users)
            for _ in range(parallel):
                self._threads.repeat(partial(self._count_up, user), pause, visits_at_end=True)

    def _count_up(self, user: User) -> None:
        began = monotonic()
        try:
            user.count_up()
        except (OSError, HTTPException) as error:
            self.requests.append((began, monotonic(), repr(error)))
        else:
            self.requests.append((began, monotonic(), ""))


def _until_next_turn(offset: float) -> float:
    """Return a pause that lets a user's parallel requests begin at the same moment."""
    return (offset - monotonic()) % PAUSE_SECONDS


@contextmanager
def counting(
    address: str, users: int, parallel: int = 2, sources: Sequence[str] = ("",)
) -> Iterator[Counting]:
    with VisitorThreads() as threads:
        visitors = Counting(address, threads)
        visitors.join(users, parallel, sources)
        yield visitors
