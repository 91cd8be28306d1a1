"""Fixtures for the tests of both roles and workflows."""

import gc
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis.internal.conjecture import providers
from hypothesis.internal.constants_ast import Constants

from roles.engine import inventory_file, known_secrets
from roles.engine.steps.held_locks import HeldLocks
from tests.unit.doubles.fake_app_server import FakeAppServer
from tests.unit.doubles.forked import run_kit

# Python's default would scan thousands of collected tests and their modules again and again.
gc.set_threshold(50_000)


@pytest.fixture(autouse=True)
def _forked_starts(monkeypatch: pytest.MonkeyPatch) -> None:
    """Read inventories without starting Python."""
    monkeypatch.setattr(inventory_file, "run_kit", run_kit)


@pytest.fixture(autouse=True)
def _same_examples_in_every_run(monkeypatch: pytest.MonkeyPatch) -> None:
    """Despite a seed, Hypothesis would parse all imported modules, and draw their constants."""
    monkeypatch.setattr(providers, "_get_local_constants", Constants)
    providers.CONSTANTS_CACHE.cache.clear()


@pytest.fixture(autouse=True)
def _no_known_secrets(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep one test's secrets from being masked in another test's messages."""
    monkeypatch.setattr(known_secrets, "_secrets", set())
    monkeypatch.setattr(known_secrets, "_public", set())


@pytest.fixture(autouse=True)
def _no_lock_outlives_its_test(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """A lock that a test still holds would be renewed on a later test's hosts."""
    made, initialize = [], HeldLocks.__init__

    def initialize_and_note(locks, *arguments, **named):
        initialize(locks, *arguments, **named)
        made.append(locks)

    monkeypatch.setattr(HeldLocks, "__init__", initialize_and_note)
    yield
    for locks in made:
        locks._released = True


@pytest.fixture
def server(tmp_path: Path) -> Iterator[FakeAppServer]:
    """Yield a server that was switched from release r1 to r2."""
    app_server = FakeAppServer(tmp_path)
    for release in ("r1", "r2"):
        app_server.install(release)
        app_server.update(release)
    yield app_server
    app_server.close()
