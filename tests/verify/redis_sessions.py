"""Reads and deletes sessions in Redis with the app's own login."""

import shlex
from base64 import b64decode, b64encode
from collections.abc import Iterable
from dataclasses import dataclass

from tenacity import Retrying, retry_if_result, stop_after_delay, wait_fixed
from testinfra.backend.base import CommandResult

from roles.engine.member import Member
from roles.redis.access import redis_access, redis_listing_access
from session_cluster.shared.visits.sessions import ENDED_SESSION_TTL_SECONDS
from session_cluster.verify.target import Target
from tests.verify.evidence import fail_check, mismatch

# Spring's indexed repository keeps an expired session's hash this long, for expiry listeners.
INDEXED_EXTRA_SECONDS = 300


def expiry_key(key: str) -> str:
    """Return the key whose expiry tells Spring's indexed repository that a session has expired."""
    namespace, _, session = key.rpartition(":sessions:")
    return f"{namespace}:sessions:expires:{session}"


@dataclass(frozen=True)
class RedisSessions:
    """A cluster's Redis, queried on a host; the password never leaves the host."""

    target: Target
    member: Member

    @property
    def namespace(self) -> str:
        return self.target.cluster.settings.session_namespace

    def check_login(self) -> None:
        """Fail the check if Redis is down, or refuses the app's login."""
        self.ask("EXISTS", f"{self.namespace}:sessions:any")

    def longest_ttl(self, key: str) -> int:
        extra = INDEXED_EXTRA_SECONDS if self.present([expiry_key(key)]) else 0
        return self.target.cluster.settings.session_timeout_seconds + extra

    def mismatch(self, *arguments: str, expected: str, found: str) -> str:
        """Return the message for a wrong response to this Redis command."""
        what, command = f"Redis's response to {' '.join(arguments)}", self.shown(*arguments)
        return mismatch(self.member.name, what, expected=expected, found=found, command=command)

    def present(self, keys: Iterable[str]) -> list[str]:
        """Return those of the keys that exist."""
        return [key for key in keys if self.ask("EXISTS", key) == "1"]

    def fields(self, key: str) -> list[str]:
        """Return the names of a session's fields."""
        return sorted(self.ask("HKEYS", key).split())

    def cli(self, *arguments: str) -> str:
        """Return the redis-cli command with the app's login, for root on the host."""
        return redis_access(self.target.cluster.redis_group).command(*arguments)

    def shown(self, *arguments: str) -> str:
        """Return the redis-cli command with sudo, for an operator to copy from a message."""
        return f"sudo sh -c {shlex.quote(self.cli(*arguments))}"

    def ask(self, *arguments: str) -> str:
        """Return Redis's response as text."""
        return str(self._run(self.cli(*arguments)).stdout).strip()

    def sessions(self) -> int:
        """Return the number of keys in the app's namespace."""
        return int(self._run(f"{self._scan()} | wc -l").stdout)

    def list_sessions_command(self) -> str:
        """Return a sudo command with which an operator can list the keys in the namespace."""
        return f"sudo sh -c {shlex.quote(self._scan())}"

    def _scan(self) -> str:
        pattern = f"{self.namespace}:*"
        return redis_listing_access(self.target.cluster.redis_group).command(
            "--scan", "--pattern", pattern
        )

    def is_installed(self) -> bool:
        """Return whether a clustered deploy has set up Redis on the host."""
        return bool(
            self.target.host(self.member).file(self.target.paths.redis_password_file).exists
        )

    def holds(self, key: str, field: str, proof: bytes) -> str | None:
        """Return how a field stores these bytes: unencoded or as base64; None if neither."""
        result = self._run(f"{self.cli('HGET', key, field)} | base64 -w0")
        stored = b64decode(result.stdout)
        encodings = {"stored as is": proof, "stored as base64": b64encode(proof)}
        return next((name for name, encoded in encodings.items() if encoded in stored), None)

    def delete(self, key: str) -> None:
        """Delete a session; with the indexed repository, first let the app update its index."""
        if self.ask("DEL", expiry_key(key)) != "1":
            self.ask("DEL", key)
            return
        self.ask("EXPIRE", key, str(ENDED_SESSION_TTL_SECONDS))
        wait = Retrying(
            retry=retry_if_result(bool),
            stop=stop_after_delay(2 * ENDED_SESSION_TTL_SECONDS),
            wait=wait_fixed(0.2),
            retry_error_callback=lambda state: None,
        )
        wait(self.present, [key])

    def _run(self, command: str) -> CommandResult:
        result = self.target.host(self.member).run(command)
        if result.failed or "NOAUTH" in result.stdout or "NOPERM" in result.stdout:
            fail_check(
                self.member.name,
                "Redis accepts the app's login",
                expected="a response",
                found=(result.stderr + result.stdout).strip(),
                command=f"sudo sh -c {shlex.quote(command)}",
            )
        return result
