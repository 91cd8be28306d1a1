"""Where the kit overrides a property of the app, it names the setting that keeps it."""

import pytest

from roles.app.artifact import read_artifact
from roles.app.environment import Peers, app_environment
from roles.app.own_values import overrides
from roles.site import RedisConnection
from tests.unit.doubles.environments import APP1, app_settings
from tests.unit.doubles.jars import write_app

REDIS = RedisConnection(host="192.0.2.21", port=6379, password="kits-secret")
SIZE = "spring.servlet.multipart.maxFileSize"


def sentences(folder, properties, secrets=None, boot="4.1.0", **changes):
    jar = read_artifact(
        write_app(folder / "app.jar", f"spring-boot-{boot}", application=properties)
    )
    settings = app_settings(app_secrets=list(secrets or ()), **changes)
    environment = app_environment(settings, APP1, Peers(["192.0.2.1"], redis=REDIS), jar, secrets)
    return " ".join(each.sentence for each in overrides(jar, settings, environment))


def test_named_setting_ends_the_override(tmp_path):
    line = "server.port=${PORT:9000}"
    assert "To keep it, set app_port = 9000" in sentences(tmp_path, line)
    assert sentences(tmp_path, line, app_port=9000) == ""


@pytest.mark.parametrize(
    ("line", "settings", "removal"),
    [
        ("server.servlet.session.timeout=28800", {"session_timeout": "1h"}, "session_timeout from"),
        (f"{SIZE}=50MB", {"upload_limit_mb": 20}, "upload_limit_mb from"),
    ],
)
def test_removing_a_copy_ends_the_override(tmp_path, line, settings, removal):
    assert f"To keep it, remove {removal}" in sentences(tmp_path, line, **settings)
    assert sentences(tmp_path, line) == ""


@pytest.mark.parametrize(
    "line",
    [
        "spring.session.timeout=PT30M",
        f"{SIZE}=10485760",
        "server.servlet.session.tracking-modes[0]=COOKIE",
        "spring.data.redis.host=${SPRING_DATA_REDIS_HOST:localhost}",
        "spring.config.activate.on-profile=dev\nserver.port=9000",
    ],
)
def test_same_value_is_no_override(tmp_path, line):
    assert sentences(tmp_path, line, session_timeout="30m", upload_limit_mb=10) == ""


def test_jars_value_is_not_recommended_where_a_file_on_the_server_may_have_replaced_it(tmp_path):
    packaged = f"{SIZE}=20MB\nspring.session.timeout=1h\nserver.shutdown=immediate"
    found = sentences(
        tmp_path, packaged, app_user="ubuntu", session_timeout="2h", spring_properties={SIZE: "3MB"}
    )
    assert found.count("The app gets") == 1 and "server.shutdown" in found


def test_no_secret_is_shown(tmp_path):
    own = "spring.redis.password=jars-secret\nspring.redis.host=${CACHE}"
    said = sentences(tmp_path, own, {"CACHE": "secret.internal"}, boot="2.7.18")
    assert said.count("The kit must set it") == 2 and "secret" not in said
