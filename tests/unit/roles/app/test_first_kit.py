"""The upgrade from the first version of the kit keeps all releases."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.unit.doubles.fake_app import READINESS
from tests.unit.doubles.fake_app_server import FakeAppServer
from tests.unit.doubles.first_kit import deploy_with_the_first_kit


@pytest.fixture
def server(tmp_path: Path) -> Iterator[FakeAppServer]:
    server = FakeAppServer(tmp_path)
    yield server
    server.close()


def test_all_releases_of_the_first_kit_can_be_rolled_back_to(server: FakeAppServer) -> None:
    releases = ["r0", "r1", "r2"]
    for release in releases:
        deploy_with_the_first_kit(server, release)
    texts = f"{server.folder}/shared eA=="
    assert server.run("install_slots", {**server.variables, "texts": texts}).succeeded
    server.install("last")
    assert not server.update("last").failure
    assert server.releases() == {*releases, "last"}
    assert server.lines("history") == [*releases, "last"]
    # A rollback to each of them works.
    names = (server.state / "history").read_text().split()
    rollback = {"how": "rollback", "now": f":{server.port}{READINESS}"}
    for name in [each for each in names if "." in each][:-1][::-1]:
        result = server.update("last", revision=name, **rollback)
        assert not result.failure
        running = (server.folder / "current").readlink().name
        assert running == name.partition(".")[0]
