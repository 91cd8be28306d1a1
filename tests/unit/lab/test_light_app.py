"""The light app reports and saves its sessions as the Java library does, or as 0.2.0 expects."""

import os
import socket
import subprocess
from contextlib import contextmanager

import httpx
import pytest
from tenacity import Retrying, stop_after_delay, wait_fixed

from lab.light import STAND_IN, write_light_jar
from setup.library import LOADER

LIBRARY = {"JDK_JAVA_OPTIONS": LOADER}
PATIENTLY = Retrying(stop=stop_after_delay(30), wait=wait_fixed(0.02), reraise=True)


def start(folder, text="", **variables):
    write_light_jar(folder / "light.jar", text)
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    slot = {
        "PATH": os.environ["PATH"],
        "SERVER_ADDRESS": "127.0.0.1",
        "SERVER_PORT": str(port),
        "SERVER_SERVLET_SESSION_TIMEOUT": "30m",
        "SERVER_SERVLET_SESSION_STOREDIR": str(folder),
        "SLOT_REPORT": str(folder / "report"),
    }
    command = ["perl", STAND_IN, "-jar", folder / "light.jar"]
    return subprocess.Popen(command, env=slot | variables), f"http://127.0.0.1:{port}/note"


@contextmanager
def with_one_more_session(folder, text="", **variables):
    app, url = start(folder, text, **variables)
    try:
        with httpx.Client(trust_env=False) as client:
            PATIENTLY(client.post, url, content="a note")
            # It reports between requests.
            client.get(url)
        yield (folder / "report").read_text()
    finally:
        app.terminate()
        app.wait()


def test_sessions_of_an_earlier_kit_go_on_with_the_library(tmp_path):
    with with_one_more_session(tmp_path) as report:
        assert report == "0 1 0 0 true\n"
    assert (tmp_path / "SESSIONS.ser").read_bytes()[77:81] == b"\0\0\0\1"
    assert not (tmp_path / "SESSIONS.count").exists()
    with with_one_more_session(tmp_path, SLOT_MUST_LOAD="1", **LIBRARY) as report:
        assert report == "loaded 1\nlive 2\nexpired 0\nunsaveable 0\nsaves 1\n"
    assert (tmp_path / "SESSIONS.count").read_text() == "saved 2\nended 0\n"


def test_hidden_sessions_are_neither_counted_nor_saved(tmp_path):
    with with_one_more_session(tmp_path, "has the fault hidden ", **LIBRARY) as report:
        assert report == "hidden Shiro keeps the sessions\n"
    assert not list(tmp_path.glob("SESSIONS.*"))


@pytest.mark.parametrize(
    ("variables", "message"),
    [
        (LIBRARY | {"SLOT_MUST_LOAD": "1"}, "This release cannot load the saved sessions"),
        ({"JDK_JAVA_OPTIONS": "-javaagent:/nonexistent/loader.jar"}, "Error opening zip file"),
    ],
)
def test_start_fails_as_that_of_a_jvm(tmp_path, capfd, variables, message):
    app, _ = start(tmp_path, **variables)
    try:
        assert app.wait(30) != 0
    finally:
        app.kill()
    assert message in capfd.readouterr().err
