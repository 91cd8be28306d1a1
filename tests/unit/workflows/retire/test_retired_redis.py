"""Removal of an app from Redis hosts, with and without Sentinel, by the real scripts."""

import pytest

from roles.redis.paths import RedisPaths
from session_cluster.shared.cluster.paths import Paths
from tests.unit.doubles.retired_host import ADMIN, BLOG, MARK, SITE, RetiredHost

REMAINING_FILES = {
    Paths.redis_conf,
    "/var/lib/redis/appendonly.aof",
    SITE.audit_log,
    SITE.rotation_file,
}
SENTINEL_FILES = {
    path
    for name, path in vars(RedisPaths).items()
    if name.endswith(("_file", "_conf")) and isinstance(path, str) and not name.startswith("redis_")
}


def test_redis_without_other_apps_is_disabled_and_loses_its_passwords(
    host: RetiredHost, caplog: pytest.LogCaptureFixture
) -> None:
    host.is_redis("site")
    assert host.retire() == ""
    assert host.files() == REMAINING_FILES
    assert host.commands == ["disable redis-server"]
    assert caplog.messages[-1].endswith("site.log, /var/lib/redis.")


@pytest.mark.parametrize(
    "client",
    [f"flags=S user={Paths.sentinel_user}", "flags=M user=(superuser)"],
    ids=["primary", "replica"],
)
def test_replicated_redis_is_disabled_before_its_sentinel(host: RetiredHost, client: str) -> None:
    host.is_redis("site")
    host.write(Paths.redis_conf, f"{MARK}port 6379\nmasterauth 5e55ion\n")
    for file in SENTINEL_FILES:
        host.write(file)
    (host.folder / "active/redis-sentinel").touch()
    (host.folder / "clients").write_text(f"id=3 addr=10.0.0.9:4000 laddr=10.0.0.3:6379 {client}\n")
    assert host.retire() == ""
    assert host.files() == REMAINING_FILES
    assert host.text(Paths.redis_conf) == f"{MARK}port 6379\n"
    assert host.commands == ["disable redis-server", "disable redis-sentinel"]


def test_redis_shared_with_another_app_loses_one_user(host: RetiredHost) -> None:
    host.is_redis("blog", "site")
    assert host.retire() == ""
    shared = {
        Paths.redis_users,
        Paths.redis_admin_password_file,
        Paths.redis_loaded,
        BLOG.redis_password_file,
    }
    assert host.files() == REMAINING_FILES | shared
    assert host.text(Paths.redis_users) == f"user blog on #1\n{ADMIN}"
    assert host.commands == ["deluser site"]


def test_sentinel_shared_with_another_app_loses_one_user(host: RetiredHost) -> None:
    host.is_redis("blog", "site")
    host.write(Paths.sentinel_users_file, "user blog on #1\nuser site on #2\n")
    assert host.retire() == ""
    assert host.text(Paths.sentinel_users_file) == "user blog on #1\n"


def test_redis_with_other_clients_keeps_running(host: RetiredHost) -> None:
    host.is_redis("site")
    (host.folder / "clients").write_text(
        "id=3 addr=10.0.0.9:4000 laddr=10.0.0.3:6379 user=default\n"
    )
    assert host.retire() == ""
    assert host.commands == ["deluser site"]
    assert host.text(Paths.redis_users) == ADMIN
