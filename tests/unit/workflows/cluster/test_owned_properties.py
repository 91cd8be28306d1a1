"""Properties, variables and secrets that operators can or can't set."""

from typing import Any

import pytest

from roles.app.environment import SECRET, app_environment, plain_names
from roles.app.spring import OWNED, canonical
from roles.engine.errors import RefusedError
from roles.redis.app_environment import redis_defaults
from session_cluster.shared.cluster.peers import app_peers
from session_cluster.shared.cluster.secrets import app_secrets
from session_cluster.shared.cluster.validation import build_settings
from tests.unit.doubles.examples import cluster, defaults


@pytest.mark.parametrize(
    ("setting", "value", "name", "advice"),
    [
        ("spring_properties", {"server.port": 1}, "server.port", "use app_port"),
        ("spring_properties", {"server": {"port": 1}}, "server.port", "use app_port"),
        ("spring_properties", {"spring.session.timeout": "1m"}, "spring.session.timeout", "use"),
        (
            "spring_properties",
            {"spring.session.storeType": "none"},
            "spring.session.storeType",
            "use session_profile",
        ),
        (
            "spring_properties",
            {"spring.data.redis.sentinel": {"master": "m"}},
            "spring.data.redis.sentinel.master",
            "for an external Redis, use redis_address",
        ),
        (
            "app_environment",
            {"SPRING_DATA_REDIS_CLUSTER_NODES": "a"},
            "SPRING_DATA_REDIS_CLUSTER_NODES",
            "for an external Redis",
        ),
        ("app_environment", {"SERVER_PORT": "1"}, "SERVER_PORT", "use app_port"),
        (
            "app_environment",
            {"SPRING_SESSION_STORETYPE": "none"},
            "SPRING_SESSION_STORETYPE",
            "use session_profile",
        ),
        ("app_environment", {"JAVA_OPTS": "-Xmx1g"}, "JAVA_OPTS", "use app_java_opts"),
        (
            "app_secrets",
            ["SPRING_DATA_REDIS_PASSWORD"],
            "SPRING_DATA_REDIS_PASSWORD",
            "for an external Redis, use redis_address",
        ),
    ],
)
def test_property_that_only_the_kit_may_set_is_refused_by_name(
    setting: str, value: Any, name: str, advice: str
) -> None:
    with pytest.raises(RefusedError) as refused:
        build_settings(defaults(**{setting: value}))
    assert str(refused.value).startswith(
        f"{setting} has {name}, which the kit sets itself: {advice}"
    )


@pytest.mark.parametrize("profile", ["clustered", "sticky"])
def test_each_variable_of_the_kit_is_either_plain_or_secret(profile: str) -> None:
    configured = cluster(session_profile=profile)
    settings, peers = configured.settings, app_peers(configured, "5e55ion", "a CA")
    names = {canonical(name) for name in app_environment(settings, configured.app[0], peers)}
    of_redis = redis_defaults(configured.redis_group)
    plain = plain_names(settings, settings.uses_tls, of_redis)
    secret = {canonical(name) for name in SECRET}
    assert names <= plain | secret
    assert not plain & secret and secret <= set(map(canonical, OWNED))


def test_variable_that_is_also_a_secret_is_refused() -> None:
    with pytest.raises(RefusedError, match="both have DB_PASSWORD: remove it"):
        build_settings(defaults(app_environment={"DB_PASSWORD": "x"}, app_secrets=["DB_PASSWORD"]))


@pytest.mark.parametrize("name", ["db_password", "1ST", "A-B", ""])
def test_invalid_variable_names_are_refused(name: str) -> None:
    with pytest.raises(RefusedError, match="app_environment is"):
        build_settings(defaults(app_environment={name: "x"}))
    with pytest.raises(RefusedError, match="app_secrets is"):
        build_settings(defaults(app_secrets=[name]))


def test_missing_and_unusable_secrets_are_refused_by_name(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("DB_PASSWORD", "a b'\"\n$")
    monkeypatch.delenv("MAIL_PASSWORD", raising=False)
    assert app_secrets(build_settings(defaults(app_secrets=["DB_PASSWORD"]))) == {
        "DB_PASSWORD": "a b'\"\n$"
    }
    with pytest.raises(RefusedError, match="app_secrets needs MAIL_PASSWORD in the environment"):
        app_secrets(build_settings(defaults(app_secrets=["DB_PASSWORD", "MAIL_PASSWORD"])))
    monkeypatch.setenv("DB_PASSWORD", "5e55\rion")
    with pytest.raises(RefusedError, match="app_secrets has DB_PASSWORD, whose") as refused:
        app_secrets(build_settings(defaults(app_secrets=["DB_PASSWORD"])))
    assert "5e55" not in str(refused.value)
