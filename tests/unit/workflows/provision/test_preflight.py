"""Checks of a host before a deploy: its system, SSH, root access and ports."""

from typing import Any

import pytest

from roles.app.artifact import Artifact
from roles.system.facts import CONTAINER, Listener, Neighbour
from roles.system.preflight import untested
from session_cluster.shared.cluster.cluster import Cluster
from tests.unit.doubles.examples import cluster, facts, preflight_error
from tests.unit.doubles.role import ARTIFACT

LB, SERVER, REDIS = "192.0.2.1", "app1", "redis1"


def reason(
    host: str, artifact: Artifact | None = ARTIFACT, site: Cluster | None = None, **found: Any
) -> str | None:
    site = site or cluster()
    return preflight_error(site, site.member(host), facts(**found), artifact)


@pytest.mark.parametrize("host", [LB, SERVER, REDIS])
@pytest.mark.parametrize(
    ("system", "version", "is_untested"),
    [
        ("debian", "12", False),
        ("debian", "13", False),
        ("ubuntu", "24.04", True),
    ],
)
def test_supported_system_is_accepted(
    host: str, system: str, version: str, is_untested: bool
) -> None:
    assert reason(host, system=system, system_version=version) is None
    assert untested(facts(system=system, system_version=version)) is is_untested


def test_sshd_with_too_few_sessions_is_refused() -> None:
    assert reason(SERVER, max_sessions=4) is None
    assert reason(SERVER, max_sessions=2) == (
        "its sshd allows 2 sessions per connection, and the deploy needs 4: set MaxSessions to "
        "10, the default, and reload ssh."
    )


def test_redis_without_channel_permissions_is_refused() -> None:
    old: dict[str, Any] = {"system": "ubuntu", "system_version": "22.04"}
    assert reason(REDIS, **old) == (
        "its Redis is too old (its ACLs can't restrict channels): it runs ubuntu 22.04, expected "
        "Debian 12 or 13, or Ubuntu 24.04 or later."
    )
    assert reason(SERVER, **old) is None and untested(facts(**old))
    assert reason(REDIS, site=cluster(session_profile="sticky"), **old) is None


@pytest.mark.parametrize(
    ("system", "version"),
    [("debian", "11"), ("debian", ""), ("ubuntu", "23.10"), ("fedora", "12"), ("unknown", "")],
)
def test_unsupported_system_is_refused(system: str, version: str) -> None:
    assert reason(SERVER, system=system, system_version=version) == (
        f"it runs {system} {version}: expected Debian 12 or 13 (Ubuntu LTS is accepted, untested)."
    )


def test_host_without_systemd_is_refused() -> None:
    assert reason(SERVER, init="tini") == "its PID 1 is tini: expected systemd."


def test_user_without_root_is_refused_and_message_suggests_sudo() -> None:
    message = reason(SERVER, user="admin")
    assert message and message.startswith("commands run as admin: expected root; set `_sudo`")


@pytest.mark.parametrize(
    ("host", "port", "setting"),
    [(LB, 80, "http_port"), (SERVER, 8080, "app_port"), (REDIS, 6379, "redis_port")],
)
def test_port_used_by_other_service_is_refused(host: str, port: int, setting: str) -> None:
    listener = Listener(port, "other.service", "python3")
    assert reason(host, listeners=(listener,)) == (
        f"port {port} is in use by python3 (other.service): choose another {setting}."
    )


@pytest.mark.parametrize(
    ("host", "port", "setting"), [(LB, 80, "http_port"), (SERVER, 8080, "app_port")]
)
def test_port_of_other_app_is_refused_even_if_app_is_stopped(
    host: str, port: int, setting: str
) -> None:
    neighbours = (Neighbour("shop", "app_port", port),)
    assert reason(host, neighbours=neighbours) == (
        f"{setting} is {port}, and so is app_port of shop on this host: choose another port."
    )
    assert reason(host, neighbours=(Neighbour("shop", "app_port", port + 1),)) is None
    assert reason(REDIS, neighbours=neighbours) is None


@pytest.mark.parametrize(
    ("host", "port", "unit"),
    [
        (LB, 80, "nginx.service"),
        (SERVER, 8080, "image-studio.service"),
        (REDIS, 6379, "redis-server.service"),
        # Ports that the host's role does not use.
        (LB, 8080, "other.service"),
        (SERVER, 80, "other.service"),
        (REDIS, 80, "other.service"),
    ],
)
def test_ports_of_own_services_and_unneeded_ports_may_be_in_use(
    host: str, port: int, unit: str
) -> None:
    assert reason(host, listeners=(Listener(port, unit, "it"),)) is None


def test_separate_readiness_port_must_be_free_on_app_servers() -> None:
    site = cluster(readiness_port=9090)
    other, own = (Listener(9090, unit, "it") for unit in ("a.service", "image-studio.service"))
    message = reason(SERVER, site=site, listeners=(other,)) or ""
    assert "port 9090" in message and "a.service" in message and "readiness_port" in message
    assert reason(SERVER, site=site, listeners=(own,)) is None
    assert reason(LB, site=site, listeners=(other,)) is None


def test_redis_port_may_be_in_use_if_redis_is_not_deployed() -> None:
    site = cluster(session_profile="sticky")
    listener = Listener(site.settings.redis_port, "other.service", "python3")
    assert reason(REDIS, site=site, listeners=(listener,)) is None


@pytest.mark.parametrize(
    ("unit", "command"),
    [
        ("docker.service", "docker-proxy"),
        ("docker.service", "dockerd"),
        (f"docker-{'0a' * 32}.scope", "it"),
        ("-", CONTAINER),
    ],
)
@pytest.mark.parametrize(
    ("host", "port", "advice"),
    [
        (
            LB,
            80,
            "switch to this port afterwards: `session-cluster docs moving-in from-docker-compose`",
        ),
        (SERVER, 8080, ": choose another app_port."),
        (REDIS, 6379, "leave the group redis empty, and set redis_address"),
    ],
)
def test_port_of_container_gets_advice_that_keeps_the_site(
    host: str, port: int, advice: str, unit: str, command: str
) -> None:
    message = reason(host, listeners=(Listener(port, unit, command),)) or ""
    assert message.startswith(f"port {port} is in use by a container") and advice in message


def test_redis_that_was_started_by_hand_can_be_an_external_one() -> None:
    listener = Listener(6379, "session-3.scope", "redis-server")
    assert "set redis_address" in (reason(REDIS, listeners=(listener,)) or "")
