"""The app's systemd unit, and Redis's configuration."""

from configparser import RawConfigParser

import pytest

from roles.app.artifact import JAR, WAR
from roles.app.files import SANDBOX, render_unit, shared_files, unpacking_sandbox
from roles.app.paths import AppPaths
from roles.app.spring import SHUTDOWN_SECONDS
from roles.engine.member import Member
from roles.redis.files import render_redis, render_redis_unit_options
from roles.redis.group import RedisGroup
from roles.redis.settings import RedisSettings
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.role import role_settings

# The unit's settings for running the app; all others belong to its sandbox.
RUNNING = {
    "Type",
    "User",
    "WorkingDirectory",
    "Environment",
    *(f"{kind}Directory{mode}" for kind in ("State", "Logs", "Cache") for mode in ("", "Mode")),
    "ExecStart",
    "SuccessExitStatus",
    "Restart",
    "RestartSec",
    "TimeoutStopSec",
    "LimitNOFILE",
}


class UnitParser(RawConfigParser):
    def optionxform(self, optionstr: str) -> str:
        return optionstr


def parse(text: str) -> UnitParser:
    parser = UnitParser(delimiters="=", strict=False)
    parser.read_string(text)
    return parser


def unit(jar: str = JAR, **data: object) -> UnitParser:
    return parse(render_unit(app_settings(**data), "/usr/bin/java", "0123456789ab", jar))


def redis_group(**data: object) -> RedisGroup:
    return RedisGroup(role_settings(RedisSettings, **data), (Member("redis1", "192.0.2.21"),), ())


def redis(**data: object) -> dict[str, str]:
    group = redis_group(**data)
    lines = render_redis(group, group.every[0], maxmemory_mb=600).splitlines()
    settings = [line.split(" ", 1) for line in lines if line and not line.startswith("#")]
    assert len(dict(settings)) == len(settings)
    return dict(settings)


def test_unit_runs_as_app_user() -> None:
    text = render_unit(app_settings(app_name="site"), "/usr/bin/java", "0123456789ab", JAR)
    assert parse(text)["Service"]["User"] == "site"


def test_app_has_own_folders_and_runs_in_its_state_folder() -> None:
    service = unit(app_name="site")["Service"]
    assert service["WorkingDirectory"] == "/var/lib/site"
    assert service["StateDirectory"] == service["LogsDirectory"] == "site"
    assert service["CacheDirectory"].split() == ["site"]
    assert "CACHE_DIRECTORY=/var/cache/site" in service["Environment"].split()
    assert {service[f"{kind}DirectoryMode"] for kind in ("State", "Logs", "Cache")} == {"0750"}


def test_start_keeps_the_temporary_files() -> None:
    service = unit(app_name="site")["Service"]
    assert "ExecStartPre" not in service
    # PrivateTmp would mount another /tmp, and one of the two would hide the other.
    assert "PrivateTmp" not in service


def test_app_uses_utf8_whatever_the_hosts_locale() -> None:
    assert "LANG=C.UTF-8" in unit()["Service"]["Environment"].split()


def test_unit_starts_java_with_heap_and_other_options() -> None:
    words = unit(app_heap_percent=75)["Service"]["ExecStart"].split()
    assert words[0] == "/usr/bin/java"
    assert "-XX:MaxRAMPercentage=75" in words
    # Later options win, so the operator's come last, directly before -jar.
    release = "/opt/image-studio/releases/0123456789ab"
    assert words[-4:] == [f"@{release}/java.options", "$JAVA_OPTS", "-jar", f"{release}/app.jar"]
    assert unit(jar=WAR)["Service"]["ExecStart"].endswith(f" -jar {release}/app.war")


def test_unit_contains_the_sandbox() -> None:
    service = unit()["Service"]
    assert service.keys() >= RUNNING
    found = [f"{name}={value}" for name, value in service.items() if name not in RUNNING]
    assert found == [*SANDBOX, "UMask=0077", "RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX"]


def test_sandbox_for_unpacking_is_stricter_than_the_apps() -> None:
    paths = AppPaths("site")
    unpacking, serving = set(unpacking_sandbox(paths)), set(SANDBOX)
    assert serving < unpacking
    assert unpacking - serving == {
        "UMask=0077",
        "PrivateNetwork=yes",
        # No AF_UNIX: a database's socket may be a file, which can be reached without a network.
        "RestrictAddressFamilies=AF_INET AF_INET6",
        "InaccessiblePaths=-/etc/site",
    }


def test_stop_timeout_is_longer_than_springs_shutdown() -> None:
    service = unit()["Service"]
    assert int(service["TimeoutStopSec"]) > SHUTDOWN_SECONDS
    # The JVM's exit status after SIGTERM.
    assert service["SuccessExitStatus"] == "143"


def test_app_restarts_after_any_number_of_crashes() -> None:
    found = unit()
    assert found["Service"]["Restart"] == "always"
    assert found["Unit"]["StartLimitIntervalSec"] == "0"
    # Each start takes CPU time from the host's other roles.
    assert int(found["Service"]["RestartSec"]) >= 5


def test_one_request_that_runs_out_of_memory_does_not_end_the_jvm() -> None:
    assert "-XX:+ExitOnOutOfMemoryError" not in unit()["Service"]["ExecStart"].split()


def test_supervisor_restarts_after_any_number_of_crashes() -> None:
    settings = app_settings()
    found = parse(shared_files(settings, "127.0.0.1")[settings.paths.supervisor_unit_file].decode())
    assert found["Service"]["Restart"] == "on-failure"
    assert found["Unit"]["StartLimitIntervalSec"] == "0"


@pytest.mark.parametrize("profile", ["clustered", "sticky", "local"])
def test_unit_is_the_same_in_every_session_profile(profile: str) -> None:
    configured = app_settings(session_profile=profile)
    texts = {render_unit(each, "/usr/bin/java", "r1", JAR) for each in (configured, app_settings())}
    assert len(texts) == 1


def test_redis_listens_on_its_own_address_and_loopback() -> None:
    found = redis(redis_port=6380)
    assert found["bind"].split() == ["192.0.2.21", "127.0.0.1"]
    assert found["port"] == "6380"
    assert found["protected-mode"] == "yes"


def test_redis_evicts_only_keys_with_expiry_and_writes_to_disk() -> None:
    found = redis()
    assert found["maxmemory"] == "600mb" and found["maxmemory-policy"] == "volatile-ttl"
    assert found["appendonly"] == "yes" and found["appendfsync"] == "everysec"


def test_redis_event_flags_are_in_the_order_of_config_get() -> None:
    # Spring needs these three. In another order, every deploy would change Redis.
    assert redis()["notify-keyspace-events"] == "gxE"


def test_redis_reads_its_users_from_acl_file() -> None:
    found = redis()
    assert found["aclfile"] == "/etc/redis/users.acl"
    assert not found.keys() & {"user", "requirepass"}


def test_redis_start_is_retried_until_its_address_exists() -> None:
    found = parse(render_redis_unit_options(redis_group()))
    assert found["Unit"]["StartLimitIntervalSec"] == "0"
    assert found["Unit"]["After"] == found["Unit"]["Wants"] == "network-online.target"
    assert int(found["Service"]["RestartSec"]) >= 1
