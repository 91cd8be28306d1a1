"""Test the program that replaces `java` on light app servers."""

import os
import subprocess
from pathlib import Path

import httpx
import pytest
from tenacity import Retrying, retry_if_exception_type, stop_after_delay, wait_fixed

from lab.light import STAND_IN, write_light_jar
from roles.app.artifact import read_artifact
from session_cluster.commands.check.processes import unused_port
from tests.unit.doubles.role import PROJECT


def test_stand_in_prints_a_version_like_java() -> None:
    # Only root can become `nobody`, and that user may have no access to the checkout.
    script = '. "$1"; as_nobody() { "$@"; }; version_of_java "$2"'
    command = ["sh", "-c", script, "-", PROJECT / "roles/app/scripts/parts/java.sh", STAND_IN]
    result = subprocess.run(command, capture_output=True, text=True, check=True)
    assert result.stdout.strip() == "21"


@pytest.mark.parametrize("option", ["-Djarmode=tools", "-XX:ArchiveClassesAtExit=app.jsa"])
def test_stand_in_rejects_options_that_prepare_a_release(option: str) -> None:
    assert subprocess.run([STAND_IN, option, "-jar", "app.jar"], check=False).returncode == 1


def test_stand_in_serves_given_port_and_keeps_notes_without_redis(tmp_path: Path) -> None:
    jar = tmp_path / "app.jar"
    jar.touch()
    port = unused_port()
    environment = {"SERVER_ADDRESS": "127.0.0.1", "SERVER_PORT": str(port)}
    url = f"http://127.0.0.1:{port}"
    retrying = Retrying(
        retry=retry_if_exception_type(httpx.TransportError),
        stop=stop_after_delay(20),
        wait=wait_fixed(0.05),
        reraise=True,
    )
    with subprocess.Popen([STAND_IN, "-jar", jar], env={**os.environ, **environment}) as process:
        try:
            ready = retrying(httpx.get, f"{url}/actuator/health/readiness")
            with httpx.Client(base_url=url) as visitor:
                before = visitor.get("/note")
                visitor.post("/note", data={"text": "mine"})
                answers = [before, visitor.get("/note")]
        finally:
            process.terminate()
    assert ready.status_code == 200
    assert [answer.text for answer in answers] == ["no note", "text=mine"]


def test_light_jar_is_a_new_release_only_if_its_text_changes(
    tmp_path: Path,
) -> None:
    checksums = []
    for text in ("one", "one", "other"):
        write_light_jar(tmp_path / "light.jar", text)
        read_artifact.cache_clear()
        checksums.append(read_artifact(tmp_path / "light.jar").sha256)
    assert checksums[0] == checksums[1] != checksums[2]
