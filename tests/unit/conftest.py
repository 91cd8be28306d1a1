"""Fixtures for the tests of both roles and workflows."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.unit.doubles.fake_app_server import FakeAppServer


@pytest.fixture
def server(tmp_path: Path) -> Iterator[FakeAppServer]:
    """Yield a server that was switched from release r1 to r2."""
    app_server = FakeAppServer(tmp_path)
    for release in ("r1", "r2"):
        app_server.install(release)
        app_server.update(release)
    yield app_server
    app_server.close()
