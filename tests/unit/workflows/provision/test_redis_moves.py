"""Moving the sessions to another Redis or namespace while app servers are running."""

from typing import Any

import pytest

from roles.profile import Profile
from session_cluster.commands.deploy.redis_moves import moved_redis
from tests.unit.doubles.examples import cluster, facts, site_of

RUNNING: dict[str, Any] = {
    "active": True,
    "answered": 200,
    "profile": Profile.CLUSTERED,
    "session_redis": ("192.0.2.21:6379",),
    "session_namespace": "spring:session",
}


def reason(
    host: str = "app1", found: dict[str, Any] | None = None, **settings: object
) -> str | None:
    site = cluster(**settings)
    return moved_redis(site, site.member(host), facts(**RUNNING | (found or {})))


@pytest.mark.parametrize(
    ("found", "settings"),
    [
        ({}, {"redis_port": 6380}),
        ({}, {"session_namespace": "shop"}),
        ({"session_redis": ("192.0.2.99:6379",)}, {}),
    ],
)
def test_move_is_refused_while_running_server_uses_sessions(
    found: dict[str, Any], settings: dict[str, Any]
) -> None:
    error = reason(found=found, **settings)
    assert error and "deploy with --data session_profile=sticky first" in error
    assert (
        error.startswith("it keeps its sessions at 192.0.2.") and " but the settings say " in error
    )


@pytest.mark.parametrize(
    ("host", "found", "settings"),
    [
        ("app1", {}, {}),
        ("redis1", {}, {"redis_port": 6380}),
        # The server keeps no sessions there, does not serve, or stops using Redis.
        ("app1", {"profile": Profile.STICKY}, {"redis_port": 6380}),
        ("app1", {"active": False}, {"redis_port": 6380}),
        ("app1", {"answered": 503}, {"session_namespace": "shop"}),
        ("app1", {}, {"redis_port": 6380, "session_profile": "sticky"}),
    ],
)
def test_sessions_may_move_if_no_running_server_uses_them(
    host: str, found: dict[str, Any], settings: dict[str, Any]
) -> None:
    assert reason(host, found, **settings) is None


WITH_TLS = {"session_redis": ("192.0.2.21:6380",), "session_tls": True}


@pytest.mark.parametrize(
    ("found", "settings", "moves"),
    [
        ({}, {"redis_tls": True}, False),
        (WITH_TLS, {"redis_tls": True}, False),
        (WITH_TLS, {}, False),
        (WITH_TLS, {"redis_tls": True, "redis_tls_port": 7000}, True),
        ({"session_redis": ("192.0.2.99:6379",)}, {"redis_tls": True}, True),
        # The port for TLS, but without TLS.
        ({"session_redis": ("192.0.2.21:6380",)}, {}, True),
    ],
)
def test_change_of_tls_is_no_move(
    found: dict[str, Any], settings: dict[str, Any], moves: bool
) -> None:
    assert bool(reason(found=found, **settings)) is moves


SEVERAL = ["192.0.2.21", "192.0.2.22", "192.0.2.23"]
SENTINELS = tuple(f"{host}:26379" for host in SEVERAL)


@pytest.mark.parametrize(
    ("found", "hosts", "moves"),
    [
        (("192.0.2.21:6379",), SEVERAL, False),
        (("192.0.2.99:6379",), SEVERAL, True),
        (("192.0.2.21:6380",), SEVERAL, True),
        (SENTINELS, SEVERAL[1:2], False),
        (SENTINELS, ["192.0.2.22", "192.0.2.23", "192.0.2.24"], False),
        (SENTINELS, ["192.0.2.31", "192.0.2.32", "192.0.2.33"], True),
    ],
)
def test_change_of_redis_hosts_is_no_move_if_one_of_them_stays(
    found: tuple[str, ...], hosts: list[str], moves: bool
) -> None:
    site = site_of(["192.0.2.1"], ["192.0.2.11"], hosts)
    running = facts(**RUNNING | {"session_redis": found})
    assert bool(moved_redis(site, site.app[0], running)) is moves
