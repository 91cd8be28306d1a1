"""rotate_passwords.sh: every client has a valid password at all times."""

import os
import time
from pathlib import Path

import pytest

from tests.unit.doubles.fake_redis_host import FakeRedisHost

pytestmark = pytest.mark.thorough

USERS = {"site": "site.password", "default": "admin.password"}


@pytest.fixture
def redis(tmp_path: Path) -> FakeRedisHost:
    """Return a Redis host after a deploy, which also has the user of another app."""
    playing_redis = FakeRedisHost(tmp_path)
    assert playing_redis.run("apply").succeeded
    for name in ("users.acl", "users"):
        file = tmp_path / name
        file.write_text(file.read_text() + "user shop on #1 ~shop:* +@read\n")
    assert playing_redis.run("apply").succeeded
    return playing_redis


def passwords(redis: FakeRedisHost) -> dict[str, str]:
    return {user: (redis.folder / file).read_text() for user, file in USERS.items()}


def accepts(redis: FakeRedisHost, logins: dict[str, str]) -> list[bool]:
    return [redis.lets_in(user, password) for user, password in logins.items()]


def test_old_passwords_stay_valid_until_last_step(redis: FakeRedisHost) -> None:
    old, users = passwords(redis), (redis.folder / "users").read_text()
    assert redis.renew("accept", begins=True).lines == []
    assert passwords(redis) == old and accepts(redis, old) == [True, True]
    for _ in range(2):
        # The second time, as after an interrupted run.
        assert redis.renew("use").succeeded
    new = passwords(redis)
    assert not set(new.values()) & set(old.values())
    assert accepts(redis, old) == accepts(redis, new) == [True, True]
    # A deploy in the meantime has nothing to do, and disables no password.
    assert redis.run("check").succeeded
    assert redis.renew("forget").succeeded
    assert (accepts(redis, old), accepts(redis, new)) == ([False, False], [True, True])
    assert redis.run("check").succeeded and redis.restarts() == 1
    assert (redis.folder / "users.acl").read_text().count("user shop on #1 ~shop:* +@read\n") == 1
    # The users' permissions have not changed.
    assert len(users) == len((redis.folder / "users").read_text())
    assert not list(redis.folder.glob("*.coming")) + list(redis.folder.glob("*.leaving"))


def test_only_connections_with_old_password_are_closed(redis: FakeRedisHost) -> None:
    assert redis.renew("accept", begins=True).succeeded and redis.renew("use").succeeded
    for file in USERS.values():
        changed = time.time() - 52
        os.utime(redis.folder / file, (changed, changed))
    clients = [("site", 9, "N"), ("site", 60, "N"), ("default", 700, "S"), ("shop", 700, "N")]
    (redis.folder / "clients").write_text(
        "".join(
            f"id={number} addr=192.0.2.11:4711 age={age} flags={flags} user={user}\n"
            for number, (user, age, flags) in enumerate(clients)
        )
    )
    assert redis.renew("forget").succeeded
    commands = (redis.folder / "commands").read_text().splitlines()
    assert [line for line in commands if line.startswith("end ")] == ["end 1"]


def test_oldest_password_stays_valid_during_repeated_rotation(redis: FakeRedisHost) -> None:
    oldest = passwords(redis)
    for _ in range(2):
        assert redis.renew("accept", begins=True).succeeded and redis.renew("use").succeeded
        assert accepts(redis, oldest) == [True, True]
    assert redis.renew("forget").succeeded
    assert accepts(redis, oldest) == [False, False]


def test_replica_uses_password_of_primary(redis: FakeRedisHost) -> None:
    for _ in range(2):
        assert redis.renew("accept", app_password="anew").succeeded
        assert redis.renew("use").succeeded
        assert passwords(redis)["site"] == "anew"
    assert redis.lets_in("site", "anew")


def test_passwords_stay_if_no_rotation_has_started(redis: FakeRedisHost) -> None:
    old = passwords(redis)
    assert redis.renew("accept").succeeded and redis.renew("use").succeeded
    assert passwords(redis) == old and redis.run("check").succeeded


def test_stopped_redis_starts_with_new_passwords(redis: FakeRedisHost) -> None:
    (redis.folder / "active").unlink()
    assert redis.renew("accept", begins=True).succeeded and redis.renew("use").succeeded
    redis.restart()
    assert accepts(redis, passwords(redis)) == [True, True]


def test_rejection_of_new_passwords_is_reported(redis: FakeRedisHost) -> None:
    (redis.folder / "admin.password").write_text("of somebody else")
    refused = redis.renew("accept", begins=True)
    assert not refused.succeeded
    assert refused.lines == [
        "redis-server rejected its new passwords: NOAUTH Authentication required."
    ]
