"""redis_forget.sh deletes sessions with and without an index; redis-cli is fake."""

import os
import subprocess
from pathlib import Path

from roles.engine.scripts import script_text
from roles.redis.paths import RedisPaths
from tests.unit.doubles.held_lock import hold_lock

PLAIN, INDEXED, GONE = (f"shop:sessions:{number}" for number in range(3))
EXPIRES_KEY = "shop:sessions:expires:1"
# Its keys are files; it prints the number of keys that it has changed. It fails if a key is an
# argument, which process lists would show.
REDIS_CLI = """#!/bin/sh
case "$*" in *shop:*) exit 1 ;; esac
set -- "$@" $(cat)
echo "$*" >>"$PLAY/calls"
while [ "$1" != del ] && [ "$1" != expire ]; do shift; done
[ -e "$PLAY/$2" ] || { echo 0; exit; }
[ "$1" = expire ] || rm "$PLAY/$2"
echo 1
"""


def forget(tmp_path: Path, find_primary: str = "") -> tuple[list[str], list[str]]:
    """Run the script; return the sessions that it found, and the calls of redis-cli."""
    client = tmp_path / "redis-cli"
    client.write_text(REDIS_CLI)
    client.chmod(0o755)
    for key in (PLAIN, INDEXED, EXPIRES_KEY):
        (tmp_path / key).touch()
    variables = {
        "redis_password": "any",
        "client": "redis-cli -p 6379",
        "leading": find_primary,
        "keys": f"{PLAIN} {INDEXED} {GONE}",
        "index_seconds": "2",
        **hold_lock(tmp_path / "state"),
    }
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "PLAY": str(tmp_path)}
    text = script_text("redis_forget", RedisPaths("site").variables | variables)
    result = subprocess.run(
        ["sh", "-c", text], env=environment, capture_output=True, text=True, check=True
    )
    return result.stdout.split(), (tmp_path / "calls").read_text().splitlines()


def test_indexed_session_stays_until_app_can_update_its_index(tmp_path: Path) -> None:
    forgotten, calls = forget(tmp_path)
    assert forgotten == [PLAIN, INDEXED]
    assert sorted(path.name for path in tmp_path.glob("shop:*")) == [INDEXED]
    deletion = calls.index(f"-p 6379 -x del {EXPIRES_KEY}")
    expiration = calls.index(f"-p 6379 expire {INDEXED} 2")
    assert deletion < expiration


def test_sessions_are_deleted_on_primary(tmp_path: Path) -> None:
    forgotten, calls = forget(tmp_path, find_primary="printf '192.0.2.22\\n6379\\n' | head -n 1")
    assert forgotten == [PLAIN, INDEXED]
    assert all(call.startswith("-p 6379 -h 192.0.2.22 ") for call in calls)
