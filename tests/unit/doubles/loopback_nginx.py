"""Reload an nginx that runs on loopback."""

import os
import signal
import subprocess
from pathlib import Path

from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

RELOAD_SECONDS = 20


def reload_nginx(folder: Path) -> None:
    """Reload nginx's files, and wait until the old workers take no more requests."""
    master = int((folder / "nginx.pid").read_text())
    children = Path(f"/proc/{master}/task/{master}/children")
    before = set(children.read_text().split())
    os.kill(master, signal.SIGHUP)

    @retry(
        stop=stop_after_delay(RELOAD_SECONDS),
        wait=wait_fixed(0.02),
        retry=retry_if_result(lambda workers: not workers or bool(workers & before)),
    )
    def workers() -> set[str]:
        listed = ["pgrep", "-P", str(master), "-f", "worker process$"]
        return set(subprocess.run(listed, capture_output=True, text=True).stdout.split())

    workers()
