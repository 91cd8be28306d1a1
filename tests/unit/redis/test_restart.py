"""The announcement of a restart of Redis: its reasons, duration and effects."""

import logging
from pathlib import Path

import pytest
from pyinfra.api.state import StateStage
from pyinfra.context import ctx_host

from roles.redis import steps as redis
from roles.redis.restart import (
    FOLDERS,
    KEYS_A_SECOND,
    MEGABYTE,
    MEGABYTES_A_SECOND,
    START_SECONDS,
    RedisRestart,
    read_restart,
    restart_sentences,
    several_restart,
)
from roles.run.run import Work
from session_cluster.rollout.steps import announce
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import FRESH_HOST, KEPT_REVISIONS, write_jar

PORT = "port from 6379 to 6390"
ANNOUNCEMENT = f"Redis on redis1 restarts ({PORT}): requests that need a session fail until"


@pytest.fixture
def hosts(monkeypatch: pytest.MonkeyPatch) -> AnsweringHosts:
    answering = AnsweringHosts(monkeypatch)
    answering.failing = {"redis"}
    answering.answers["redis"] = [f"restart {PORT}", "holds 7"]
    return answering


@pytest.mark.parametrize(
    ("keys", "size", "end"),
    [
        (7, 90 * MEGABYTE, "it has loaded its 7 keys (90 MB), which takes up to 2 s"),
        (1, 1, "it has loaded its 1 key (1 MB), which takes up to 2 s"),
        (0, 0, "it responds again"),
        (None, None, "it has loaded its keys"),
        (7, None, "it has loaded its 7 keys"),
    ],
)
def test_restart_is_announced_with_reasons_and_duration(
    keys: int | None, size: int | None, end: str
) -> None:
    reasons = ("logfile from a to b", "supervised from auto to systemd")
    assert restart_sentences("redis1", RedisRestart(reasons, keys, size)) == [
        "Redis on redis1 restarts (logfile from a to b, supervised from auto to systemd): "
        f"requests that need a session fail until {end}."
    ]


def test_announcement_covers_several_hosts_that_restart_in_turn() -> None:
    restart = RedisRestart((PORT,), 7, 1)
    assert several_restart({"redis1": restart, "redis2": restart}) == (
        f"Redis on redis1, redis2 restarts ({PORT}), one host after the other. Before the primary "
        "restarts, a replica takes over, and writes wait for a second."
    )


def test_duration_depends_on_number_and_size_of_keys() -> None:
    many = RedisRestart((PORT,), 10 * KEYS_A_SECOND, 0)
    large = RedisRestart((PORT,), 0, 10 * MEGABYTES_A_SECOND * MEGABYTE)
    assert many.seconds == large.seconds == START_SECONDS + 10


def test_announced_outage_lasts_until_all_servers_know_new_port() -> None:
    (sentence,) = restart_sentences("redis1", RedisRestart((PORT,), 7, 1))
    assert sentence == f"{ANNOUNCEMENT} every app server is updated."


@pytest.mark.parametrize(
    ("keys", "lost"),
    [
        (7, ["It leaves its 7 keys (1 MB) in the old location: sessions there are lost."]),
        (None, ["It leaves its keys (1 MB) in the old location: sessions there are lost."]),
        (0, []),
    ],
)
@pytest.mark.parametrize("directive", sorted(FOLDERS))
def test_loss_of_keys_in_old_folder_is_announced(
    directive: str, keys: int | None, lost: list[str]
) -> None:
    first, *rest = restart_sentences(
        "redis1", RedisRestart((f"{directive} from /a to /b",), keys, 9)
    )
    assert first.endswith("fail until it responds again.") and rest == lost


def test_output_of_check_is_parsed() -> None:
    lines = ["restart port from 1 to 2", "restart dir from a to b", "holds 34", "occupies 56"]
    assert read_restart(lines) == RedisRestart(("port from 1 to 2", "dir from a to b"), 34, 56)
    refused = ["restart it can't be asked", "holds NOAUTH Authentication required.", "occupies "]
    assert read_restart(refused) == RedisRestart(("it can't be asked",), None, None)
    assert read_restart([]) is read_restart(["the connection to redis1 was lost"]) is None


@pytest.mark.parametrize(
    ("work", "profile", "is_announced"),
    [
        ("deploy", "clustered", True),
        ("deploy", "sticky", False),
        ("rollback", "clustered", False),
    ],
)
def test_restart_is_announced_only_if_run_deploys_redis(
    hosts: AnsweringHosts,
    tmp_path: Path,
    caplog: pytest.LogCaptureFixture,
    work: Work,
    profile: str,
    is_announced: bool,
) -> None:
    found = [*FRESH_HOST.splitlines(), *KEPT_REVISIONS]
    hosts.surveys = {"app1": found, "app2": found}
    jar = str(write_jar(tmp_path / "site.jar"))
    run = hosts.run(work, app_jar=jar, session_profile=profile)
    with caplog.at_level(logging.INFO, "pyinfra"):
        announce(run)
    lines = [record.getMessage().strip() for record in caplog.records]
    assert [line for line in lines if "Redis" in line] == (
        [f"{ANNOUNCEMENT} every app server is updated."] if is_announced else []
    )


def test_announcement_and_preparation_share_one_check(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    run = hosts.run(app_jar=str(write_jar(tmp_path / "site.jar")))
    member = run.cluster.every_redis[0]
    announce(run)
    assert hosts.given.pop("redis")["action"] == "check"
    with ctx_host.use(run.host(member)):
        assert list(redis.configure._inner(run=run, member=member, turn=0))
        assert "redis" not in hosts.given
        # Before the actual change, it checks again.
        run.inventory.state.current_stage = StateStage.Execute
        hosts.failing.clear()
        assert not list(redis.configure._inner(run=run, member=member, turn=0))
    assert hosts.given["redis"]["action"] == "check"


@pytest.mark.parametrize(("percent", "limit_mb"), [(60, 1200), (59, 1178)])
def test_memory_limit_of_redis_stays_after_kernel_change(
    hosts: AnsweringHosts, tmp_path: Path, percent: int, limit_mb: int
) -> None:
    found = FRESH_HOST.replace("memory_mb 2000", "memory_mb 1998").splitlines()
    hosts.surveys["redis1"] = [*found, "redis_memory_mb 1200"]
    jar = str(write_jar(tmp_path / "site.jar"))
    announce(hosts.run(app_jar=jar, redis_memory_percent=percent))
    assert f"\nmaxmemory {limit_mb}mb\n" in hosts.given["redis"]["configuration"]
