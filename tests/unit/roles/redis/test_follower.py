"""follow-redis.sh closes connections to former primaries; redis-cli and ss are fake."""

import os
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from tenacity import retry, retry_if_exception_type, stop_after_delay, wait_fixed

from roles.redis.sentinel_files import render_follower
from tests.unit.doubles.redis_group import HOSTS, redis_group

pytestmark = pytest.mark.thorough

# Answers while the file with the Sentinel's name has content, and then hangs.
REDIS_CLI = """#!/bin/sh
while [ "$1" != -h ]; do shift; done
while [ -s "$2" ]; do cat "$2"; echo >>answered; sleep 0.05; done
exec tail -f /dev/null
"""
# Finds one connection for every filter; its port depends on the filter.
SS = """#!/bin/sh
case $1 in
-HKtn) echo "$*" >>ended ;;
*) echo "0 0 192.0.2.11:$(echo "$*" | cksum | cut -c 1-4) 192.0.2.22:6379" ;;
esac
"""


@pytest.fixture
def folder(tmp_path: Path) -> Iterator[Path]:
    """Run the script for three Redis hosts, the first of which is the primary."""
    for name, text in (("redis-cli", REDIS_CLI), ("ss", SS)):
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    for host in HOSTS:
        report_primary(tmp_path, host, HOSTS[0])
    (tmp_path / "ended").touch()
    environment = {
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
        "REDIS_PORT": "6379",
        "SPRING_DATA_REDIS_SENTINEL_MASTER": "sessions",
        "SPRING_DATA_REDIS_SENTINEL_NODES": ",".join(f"{host}:26379" for host in HOSTS),
        "SPRING_DATA_REDIS_SENTINEL_USERNAME": "site",
        "SPRING_DATA_REDIS_SENTINEL_PASSWORD": "any",
    }
    script, unit = render_follower(redis_group(3))
    (tmp_path / "follow-redis.sh").write_text(script)
    # Run it as systemd does.
    (shell,) = re.findall(r"^ExecStart=(\S+) \S+$", unit, re.MULTILINE)
    command = [shell, "follow-redis.sh"]
    with subprocess.Popen(
        command, cwd=tmp_path, env=environment, start_new_session=True
    ) as process:
        yield tmp_path
        os.killpg(process.pid, signal.SIGKILL)


def report_primary(folder: Path, sentinel: str, primary: str) -> None:
    """Make a Sentinel report this primary; without one, it hangs."""
    (folder / "new").write_text(f'"{primary}","6379"\n' if primary else "")
    (folder / "new").rename(folder / sentinel)


@retry(stop=stop_after_delay(20), wait=wait_fixed(0.1), retry=retry_if_exception_type())
def wait_until_closed(folder: Path, *addresses: str) -> None:
    """Wait until the script closes the connections to exactly these addresses."""
    filters = " or ".join(f"dst {address}" for address in addresses)
    last = (folder / "ended").read_text().splitlines()[-1]
    assert last.startswith(f"-HKtn state established ( {filters} ) and ( sport = :")


def test_connections_to_former_primary_are_closed(folder: Path) -> None:
    wait_until_closed(folder, "[192.0.2.22]:6379", "[192.0.2.23]:6379")
    report_primary(folder, HOSTS[1], HOSTS[2])
    report_primary(folder, HOSTS[2], HOSTS[2])
    wait_until_closed(folder, "[192.0.2.21]:6379", "[192.0.2.22]:6379")


def test_former_primary_has_one_second_to_close_connections(folder: Path) -> None:
    wait_until_closed(folder, "[192.0.2.22]:6379", "[192.0.2.23]:6379")
    started = time.monotonic()
    report_primary(folder, HOSTS[1], HOSTS[2])
    report_primary(folder, HOSTS[2], HOSTS[2])
    wait_until_closed(folder, "[192.0.2.21]:6379", "[192.0.2.22]:6379")
    assert time.monotonic() - started >= 1


def test_connections_to_hanging_sentinel_are_closed(folder: Path) -> None:
    report_primary(folder, HOSTS[1], "")
    wait_until_closed(folder, "[192.0.2.22]:6379", "[192.0.2.23]:6379", "[192.0.2.22]:26379")


@retry(stop=stop_after_delay(20), wait=wait_fixed(0.05), retry=retry_if_exception_type())
def wait_for_answers(folder: Path, count: int) -> None:
    """Wait until the Sentinels have given this many answers."""
    assert (folder / "answered").stat().st_size >= count


@retry(stop=stop_after_delay(20), wait=wait_fixed(0.1), retry=retry_if_exception_type())
def wait_until_none_are_closed(folder: Path) -> None:
    """Wait until the script checks the Sentinels' answers twice without closing connections."""
    before = (folder / "ended").stat().st_size
    wait_for_answers(folder, (folder / "answered").stat().st_size + 60)
    assert (folder / "ended").stat().st_size == before


def test_connections_stay_open_if_no_majority_agrees_on_primary(folder: Path) -> None:
    wait_until_closed(folder, "[192.0.2.22]:6379", "[192.0.2.23]:6379")
    for host in HOSTS:
        report_primary(folder, host, host)
    wait_until_none_are_closed(folder)
