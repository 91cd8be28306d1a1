"""The app's environment variables and Spring properties."""

from dataclasses import replace
from typing import Any

import pytest
import yaml

from roles.app.environment import COOKIE, cookie_attributes
from roles.app.files import render_environment, render_properties, render_unit
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS
from roles.profile import Profile
from tests.unit.doubles.environments import APP1, APP2, PEERS, SECRET, app_settings, environment

IN_MEMORY: list[Profile] = ["sticky", "local"]


@pytest.mark.parametrize("profile", ["clustered", *IN_MEMORY])
def test_session_timeout_applies_in_every_profile(profile: Profile) -> None:
    found = environment(session_profile=profile, session_timeout="7d")
    assert found["SPRING_SESSION_TIMEOUT"] == found["SERVER_SERVLET_SESSION_TIMEOUT"] == "7d"


@pytest.mark.parametrize("profile", ["clustered", *IN_MEMORY])
def test_first_line_of_environment_names_session_profile(profile: Profile) -> None:
    settings = app_settings(session_profile=profile)
    first = render_environment(settings, APP1, PEERS, {}).splitlines()[0]
    assert first.startswith("#") and first.endswith(f"Session profile: {profile}")


def test_each_server_listens_on_its_own_address() -> None:
    assert environment(APP1)["SERVER_ADDRESS"] == "192.0.2.11"
    assert environment(APP2, app_port=8081)["SERVER_ADDRESS"] == "192.0.2.12"
    assert environment(APP2, app_port=8081)["SERVER_PORT"] == "8081"


def test_request_limit_is_larger_than_upload_limit() -> None:
    found = environment(upload_limit_mb=25)
    assert found["SPRING_SERVLET_MULTIPART_MAXFILESIZE"] == "25MB"
    request = int(found["SPRING_SERVLET_MULTIPART_MAXREQUESTSIZE"].removesuffix("MB"))
    assert request > 25
    assert found["SERVER_TOMCAT_MAXSWALLOWSIZE"] == f"{request}MB"


def test_java_options_and_spring_profiles_are_passed_to_app() -> None:
    options = r"-Xss1m -Da=\d+ -Db='c `d` $HOME' -De=%n;#"
    found = environment(app_java_opts=options, spring_profiles="prod,metrics")
    assert found["JAVA_OPTS"] == options.replace("\\", 2 * "\\")
    assert found["SPRING_PROFILES_ACTIVE"] == "prod,metrics"
    assert found["SPRING_CONFIG_ADDITIONALLOCATION"] == "file:/etc/image-studio/application.yml"


@pytest.mark.parametrize(
    "properties",
    [
        {},
        {"logging.level.root": "WARN"},
        {"site": {"title": "그림 studio: #1 'a' \"b\"\nc", "sizes": [1, 2.5], "open": True}},
        {"looks.like": {"a boolean": "yes", "a number": "010", "nothing": "", "null": "~"}},
    ],
)
def test_spring_properties_are_unchanged_after_reading_yaml(properties: dict[str, Any]) -> None:
    text = render_properties(app_settings(spring_properties=properties))
    assert (yaml.safe_load(text) or {}) == properties


def test_secrets_and_own_variables_are_passed_unchanged() -> None:
    found = environment(app_environment={"SHOP_CURRENCY": "KRW", "LANG": "ko_KR.UTF-8"})
    assert (found["SHOP_CURRENCY"], found["LANG"]) == ("KRW", "ko_KR.UTF-8")
    assert found["DB_PASSWORD"] == SECRET


KIT_DEFAULTS = {
    "spring.data.redis.timeout": "SPRING_DATA_REDIS_TIMEOUT",
    "spring.servlet.multipart.max-file-size": "SPRING_SERVLET_MULTIPART_MAXFILESIZE",
    "server.tomcat.maxHttpFormPostSize": "SERVER_TOMCAT_MAXHTTPFORMPOSTSIZE",
    "management.endpoint.health.group.readiness.include": (
        "MANAGEMENT_ENDPOINT_HEALTH_GROUP_READINESS_INCLUDE"
    ),
}


@pytest.mark.parametrize("name", KIT_DEFAULTS)
def test_operator_can_override_kit_defaults(name: str) -> None:
    variable = KIT_DEFAULTS[name]
    peers = replace(PEERS, redis_defaults={"SPRING_DATA_REDIS_TIMEOUT": "2500ms"})
    assert variable in environment(peers=peers)
    assert variable not in environment(peers=peers, spring_properties={name: "9"})
    first, _, rest = name.partition(".")
    assert variable not in environment(peers=peers, spring_properties={first: {rest: "9"}})
    assert environment(peers=peers, app_environment={variable: "9"})[variable] == "9"


def test_operators_exclusions_are_added_to_the_kits() -> None:
    spellings: list[dict[str, Any]] = [
        {"spring.autoconfigure.exclude": "a.B, a.C"},
        {"spring": {"autoconfigure": {"exclude": ["a.B", "a.C"]}}},
    ]
    for properties in spellings:
        found = environment(session_profile="sticky", spring_properties=properties)
        excluded = found["SPRING_AUTOCONFIGURE_EXCLUDE"].split(",")
        assert excluded == [*REDIS_AUTO_CONFIGURATIONS, "a.B", "a.C"]
        # In clustered, the operator's own properties file is enough.
        assert "SPRING_AUTOCONFIGURE_EXCLUDE" not in environment(spring_properties=properties)


def test_stop_timeout_follows_configured_shutdown_timeout() -> None:
    name = "spring.lifecycle.timeout-per-shutdown-phase"
    for time in ("45s", "PT45S", "44500ms"):
        settings = app_settings(spring_properties={name: time})
        assert "TimeoutStopSec=145" in render_unit(settings, "/usr/bin/java", "r1", "app.jar")


def test_operator_can_override_cookie_attributes() -> None:
    defaults = {"http-only": "true", "same-site": "lax"}
    assert cookie_attributes(app_settings(), uses_tls=False) == defaults
    assert cookie_attributes(app_settings(), uses_tls=True) == {**defaults, "secure": "true"}
    for settings in (
        app_settings(spring_properties={f"{COOKIE}.sameSite": "None"}),
        app_settings(app_environment={"SERVER_SERVLET_SESSION_COOKIE_SAMESITE": "None"}),
    ):
        assert cookie_attributes(settings, uses_tls=False) == {**defaults, "same-site": "none"}


def test_maps_keep_their_order() -> None:
    rules = {"[/public/**]": "anyone", "[/admin/**]": "admin", "[/**]": "user"}
    settings = app_settings(spring_properties={"shop.z": "1", "shop.rules": rules})
    written = yaml.safe_load(render_properties(settings))
    assert list(written) == ["shop.z", "shop.rules"]
    assert list(written["shop.rules"]) == list(rules)


def test_no_properties_make_no_document() -> None:
    assert list(yaml.safe_load_all(render_properties(app_settings()))) == []
