"""An app's Actuator: its port and paths, from the settings and Spring properties."""

from typing import Any

import pytest

from roles.app.actuator import Actuator
from roles.engine.errors import RefusedError
from tests.unit.doubles.environments import app_settings

SHOP: dict[str, Any] = {"server.servlet.context-path": "/shop"}
PORT = "management.server.port"


def actuator_of(properties: dict[str, Any], **changes: object) -> Actuator:
    return app_settings(spring_properties=properties, **changes).actuator


def refusal(properties: dict[str, Any], **changes: object) -> str:
    with pytest.raises(RefusedError) as refused:
        actuator_of(properties, **changes)
    return str(refused.value)


@pytest.mark.parametrize(
    ("properties", "base"),
    [
        ({}, "/actuator"),
        (SHOP, "/shop/actuator"),
        ({"server": {"servlet": {"contextPath": "/shop/de/"}}}, "/shop/de/actuator"),
        ({"server.servlet": {"CONTEXT_PATH": "/shop"}}, "/shop/actuator"),
        ({"server.servlet.context-path": "/"}, "/actuator"),
        (SHOP | {"spring.mvc.servlet.path": "/api"}, "/shop/api/actuator"),
        (SHOP | {"management.endpoints.web.base-path": "/manage"}, "/shop/manage"),
        # Applies only to a separate port.
        ({"management.server.base-path": "/m"}, "/actuator"),
    ],
)
def test_actuator_path_follows_spring_properties(properties: dict[str, Any], base: str) -> None:
    actuator = actuator_of(properties)
    assert (actuator.base, actuator.readiness) == (base, f"{base}/health/readiness")
    assert (actuator.port, actuator.has_own_port, actuator.binds_to_loopback) == (
        8080,
        False,
        False,
    )
    assert actuator.urls == {
        "readiness": f":8080{base}/health/readiness",
        "actuator": f":8080{base}",
    }


@pytest.mark.parametrize(
    ("properties", "port"),
    [
        ({}, 9090),
        ({PORT: 9090}, None),
        ({"management": {"server": {"port": "9090"}}}, None),
        ({PORT: 9090}, 9090),
    ],
)
def test_separate_port_can_be_set_by_either_setting(
    properties: dict[str, Any], port: int | None
) -> None:
    actuator = actuator_of(SHOP | properties, readiness_port=port)
    # The app's context path does not apply to a separate port.
    assert (actuator.base, actuator.readiness) == ("/actuator", "/actuator/health/readiness")
    assert actuator.urls["readiness"] == "127.0.0.1:9090/actuator/health/readiness"
    assert actuator.has_own_port and actuator.binds_to_loopback


def test_separate_port_uses_management_base_path() -> None:
    properties = {"management.server.base-path": "/m", "management.endpoints.web.base-path": "/"}
    actuator = actuator_of(SHOP | properties, readiness_port=9090)
    assert (actuator.base, actuator.readiness) == ("/m", "/m/health/readiness")


@pytest.mark.parametrize(("port", "management_port"), [(8080, None), (None, 8080), (8080, 8080)])
def test_app_port_does_not_count_as_separate_port(
    port: int | None, management_port: int | None
) -> None:
    actuator = actuator_of(
        {} if management_port is None else {PORT: management_port}, readiness_port=port
    )
    assert (actuator.port, actuator.has_own_port) == (8080, False)


@pytest.mark.parametrize("address", ["127.0.0.1", "0.0.0.0", "::"])
def test_kit_does_not_bind_separate_port_if_operator_sets_address(address: str) -> None:
    actuator = actuator_of({"management.server.address": address}, readiness_port=9090)
    assert actuator.has_own_port and not actuator.binds_to_loopback


def test_contradictory_or_unusable_settings_are_refused() -> None:
    assert refusal({PORT: 9090}, readiness_port=9091) == (
        "readiness_port is 9091 and management.server.port is 9090: they are the same port, so set "
        "only one of them."
    )
    assert refusal({"management.endpoints.web.base-path": "/"}) == (
        "management.endpoints.web.base-path is '/': nginx can't tell Actuator from the site there, "
        "so it can't keep visitors out. Set another path, or a separate port with readiness_port."
    )
    address = {"management.server.address": "192.0.2.11"}
    assert refusal(address, readiness_port=9090) == (
        "management.server.address is '192.0.2.11': expected 127.0.0.1 or 0.0.0.0 or ::, because "
        "the health checks run on the server itself."
    )


@pytest.mark.parametrize("port", ["${PORT:9090}", 0, -1, 80, 70000, True, 9090.5])
def test_invalid_management_port_is_refused(port: object) -> None:
    assert refusal({PORT: port}) == (
        f"management.server.port is {port!r}: expected a number from 1024 to 65535, because the "
        "health checks need the port."
    )


@pytest.mark.parametrize(
    "name",
    [
        "server.servlet.context-path",
        "spring.mvc.servlet.path",
        "management.endpoints.web.base-path",
    ],
)
@pytest.mark.parametrize("path", ["shop", "/a b", '/a"', "/a;b", "//", 7])
def test_invalid_actuator_path_is_refused(name: str, path: object) -> None:
    assert refusal({name: path}) == (
        f"{name} is {path!r}: expected a path that starts with / and has only letters, digits and "
        ". _ ~ -, because nginx and the health checks need it."
    )
