"""The agent in a rollback, and the revisions that it keeps for later rollbacks."""

import pytest

from roles.agent.limits import MOST_REVISIONS
from roles.agent.slots.revisions import newest_revisions
from tests.unit.doubles.fake_app_server import GROUP, FakeAppServer, everywhere

pytestmark = pytest.mark.thorough


def test_rollback_by_several_releases_records_all_of_them(server: FakeAppServer) -> None:
    server.install("r3")
    server.update("r3")
    assert not server.roll_back("r1").failure
    assert server.lines("rolled-back") == ["r2", "r3"]
    assert not server.roll_back("r1").failure, "a repeated rollback changes nothing"
    assert server.in_place() == everywhere("r1", previous="r3")
    assert server.lines("rolled-back") == ["r2", "r3"]


def test_deploy_inherits_the_verdicts_on_earlier_migrations(server: FakeAppServer) -> None:
    server.update("r2", revision="r2.a", verdicts="first\n")
    server.install("r3")
    server.update("r3", revision="r3.a", verdicts="second\n")
    server.update("r3", revision="r3.a")
    assert not server.update("r2", how="rollback", revision="r2.a").failure
    stored = {
        name: next(server.folder.rglob(f"revisions/{name}/verdicts")).read_text()
        for name in ("r2.a", "r3.a")
    }
    assert stored == {"r2.a": "first\n", "r3.a": "first\nsecond\n"}


def test_failed_rollback_leaves_no_trace(server: FakeAppServer) -> None:
    server.install("r1", "crashes")
    assert server.roll_back("r1").failure
    assert server.in_place() == everywhere("r2", previous="r1")
    assert (server.lines("history"), server.lines("rolled-back")) == (["r1", "r2"], [])


def test_rollback_restores_settings_and_port(server: FakeAppServer) -> None:
    server.update("r2", port=server.other_port, further_environment='JAVA_OPTS="-Da=b"\n')
    assert server.lines("history") == ["r1", "r2", "r2"], "a change of settings is a revision too"
    environment = server.folder / "site.env"
    assert "JAVA_OPTS" in environment.read_text()
    rollback = server.update("r2", how="rollback")
    _, *variables = environment.read_text().splitlines()
    assert not rollback.failure and variables == [f'SERVER_PORT="{server.port}"']


def test_rollback_uses_the_current_redis_password(server: FakeAppServer) -> None:
    for password in ("old", "new"):
        server.update(
            "r2",
            revision=f"r2.{password}",
            further_environment=f'SPRING_DATA_REDIS_PASSWORD="{password}"\nA="b"\n',
        )
    rollback = server.update("r2", how="rollback", revision="r2.old", redis_password="n/e&w")
    assert not rollback.failure
    lines = (server.folder / "site.env").read_text().splitlines()
    assert lines[2:] == ['SPRING_DATA_REDIS_PASSWORD="n/e&w"', 'A="b"']
    assert server.in_place() == everywhere("r2", previous="r2")


HOST = 'SPRING_DATA_REDIS_HOST="192.0.2.21"'
NODES = 'SPRING_DATA_REDIS_SENTINEL_NODES="192.0.2.21:26379,192.0.2.22:26379"'
PASSWORD = 'SPRING_DATA_REDIS_SENTINEL_PASSWORD="new"'


@pytest.mark.parametrize(
    ("user", "current", "expected"),
    [
        (GROUP, f"{NODES}\n{PASSWORD}", ['A="b"', NODES, PASSWORD]),
        (GROUP, HOST, [HOST, 'A="b"']),
        (GROUP, "", [HOST, 'A="b"']),
        ("somebody", f"{NODES}\n{PASSWORD}", [HOST, 'A="b"']),
    ],
)
def test_rollback_uses_the_current_redis_hosts_of_the_kit(
    server: FakeAppServer, user: str, current: str, expected: list[str]
) -> None:
    name = f'SPRING_DATA_REDIS_USERNAME="{user}"'
    kept = f'{name}\n{HOST}\nA="b"\n'
    server.update("r2", revision="r2.one", further_environment=kept)
    server.update("r2", revision="r2.now")
    rollback = server.update("r2", how="rollback", revision="r2.one", redis_place=current)
    assert not rollback.failure
    lines = (server.folder / "site.env").read_text().splitlines()
    assert lines[2:] == [name, *expected]


def test_rollback_to_a_missing_or_incomplete_revision_changes_nothing(
    server: FakeAppServer,
) -> None:
    refused = server.roll_back("r9")
    assert refused.failure
    assert "revision r9" in refused.failure.reason
    (server.folder / "releases/r1/app.jar").write_text("another")
    refused = server.roll_back("r1")
    assert refused.failure and "is missing or incomplete" in refused.failure.reason
    assert server.in_place() == everywhere("r2", previous="r1")


def test_number_of_revisions_of_one_release_is_limited() -> None:
    history = ["r1.0", *(f"r2.{number}" for number in range(MOST_REVISIONS + 1))]
    assert sorted(newest_revisions(history, 5)) == sorted(history[2:])


def test_old_releases_are_removed_once_a_newer_one_is_healthy(server: FakeAppServer) -> None:
    server.install("r3", "never ready")
    assert server.update("r3", keep_releases="2").failure
    assert server.releases() == {"r1", "r2", "r3"}
    server.install("r4")
    assert not server.update("r4", keep_releases="2").failure
    assert server.releases() == {"r2", "r4"}
    for release, kept in {"r5": {"r2", "r4", "r5"}, "r6": {"r4", "r5", "r6"}}.items():
        server.install(release)
        assert not server.update(release, keep_releases="3").failure
        assert server.releases() == kept
    assert server.in_place() == everywhere("r6", previous="r5")


def test_running_and_previous_release_stay_if_the_history_is_wrong(
    server: FakeAppServer,
) -> None:
    (server.state / "history").unlink()
    server.install("r0")
    server.install("r3")
    assert not server.update("r3", keep_releases="2").failure
    assert server.releases() == {"r2", "r3"}
    (server.state / "history").write_text("r7.1\nr8.1\n")
    assert not server.update("r3", keep_releases="2").failure
    assert server.releases() == {"r2", "r3"} == server.revisions()
