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
from tests.verify.timeouts import SessionTimeout, stored_seconds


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

    def timeout(self, key: str) -> SessionTimeout:
        """Return a session's timeout, which the app may have changed."""
        configured = self.target.cluster.settings.session_timeout_seconds
        value = self._value(key, "maxInactiveInterval")
        seconds = stored_seconds(value) if value else configured
        return SessionTimeout(seconds, configured, bool(self.present([expiry_key(key)])))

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

    def count_as_administrator(self, keys: Iterable[str]) -> int | None:
        """Return how many of the keys exist; None if Redis doesn't respond.

        A site that keeps its sessions in memory needs neither a running Redis nor its own login.
        """
        access = redis_listing_access(self.target.cluster.redis_group)
        count = self.target.host(self.member).run(access.command("EXISTS", *keys)).stdout.strip()
        return int(count) if count.isdecimal() else None

    def list_sessions_command(self) -> str:
        """Return a sudo command with which an operator can list the keys in the namespace."""
        access = redis_listing_access(self.target.cluster.redis_group)
        scan = access.command("--scan", "--pattern", f"{self.namespace}:*")
        return f"sudo sh -c {shlex.quote(scan)}"

    def is_installed(self) -> bool:
        """Return whether a clustered deploy has set up Redis on the host."""
        return bool(
            self.target.host(self.member).file(self.target.paths.redis_password_file).exists
        )

    def holds(self, key: str, field: str, proof: bytes) -> str | None:
        """Return how a field stores these bytes: unencoded or as base64; None if neither."""
        stored = self._value(key, field)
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

    def _value(self, key: str, field: str) -> bytes:
        """Return the bytes of a session's field; empty if the session has no such field."""
        result = self._run(f"{self.cli('HGET', key, field)} | base64 -w0")
        return b64decode(result.stdout).removesuffix(b"\n")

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
