"""Runs a Spring Boot app on this machine."""

import os
import re
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from lab.topology import PROJECT

# Long enough for a busy machine.
START_SECONDS = 120
STARTED = re.compile(r"(?:Tomcat|Jetty|Undertow) started on port\D+(\d+)")


@contextmanager
def local_app(
    folder: Path,
    jar: str,
    *options: str,
    environment: Mapping[str, str] | None = None,
    port: int = 0,
) -> Iterator[str]:
    """Start the app, by default on a free port, and return its URL; `folder` gets its log."""
    log = folder / "app.log"
    command = [
        "java",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-jar",
        str(PROJECT / jar),
        f"--server.port={port}",
    ]
    with log.open("wb") as output:
        app = subprocess.Popen(
            [*command, *options],
            env=os.environ | (environment or {}),
            stdout=output,
            stderr=subprocess.STDOUT,
        )
    try:
        yield f"http://localhost:{_port(app, log)}"
    finally:
        app.terminate()
        app.wait()


def _port(app: subprocess.Popen[bytes], log: Path) -> str:
    @retry(
        retry=retry_if_result(lambda match: match is None),
        stop=stop_after_delay(START_SECONDS),
        wait=wait_fixed(0.2),
        retry_error_callback=lambda _: None,
    )
    def read_port() -> str | None:
        match = STARTED.search(log.read_text(encoding="utf-8"))
        return match[1] if match else "" if app.poll() is not None else None

    port = read_port()
    assert port, f"The app did not start within {START_SECONDS} s:\n{log.read_text()}"
    return port
