"""The app gets the timeouts and limits of its own JAR, unless the settings name them."""

import pytest

from roles.app.artifact import read_artifact
from roles.app.environment import app_environment
from roles.app.files import render_unit
from roles.app.written_values import written_values
from roles.profile import Profile
from tests.unit.doubles.environments import APP1, PEERS, app_settings
from tests.unit.doubles.jars import write_app

TIMEOUTS = ("SPRING_SESSION_TIMEOUT", "SERVER_SERVLET_SESSION_TIMEOUT")
TOMCAT, SPRING_SESSION = "server.servlet.session.timeout", "spring.session.timeout"
FILE_SIZE = "spring.servlet.multipart.max-file-size"
BOTH_TIMEOUTS = f"{SPRING_SESSION}=2h\n{TOMCAT}=8h"


@pytest.fixture
def jar(tmp_path):
    def build(properties, *libraries):
        path = write_app(tmp_path / "app.jar", *libraries, application=properties)
        return read_artifact(path)

    return build


def variables(artifact, **settings):
    return app_environment(app_settings(**settings), APP1, PEERS, artifact)


@pytest.mark.parametrize(
    ("properties", "libraries", "settings", "expected"),
    [
        ("", (), {}, None),
        (f"{TOMCAT}=5m", (), {}, "5m"),
        (f"{TOMCAT}=90", (), {}, "90s"),
        (f"{TOMCAT}=PT48H", (), {}, "2d"),
        (f"{TOMCAT}=-1", (), {}, "365d"),
        (f"{TOMCAT}=${{IDLE:5m}}", (), {"app_environment": {"IDLE": "7m"}}, "7m"),
        (f"{TOMCAT}=5m\n#---\nspring.config.activate.on-profile=prod\n{TOMCAT}=6m", (), {}, "6m"),
        (f"{TOMCAT}=5m", (), {"session_timeout": "1h"}, "1h"),
        (BOTH_TIMEOUTS, (), {}, "8h"),
        (BOTH_TIMEOUTS, ("spring-session-data-redis-4.0.0",), {}, "2h"),
    ],
)
def test_timeout_is_the_same_in_each_profile(jar, properties, libraries, settings, expected):
    artifact = jar(properties, *libraries)
    for profile in (Profile.STICKY, Profile.CLUSTERED):
        found = variables(artifact, session_profile=profile, **settings)
        assert [found.get(name) for name in TIMEOUTS] == [expected, expected]


@pytest.mark.parametrize(
    ("line", "variable"),
    [
        (f"{FILE_SIZE}=2MB", "SPRING_SERVLET_MULTIPART_MAXFILESIZE"),
        (f"{FILE_SIZE}=${{FROM_A_CONFIG_SERVER}}", "SPRING_SERVLET_MULTIPART_MAXFILESIZE"),
        ("server.tomcat.maxSwallowSize=-1", "SERVER_TOMCAT_MAXSWALLOWSIZE"),
        ("server.max-http-request-header-size=16KB", "SERVER_MAXHTTPREQUESTHEADERSIZE"),
        ("server.forward-headers-strategy=framework", "SERVER_FORWARDHEADERSSTRATEGY"),
        ("server.request.header.forwarded.strategy=framework", "SERVER_FORWARDHEADERSSTRATEGY"),
        ("server.servlet.session.tracking-modes[0]=cookie", "SERVER_SERVLET_SESSION_TRACKINGMODES"),
    ],
)
def test_default_gives_way_to_the_jar(jar, line, variable):
    assert variables(None).keys() - variables(jar(line)).keys() == {variable}


def test_addresses_cookie_security_and_readiness_stay_with_the_kit(jar):
    lines = (
        "server.port=9000",
        "server.servlet.session.cookie.http-only=false",
        "management.endpoint.health.probes.enabled=false",
        "spring.profiles.active=dev",
    )
    assert variables(jar("\n".join(lines))) == variables(None)


def test_boot_2_gets_no_reference_to_a_missing_variable(jar):
    found = variables(jar("server.max-http-request-header-size=16KB", "spring-boot-2.7.18"))
    assert "SERVER_MAXHTTPHEADERSIZE" not in found


@pytest.mark.parametrize(("size", "limit"), [("2MB", 10), ("50MB", 50), ("2GB", 2048), (-1, 1024)])
def test_nginx_lets_the_jars_largest_upload_through(jar, size, limit):
    assert written_values(app_settings(), jar(f"{FILE_SIZE}={size}")).upload_limit_mb == limit


def test_large_files_raise_the_limit_of_requests_but_not_that_of_forms(jar):
    found = variables(jar(f"{FILE_SIZE}=500MB"))
    assert found["SPRING_SERVLET_MULTIPART_MAXREQUESTSIZE"] == "501MB"
    assert found["SERVER_TOMCAT_MAXHTTPFORMPOSTSIZE"] == "11MB"


def test_upload_setting_overrides_the_jar(jar):
    found = variables(jar(f"{FILE_SIZE}=50MB"), upload_limit_mb=3)
    assert found["SPRING_SERVLET_MULTIPART_MAXFILESIZE"] == "3MB"


@pytest.mark.parametrize(("phase", "stop"), [("45s", 145), ("45000", 145), ("1s", 70)])
def test_systemd_waits_for_the_jars_shutdown(jar, phase, stop):
    artifact, settings = jar(f"spring.lifecycle.timeout-per-shutdown-phase={phase}"), app_settings()
    unit = render_unit(settings, "java", "r1", "app.jar", written_values(settings, artifact))
    assert f"TimeoutStopSec={stop}\n" in unit
    assert "SPRING_LIFECYCLE_TIMEOUTPERSHUTDOWNPHASE" not in variables(artifact)


def test_whole_numbers_and_booleans_need_no_quotes():
    found = variables(None, app_environment={"POOL_SIZE": 20, "DEBUG": False})
    assert (found["POOL_SIZE"], found["DEBUG"]) == ("20", "false")
    with pytest.raises(ValueError, match="in quotes"):
        app_settings(app_environment={"VERSION": 1.10})
