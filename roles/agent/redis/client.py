"""A client for Redis and Sentinel. The agent can't use redis-py, because hosts don't have it."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from typing import Any, BinaryIO, NamedTuple

from roles.agent.machine.connections import Connection, Endpoint
from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import as_bytes, as_text
from roles.agent.machine.network import Network

Command = Sequence[str | int]
ANSWER_SECONDS = 2
SCAN_COUNT = 1000


class RedisError(FailedError):
    """A command has not succeeded."""


class UnreachableError(RedisError):
    """There is no connection, or no answer."""


class SilentError(UnreachableError):
    """There is no answer in time."""


class RejectedError(RedisError):
    """The server has answered with an error."""

    @property
    def code(self) -> str:
        """The first word of the error, such as NOAUTH."""
        return str(self).partition(" ")[0]


class Login(NamedTuple):
    """A server, and the credentials for it. Without a password, the client doesn't log in."""

    endpoint: Endpoint
    user: str = ""
    password: str = ""


class Redis:
    """Each call has its own connection, unless it is made within `connected`."""

    def __init__(self, network: Network, login: Login, seconds: float = ANSWER_SECONDS) -> None:
        self._network, self._login, self._seconds = network, login, seconds
        self._connection: Connection | None = None
        self._pending_login: list[Command] = []

    @contextmanager
    def connected(self) -> Iterator[None]:
        endpoint, user, password = self._login
        with self._as_unreachable():
            connection = self._network.connect(endpoint, self._seconds)
        self._pending_login = [("AUTH", *filter(None, [user]), password)] if password else []
        with closing(connection):
            self._connection = connection
            try:
                yield
            finally:
                self._connection = None

    def ask_all(self, commands: Iterable[Command]) -> list[Any]:
        """Send commands at once, and return their replies. A reply may be a RejectedError."""
        if self._connection is None:
            with self.connected():
                return self.ask_all(commands)
        # A failed login needs no handling: the commands then get the error NOAUTH.
        login, self._pending_login = self._pending_login, []
        sent = [*login, *commands]
        with self._as_unreachable():
            stream = self._connection.exchange(b"".join(map(_encoded, sent)))
            return [_read_reply(stream) for _ in sent][len(login) :]

    def require_all(self, commands: Iterable[Command]) -> list[Any]:
        """Like `ask_all`, but raises the first RejectedError."""
        replies = self.ask_all(commands)
        for reply in replies:
            if isinstance(reply, RejectedError):
                raise reply
        return replies

    def ask(self, *command: str | int) -> Any:
        """Return a command's reply; raises RedisError."""
        return self.require_all([command])[0]

    def attempt(self, *command: str | int) -> Any:
        """Return a command's reply, or None if the command has failed."""
        with suppress(RedisError):
            return self.ask(*command)
        return None

    def info(self, section: str = "default") -> dict[str, str]:
        """Return the fields of INFO; none if the command has failed."""
        lines = (line.partition(":") for line in (self.attempt("INFO", section) or "").splitlines())
        return {name: value for name, colon, value in lines if colon}

    def config(self, *names: str) -> dict[str, str]:
        """Return the values of directives; none if the command has failed."""
        return as_mapping(self.attempt("CONFIG", "GET", *names) or [])

    def clients(self) -> list[dict[str, str]]:
        lines = (self.attempt("CLIENT", "LIST") or "").splitlines()
        return [dict(field.partition("=")[::2] for field in line.split()) for line in lines]

    def scan(self, pattern: str, *options: str) -> Iterator[list[str]]:
        """Yield the matching keys in batches. A key may appear twice."""
        cursor = None
        while cursor != "0":
            cursor, keys = self.ask(
                "SCAN", cursor or "0", "MATCH", pattern, "COUNT", SCAN_COUNT, *options
            )
            yield keys

    def primary_of(self, group: str) -> str:
        """Ask a Sentinel for the primary's address; "" if it gives none."""
        return str((self.attempt("SENTINEL", "GET-MASTER-ADDR-BY-NAME", group) or [""])[0])

    def members(self, kind: str, group: str) -> list[dict[str, str]]:
        """Ask a Sentinel for the "replicas" or the other "sentinels" that it knows."""
        return list(map(as_mapping, self.attempt("SENTINEL", kind, group) or []))

    @contextmanager
    def _as_unreachable(self) -> Iterator[None]:
        address, port, *_ = self._login.endpoint
        try:
            yield
        except TimeoutError:
            raise SilentError(f"no answer from {address}:{port} in {self._seconds} s") from None
        except (OSError, ValueError) as error:
            raise UnreachableError(f"no answer from {address}:{port}: {error}") from None


def as_mapping(reply: Sequence[Any]) -> dict[str, Any]:
    """Convert a reply in which names and values alternate."""
    return dict(zip(reply[::2], reply[1::2], strict=True))


def _encoded(command: Command) -> bytes:
    words = [as_bytes(str(word)) for word in command]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(w), w) for w in words)


def _read_reply(stream: BinaryIO) -> Any:
    line = stream.readline()
    if not line.endswith(b"\r\n"):
        raise ConnectionError("the connection was closed")
    kind, rest = line[:1], as_text(line[1:-2])
    if kind in b"+-":
        return rest if kind == b"+" else RejectedError(rest)
    if kind not in b":$*":
        raise ConnectionError("the server is no Redis")
    number = int(rest)
    if kind == b":":
        return number
    if number < 0:
        return None
    if kind == b"*":
        return [_read_reply(stream) for _ in range(number)]
    content = stream.read(number + 2)
    if len(content) < number + 2:
        raise ConnectionError("the connection was closed")
    return as_text(content[:number])
