"""Fixtures for the tests of runs and of scripts."""

import logging
from collections.abc import Iterator
from pathlib import Path

import pytest

from roles.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import FRESH_HOST, RUNNING, SENDING, write_jar
from tests.unit.doubles.fake_app_server import FakeAppServer
from tests.unit.doubles.folder_host import FolderHost
from tests.unit.doubles.locked_hosts import LockedHosts


@pytest.fixture
def hosts(monkeypatch: pytest.MonkeyPatch) -> AnsweringHosts:
    """Return the hosts of the example site before its first deploy."""
    return AnsweringHosts(monkeypatch)


@pytest.fixture
def serving(monkeypatch: pytest.MonkeyPatch) -> AnsweringHosts:
    """Return the example site's hosts: app1 is in rotation, app2 has no release yet."""
    answering_hosts = AnsweringHosts(monkeypatch)
    for name, lines in {"192.0.2.1": SENDING, "app1": RUNNING, "app2": []}.items():
        answering_hosts.surveys[name] = [*FRESH_HOST.splitlines(), *lines]
    return answering_hosts


@pytest.fixture
def run(hosts: AnsweringHosts, tmp_path: Path) -> Run:
    """Return a run that deploys a JAR to these hosts."""
    return hosts.run(app_jar=str(write_jar(tmp_path / "site.jar")))


@pytest.fixture
def locked(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> LockedHosts:
    """Return hosts with lock files, and capture the log of a run."""
    caplog.set_level(logging.INFO, "pyinfra")
    return LockedHosts(monkeypatch, tmp_path)


@pytest.fixture
def server(tmp_path: Path) -> Iterator[FakeAppServer]:
    """Yield a server that was switched from release r1 to r2."""
    turning_server = FakeAppServer(tmp_path)
    for release in ("r1", "r2"):
        turning_server.install(release)
        turning_server.update(release)
    yield turning_server
    turning_server.close()


@pytest.fixture
def host(tmp_path: Path) -> FolderHost:
    """Return an empty folder that survey.sh reads instead of a host."""
    return FolderHost(tmp_path)
