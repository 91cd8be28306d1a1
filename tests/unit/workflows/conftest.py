"""Fixtures that need a whole cluster."""

import logging
from pathlib import Path

import pytest

from session_cluster.shared.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts, LockedSite
from tests.unit.doubles.examples import RUNNING, SENDING
from tests.unit.doubles.folder_host import FolderHost
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.role import FRESH_HOST


@pytest.fixture
def hosts(monkeypatch: pytest.MonkeyPatch) -> AnsweringHosts:
    """Return the hosts of the example site before its first deploy."""
    return AnsweringHosts(monkeypatch)


@pytest.fixture
def serving(monkeypatch: pytest.MonkeyPatch) -> AnsweringHosts:
    """Return the example site's hosts: app1 is in rotation, app2 has no release yet."""
    answering_hosts = AnsweringHosts(monkeypatch)
    for name, lines in {"192.0.2.1": SENDING, "app1": RUNNING, "app2": []}.items():
        answering_hosts.all_facts[name] = [*FRESH_HOST.splitlines(), *lines]
    return answering_hosts


@pytest.fixture
def run(hosts: AnsweringHosts, tmp_path: Path) -> Run:
    """Return a run that deploys a JAR to these hosts."""
    return hosts.run(app_jar=str(write_jar(tmp_path / "site.jar")))


@pytest.fixture
def locked(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> LockedSite:
    """Return hosts with lock files, and capture the log of a run."""
    caplog.set_level(logging.INFO, "pyinfra")
    return LockedSite(monkeypatch, tmp_path)


@pytest.fixture
def host(tmp_path: Path) -> FolderHost:
    """Return an empty folder that facts.sh reads instead of a host."""
    return FolderHost(tmp_path)
