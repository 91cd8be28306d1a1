"""WebFlux has its own property for the session's time-out."""

import pytest

from roles.app.artifact import read_artifact
from roles.app.environment import app_environment
from roles.engine.member import Member
from tests.unit.doubles.environments import PEERS, app_settings
from tests.unit.doubles.jars import write_app


@pytest.mark.parametrize(
    ("libraries", "timeout"),
    [(["spring-webflux-6.2.3"], "7m"), (["spring-webflux-6.2.3", "spring-webmvc-6.2.3"], None)],
)
def test_only_a_reactive_app_gets_it(tmp_path, libraries, timeout):
    artifact = read_artifact(write_app(tmp_path / "app.jar", *libraries))
    settings, server = app_settings(session_timeout="7m"), Member("app1", "192.0.2.11")
    environment = app_environment(settings, server, PEERS, artifact)
    assert environment.get("SERVER_REACTIVE_SESSION_TIMEOUT") == timeout
