"""Runs Redis on this machine, with the ACL rules that a deploy would give the app."""

import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from secrets import token_hex

from roles.redis.files import redis_rights
from roles.redis.paths import RedisPaths
from roles.site import NAMESPACE_PATTERN
from session_cluster.commands.check.processes import (
    LOOPBACK,
    listens,
    program,
    serving,
    unused_port,
)
from session_cluster.commands.check.report import Finding
from session_cluster.shared.cluster.settings import Settings


@dataclass(frozen=True)
class LocalRedis:
    """A running Redis, with the passwords of the app's ACL user and of the user `default`."""

    port: int
    password: str
    admin_password: str

    def ask(self, *command: str) -> str:
        return subprocess.run(
            [program(RedisPaths.redis_cli), "-p", str(self.port), *command],
            env={"REDISCLI_AUTH": self.admin_password},
            capture_output=True,
            errors="replace",
            check=True,
        ).stdout.strip()

    def field_sizes(self, key: str) -> dict[str, int]:
        fields = self.ask("hkeys", key).splitlines()
        return {field: int(self.ask("hstrlen", key, field)) for field in fields}

    def traffic(self) -> int:
        """Return the bytes that Redis has received and sent since `config resetstat`."""
        stats = self.ask("info", "stats")
        return sum(map(int, re.findall(r"total_net_(?:in|out)put_bytes:(\d+)", stats)))

    def refusals(self) -> Iterator[Finding]:
        """Yield a finding for each key to which Redis's ACL has denied the app access."""
        for key in re.findall(r"reason\nkey\ncontext\n.*\nobject\n(.*)", self.ask("acl", "log")):
            prefix = re.sub(r"(:+).*", r"\1", key)
            problem = f"Redis denies the app access to keys that start with {prefix}"
            yield Finding("redis", problem, _fix_for(key, prefix))


def _fix_for(denied_key: str, prefix: str) -> str:
    namespace, is_session, _ = denied_key.rpartition(":sessions:")
    if not is_session:
        return f'Add "{prefix}" to redis_key_prefixes.'
    if re.fullmatch(NAMESPACE_PATTERN, namespace):
        return f'Set session_namespace to "{namespace}".'
    return (
        f'Remove the namespace "{namespace}" from the app\'s code or JVM options, because '
        "session_namespace allows only letters, digits and the characters : _ -"
    )


@contextmanager
def local_redis(settings: Settings, folder: Path, sets_up: bool = False) -> Iterator[LocalRedis]:
    """Run an empty Redis; `sets_up` is true for an app that configures Redis itself."""
    redis = LocalRedis(unused_port(), token_hex(16), token_hex(16))
    # If the site uses an external Redis (the setting redis_address), allow everything, because the
    # kit doesn't manage the ACL of an external Redis.
    rights = "~* &* +@all"
    if not settings.redis_address:
        rights = redis_rights(settings, sets_up, settings.own_data)
    lines = [
        f"bind {LOOPBACK}",
        f"port {redis.port}",
        'save ""',
        "notify-keyspace-events gxE",
        f"requirepass {redis.admin_password}",
        f"user {settings.app_name} on >{redis.password} {rights}",
    ]
    (folder / "redis.conf").write_text("\n".join(lines))
    with serving(RedisPaths.redis_server, ["./redis.conf"], folder, lambda: listens(redis.port)):
        yield redis
