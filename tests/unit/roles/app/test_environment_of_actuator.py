"""Actuator's variables in the app's environment."""

from typing import Any

import pytest

from roles.app.files import render_environment
from tests.unit.doubles.environments import APP1, PEERS, app_settings, environment


def test_readiness_does_not_depend_on_redis() -> None:
    found = environment()
    assert found["MANAGEMENT_ENDPOINT_HEALTH_PROBES_ENABLED"] == "true"
    assert found["MANAGEMENT_ENDPOINT_HEALTH_GROUP_READINESS_INCLUDE"] == "readinessState"


@pytest.mark.parametrize(
    ("settings", "readiness", "actuator"),
    [
        ({}, ":8080/actuator/health/readiness", ":8080/actuator"),
        (
            {"spring_properties": {"server.servlet.context-path": "/shop"}, "app_port": 8081},
            ":8081/shop/actuator/health/readiness",
            ":8081/shop/actuator",
        ),
        ({"readiness_path": "/up?full=1"}, ":8080/up?full=1", ":8080/actuator"),
        (
            {"readiness_port": 9090},
            "127.0.0.1:9090/actuator/health/readiness",
            "127.0.0.1:9090/actuator",
        ),
    ],
)
def test_environment_names_readiness_and_actuator_urls(
    settings: dict[str, Any], readiness: str, actuator: str
) -> None:
    lines = render_environment(app_settings(**settings), APP1, PEERS, {}).splitlines()
    assert lines[1:3] == [f"# Readiness: {readiness}", f"# Actuator: {actuator}"]


def test_separate_actuator_port_is_local_by_default() -> None:
    assert not [name for name in environment() if name.startswith("MANAGEMENT_SERVER")]
    found = environment(readiness_port=9090)
    assert found["MANAGEMENT_SERVER_PORT"] == "9090"
    assert found["MANAGEMENT_SERVER_ADDRESS"] == "127.0.0.1"
    with_address = {"management.server": {"port": 9090, "address": "::"}}
    others = environment(spring_properties=with_address)
    assert not [name for name in others if name.startswith("MANAGEMENT_SERVER")]
    port_only = environment(app_environment={"MANAGEMENT_SERVER_PORT": "9090"})
    assert port_only["MANAGEMENT_SERVER_PORT"] == "9090"
    assert port_only["MANAGEMENT_SERVER_ADDRESS"] == "127.0.0.1"
