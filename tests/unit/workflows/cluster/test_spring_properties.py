"""Keys and values in spring_properties."""

from datetime import date
from enum import IntEnum
from pathlib import Path
from typing import Any

import pytest
import yaml

from roles.app.files import render_properties
from roles.engine.errors import RefusedError
from session_cluster.shared.cluster.validation import build_settings
from tests.unit.doubles.examples import cluster, defaults

VALUES = "a string, a number, true or false, null, a list or a dictionary"


class Level(IntEnum):
    HIGH = 1


def refusal(properties: object) -> str:
    with pytest.raises(RefusedError) as refused:
        build_settings(defaults(spring_properties=properties))
    return str(refused.value)


@pytest.mark.parametrize(
    "value", [Path("a"), ("a",), {"a"}, b"a", date(2026, 1, 1), Level.HIGH, object]
)
def test_value_that_yaml_does_not_support_is_refused_with_its_path(value: object) -> None:
    properties = {"logging": {"file": ["a", {"name": value}]}}
    path = "spring_properties['logging']['file'][1]['name']"
    assert refusal(properties) == f"{path} is {value!r}: expected {VALUES}."


@pytest.mark.parametrize("key", [7, True, None, 1.5, Level.HIGH])
def test_key_that_is_not_a_string_is_refused_with_its_path(key: object) -> None:
    assert refusal({key: "a"}) == f"spring_properties has the key {key!r}: expected a string."
    assert refusal({"server": [{key: "a"}]}) == (
        f"spring_properties['server'][0] has the key {key!r}: expected a string."
    )


@pytest.mark.parametrize(
    "properties",
    [{}, {"a.b": "\0\udcff"}, {"a": {"b": [1, 2.5, True, None, ["c"], {"d": 10**30}]}}],
)
def test_supported_values_are_unchanged_after_reading_yaml(properties: dict[str, Any]) -> None:
    settings = cluster(spring_properties=properties).settings
    assert (yaml.safe_load(render_properties(settings)) or {}) == properties


def test_unusable_shutdown_timeout_and_actuator_port_are_refused() -> None:
    timeout = {"spring.lifecycle.timeout-per-shutdown-phase": "1min"}
    assert "expected a duration with a unit" in refusal(timeout)
    assert refusal({"management.server.port": 80}).startswith("management.server.port is 80: ")


@pytest.mark.parametrize(
    "data", [{"readiness_port": 9090}, {"spring_properties": {"management.server.port": 9090}}]
)
def test_only_app_servers_use_actuators_own_port(data: dict[str, Any]) -> None:
    configured = cluster(**data)
    ports = {"app_port": 8080, "second_port": 18080, "readiness_port": 9090}
    assert configured.ports(configured.app[0]) == ports
    assert "readiness_port" not in configured.ports(configured.lb[0])
