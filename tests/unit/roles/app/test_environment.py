"""The app's environment variables and Spring properties."""

from dataclasses import replace
from functools import partial
from typing import Any

import pytest
import yaml

from roles.agent.slots.environment import EXCLUDE, FALLBACK, KIT_EXCLUSIONS
from roles.app.actuator import CONTEXT_PATH
from roles.app.environment import (
    COOKIE,
    TIMEOUTS,
    Peers,
    configured_cookie_value,
    cookie_attributes,
)
from roles.app.files import render_environment, render_properties, render_unit
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS, SHUTDOWN_PHASE, shutdown_error
from roles.profile import Profile
from tests.unit.doubles.environments import APP1, APP2, PEERS, SECRET, app_settings, environment

IN_MEMORY: list[Profile] = ["sticky", "local"]


@pytest.mark.parametrize("profile", ["clustered", *IN_MEMORY])
def test_session_timeout_applies_in_every_profile(profile: Profile) -> None:
    found = environment(session_profile=profile, session_timeout="7d")
    assert [found[name] for name in TIMEOUTS] == ["7d"] * 3
    assert environment(session_profile=profile).keys().isdisjoint(TIMEOUTS)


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
    found = partial(environment, peers=peers, upload_limit_mb=20)
    assert variable in found()
    assert variable not in found(spring_properties={name: "9"})
    first, _, rest = name.partition(".")
    assert variable not in found(spring_properties={first: {rest: "9"}})
    assert found(app_environment={variable: "9"})[variable] == "9"


def test_only_what_must_match_nginx_redis_and_the_slots_overrides_the_app() -> None:
    found = environment(session_profile="sticky", peers=Peers(["10.0.0.1"], uses_tls=True))
    overriding = {name for name in found if name.startswith(("SERVER", "SPRING", "MANAGEMENT"))}
    assert overriding == {
        *("SERVER_ADDRESS", "SERVER_PORT", "SERVER_SHUTDOWN", "SERVER_SSL_ENABLED"),
        *("SPRING_PROFILES_ACTIVE", "SPRING_CONFIG_ADDITIONALLOCATION"),
        "SERVER_TOMCAT_REMOTEIP_INTERNALPROXIES",
        "MANAGEMENT_ENDPOINT_HEALTH_PROBES_ENABLED",
        "MANAGEMENT_ENDPOINT_HEALTH_GROUP_READINESS_INCLUDE",
    }
    assert found[f"{FALLBACK}SERVER_SERVLET_SESSION_COOKIE_SECURE"] == "true"
    assert not [name for name in found if "SAMESITE" in name]


def test_operators_exclusions_stay_apart_from_the_kits() -> None:
    found = environment(session_profile="sticky", app_environment={EXCLUDE: "a.B"})
    assert (found[EXCLUDE], found[KIT_EXCLUSIONS]) == ("a.B", ",".join(REDIS_AUTO_CONFIGURATIONS))


def test_stop_timeout_follows_configured_shutdown_timeout() -> None:
    name = "spring.lifecycle.timeout-per-shutdown-phase"
    for time in ("45s", "PT45S", "44500ms"):
        settings = app_settings(spring_properties={name: time})
        assert "TimeoutStopSec=145" in render_unit(settings, "/usr/bin/java", "r1", "app.jar")


def test_operator_can_override_cookie_attributes() -> None:
    defaults = {"http-only": "true"}
    assert cookie_attributes(app_settings(), uses_tls=False) == defaults
    assert cookie_attributes(app_settings(), uses_tls=True) == {**defaults, "secure": "true"}
    for settings in (
        app_settings(spring_properties={f"{COOKIE}.sameSite": "None"}),
        app_settings(app_environment={"SERVER_SERVLET_SESSION_COOKIE_SAMESITE": "None"}),
    ):
        assert cookie_attributes(settings, uses_tls=False) == {**defaults, "same-site": "none"}


def test_placeholders_in_the_settings_are_left_to_spring() -> None:
    own = {f"{COOKIE}.name": "${NAME:SID}", SHUTDOWN_PHASE: "${PHASE:45s}"}
    assert configured_cookie_value(app_settings(spring_properties=own), "name") is None
    assert shutdown_error(own) is None
    assert app_settings(spring_properties={CONTEXT_PATH: "${PREFIX:/shop}"}).actuator.site == ""


def test_whole_numbers_and_booleans_need_no_quotes() -> None:
    found = environment(app_environment={"POOL_SIZE": 20, "DEBUG": False})
    assert (found["POOL_SIZE"], found["DEBUG"]) == ("20", "false")
    with pytest.raises(ValueError, match="in quotes"):
        app_settings(app_environment={"VERSION": 1.10})


def test_maps_keep_their_order() -> None:
    rules = {"[/public/**]": "anyone", "[/admin/**]": "admin", "[/**]": "user"}
    settings = app_settings(spring_properties={"shop.z": "1", "shop.rules": rules})
    written = yaml.safe_load(render_properties(settings))
    assert list(written) == ["shop.z", "shop.rules"]
    assert list(written["shop.rules"]) == list(rules)


def test_no_properties_make_no_document() -> None:
    assert list(yaml.safe_load_all(render_properties(app_settings()))) == []
