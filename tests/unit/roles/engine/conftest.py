"""Fixtures for the tests of the engine."""

import logging

import pytest

from tests.unit.doubles.locked_hosts import LockedHosts
from tests.unit.doubles.scripted_hosts import ScriptedHosts


@pytest.fixture
def hosts(monkeypatch):
    return ScriptedHosts(monkeypatch)


@pytest.fixture
def run(hosts):
    return hosts.run()


@pytest.fixture
def locked(monkeypatch, tmp_path, caplog):
    """Return hosts with lock files, and capture the log of a run."""
    caplog.set_level(logging.INFO, "pyinfra")
    return LockedHosts(monkeypatch, tmp_path)
