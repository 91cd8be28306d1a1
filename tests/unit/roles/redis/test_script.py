"""redis.sh restarts Redis only if its check has announced that."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.unit.doubles.fake_redis_host import FakeRedisHost

pytestmark = pytest.mark.thorough

ManualChange = Callable[[FakeRedisHost], None]
DEBIAN_SETTINGS = """\
port 6379
appendonly no
supervised auto
dir /var/lib/redis
appenddirname appendonlydir
appendfilename appendonly.aof
"""


@pytest.fixture
def bare(tmp_path: Path) -> FakeRedisHost:
    return FakeRedisHost(tmp_path)


@pytest.fixture
def redis(bare: FakeRedisHost) -> FakeRedisHost:
    """Return a Redis host after a deploy."""
    assert bare.run("apply").succeeded
    (bare.folder / "commands").write_text("")
    return bare


def no_change(redis: FakeRedisHost) -> None:
    pass


def stop(redis: FakeRedisHost) -> None:
    (redis.folder / "active").unlink()


def delete(name: str) -> ManualChange:
    return lambda redis: (redis.folder / name).unlink()


def crash(redis: FakeRedisHost) -> None:
    (redis.folder / "active").rename(redis.folder / "crashed")


def edit(old: str, new: str) -> ManualChange:
    return lambda redis: redis.edit(old, new)


def edit_and_restart(old: str, new: str) -> ManualChange:
    def change(redis: FakeRedisHost) -> None:
        redis.edit(old, new)
        redis.restart()

    return change


def test_first_start_is_not_announced_as_restart(bare: FakeRedisHost) -> None:
    before = bare.files()
    checked = bare.run("check")
    assert (checked.succeeded, checked.lines, bare.files()) == (False, [], before)
    applied = bare.run("apply")
    assert (applied.succeeded, applied.lines, bare.restarts()) == (True, [], 1)
    assert bare.run("check").succeeded


@pytest.mark.parametrize(
    ("manual_change", "settings"),
    [
        (no_change, {"maxmemory_mb": 500}),
        (delete("site.password"), {}),
        (crash, {"maxmemory_mb": 500}),
        (edit("dir /var/lib/redis", "dir /srv"), {}),
        (edit_and_restart("timeout 0", "timeout 9"), {}),
        (delete("state/loaded"), {}),
        (delete("redis-server.service.d/site.conf"), {}),
    ],
)
def test_changes_that_redis_accepts_at_runtime_need_no_restart(
    manual_change: ManualChange, settings: dict[str, Any], redis: FakeRedisHost
) -> None:
    manual_change(redis)
    checked = redis.run("check", **settings)
    assert (checked.succeeded, checked.lines) == (False, [])
    applied = redis.run("apply", **settings)
    assert (applied.succeeded, applied.lines, redis.restarts()) == (True, [], 0)
    assert redis.run("check", **settings).succeeded


@pytest.mark.parametrize(
    ("manual_change", "settings", "reasons"),
    [
        (no_change, {"redis_port": 6390}, ["port from 6379 to 6390"]),
        (
            edit_and_restart("dir /var/lib/redis", "dir /srv"),
            {"maxmemory_mb": 500},
            ["dir from /srv to /var/lib/redis"],
        ),
        (
            edit_and_restart("logfile /var/log/redis/redis-server.log", 'logfile ""'),
            {"redis_port": 6390},
            ["logfile from nothing to /var/log/redis/redis-server.log", "port from 6379 to 6390"],
        ),
    ],
)
def test_restart_is_announced_with_its_reasons_and_done(
    manual_change: ManualChange, settings: dict[str, Any], reasons: list[str], redis: FakeRedisHost
) -> None:
    manual_change(redis)
    before = redis.files()
    checked = redis.run("check", **settings)
    announced = [f"restart {reason}" for reason in reasons]
    assert checked.lines == [*announced, "holds 7", "occupies 2097152"]
    assert (checked.succeeded, redis.files()) == (False, before)
    applied = redis.run("apply", **settings)
    assert applied.lines == [f"Redis is restarted: {reason}" for reason in reasons]
    assert (applied.succeeded, redis.restarts()) == (True, 1)
    assert redis.run("check", **settings).succeeded


def test_redis_is_restarted_if_administrator_cannot_log_in(redis: FakeRedisHost) -> None:
    password = redis.folder / "admin.password"
    password.unlink()
    reason = f"can't log in with the password in {password}"
    before = redis.files()
    assert redis.run("check").lines[0] == f"restart {reason}"
    assert redis.files() == before
    assert redis.run("apply").lines == [f"Redis is restarted: {reason}"]
    assert redis.restarts() == 1 and redis.run("check").succeeded


def test_existing_redis_is_restarted_to_load_users(bare: FakeRedisHost) -> None:
    (bare.folder / "redis.conf").write_text(DEBIAN_SETTINGS)
    bare.restart()
    users = "aclfile from nothing to /etc/redis/users.acl"
    assert bare.run("check").lines[0] == f"restart {users}"
    assert bare.run("apply").lines[0] == f"Redis is restarted: {users}"
    assert bare.run("check").succeeded
    # Before the restart, data that was only in memory is written to disk.
    assert bare.commands() == ["set appendonly", "restart"]


def test_redis_is_not_restarted_if_it_cannot_save_its_data(bare: FakeRedisHost) -> None:
    (bare.folder / "redis.conf").write_text(DEBIAN_SETTINGS)
    bare.restart()
    (bare.folder / "refused").write_text("appendonly")
    applied = bare.run("apply")
    assert (applied.succeeded, bare.commands()) == (False, [])
    assert applied.lines == [
        "Redis can't write its append-only file, so it is not restarted: see its log"
    ]
    assert (bare.folder / "redis.conf").read_text() == DEBIAN_SETTINGS


def test_users_of_other_apps_do_not_change(redis: FakeRedisHost) -> None:
    users, running = redis.folder / "users.acl", redis.folder / "users"
    others = ["user shop on #1 ~shop:* +@read", "user site-two on #2 ~two:* +@read"]
    for file in (users, running):
        file.write_text(file.read_text() + "".join(f"{line}\n" for line in others))
    (redis.folder / "site.password").write_text("another")
    assert redis.run("apply").succeeded and redis.restarts() == 0
    for file in (users, running):
        lines = file.read_text().splitlines()
        assert [line for line in lines if line.split()[1] not in ("default", "site")] == others
        assert len(lines) == 4


def test_start_of_stopped_redis_is_not_announced_as_restart(redis: FakeRedisHost) -> None:
    stop(redis)
    assert redis.run("check", redis_port=6390).lines == []
    assert redis.run("apply", redis_port=6390).lines == []
    assert redis.restarts() == 1 and redis.run("check", redis_port=6390).succeeded


def test_setting_that_redis_rejects_causes_no_restart(redis: FakeRedisHost) -> None:
    (redis.folder / "refused").write_text("maxmemory")
    assert redis.run("check", maxmemory_mb=500).lines == []
    applied = redis.run("apply", maxmemory_mb=500)
    assert (applied.succeeded, redis.restarts()) == (False, 0)
    assert applied.lines == [
        "Redis rejected maxmemory 524288000. Its files are in place: at a quiet time, run "
        "systemctl restart redis-server on this host, then deploy again"
    ]
    redis.restart()
    assert redis.run("apply", maxmemory_mb=500).lines == []
    assert redis.restarts() == 0 and redis.run("check", maxmemory_mb=500).succeeded
