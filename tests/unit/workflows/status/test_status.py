"""The rows of the status, including hosts that can't be read."""

from collections.abc import Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import pytest

from roles.agent.redis.facts import FoundReplication
from roles.agent.slots.facts import SlotFacts
from roles.engine.errors import RefusedError, UnreachableError
from roles.engine.member import Member
from roles.lb.facts import FoundServer
from session_cluster.commands.status.rows import (
    RESTART_FAILED,
    RESTART_MISSED,
    StatusRow,
    status_rows,
)
from session_cluster.commands.status.table import status_table
from session_cluster.shared.cluster.facts import HostFacts
from tests.unit.doubles.certificates import make_certificate
from tests.unit.doubles.examples import cluster, facts

LB = "192.0.2.1"
UNREACHABLE = UnreachableError("It does not answer.")
UNREADABLE = RefusedError("It could not be read.")
RELEASE = "0123456789ab"
SERVING = {
    "release": RELEASE,
    "installed": (RELEASE,),
    "whole": (RELEASE,),
    "active": True,
    "port": 8080,
}
UPSTREAM = (
    FoundServer("192.0.2.11:8080", down=True),
    FoundServer("192.0.2.12:8080", down=False),
)

REPLICATING = FoundReplication(is_primary=False, primary_address="192.0.2.22", link_is_up=True)


def rows(**found: HostFacts | RefusedError) -> Mapping[str, StatusRow]:
    """Return the rows; hosts that aren't given are healthy, and `lb` is the load balancer."""
    hosts: dict[str, HostFacts | RefusedError] = {
        LB: found.pop("lb", facts(nginx_active=True)),
        "app1": facts(**SERVING),
        "app2": facts(**SERVING),
        "redis1": facts(redis_answers=True),
    }
    return {row.host: row for row in status_rows(cluster(), hosts | found)}


@pytest.mark.parametrize("host", ["lb", "app1", "redis1"])
@pytest.mark.parametrize(
    ("error", "health"), [(UNREACHABLE, "unreachable"), (UNREADABLE, "can't be read")]
)
def test_host_that_cannot_be_read_has_row_with_only_its_health(
    host: str, error: RefusedError, health: str
) -> None:
    name, role = (LB, "lb") if host == "lb" else (host, host[:-1])
    found = rows(**{host: error})
    assert list(found) == [LB, "app1", "app2", "redis1"]
    assert found[name] == StatusRow(
        name,
        role,
        release=None,
        installed=(),
        profile=None,
        health=health,
        in_rotation=None,
        sessions=None,
        drift=None,
    )
    assert found["app2"].release == "0123456789ab" and found["app2"].drift == []


def test_rotation_is_unknown_if_lb_or_app_server_cannot_be_read() -> None:
    found = rows(lb=UNREADABLE)
    assert found["app1"].in_rotation is found["app2"].in_rotation is None
    found = rows(lb=facts(nginx_active=True, upstream=UPSTREAM), app2=UNREACHABLE)
    assert (found["app1"].in_rotation, found["app2"].in_rotation) == (False, None)


def test_rotation_is_read_from_reachable_load_balancers() -> None:
    site = replace(cluster(), every_lb=(*cluster().lb, Member("lb2", "192.0.2.2")))
    lb_facts = facts(nginx_active=True, upstream=UPSTREAM)
    app_facts = dict.fromkeys(("app1", "app2"), facts(**SERVING))
    hosts: dict[str, HostFacts | RefusedError] = {
        LB: UNREACHABLE,
        "lb2": lb_facts,
        "redis1": UNREADABLE,
    }
    found = {row.host: row for row in status_rows(site, hosts | app_facts)}
    assert (found["app1"].in_rotation, found["app2"].in_rotation) == (False, True)


@pytest.mark.parametrize(
    ("status", "health"),
    [(200, "ready"), (404, "not ready (404)"), (503, "not ready (503)"), (0, "not ready")],
)
def test_health_of_unready_server_includes_its_status_code(status: int, health: str) -> None:
    assert rows(app1=facts(**SERVING, answered=status))["app1"].health == health


@pytest.mark.parametrize(
    ("found", "health"),
    [
        ({}, "answers"),
        ({"redis_answers": False}, "does not answer"),
        ({"sentinel_primary": "192.0.2.21"}, "leads"),
        ({"sentinel_primary": "-", "redis_replication": REPLICATING}, "follows 192.0.2.22"),
        (
            {"sentinel_primary": "-", "redis_replication": replace(REPLICATING, link_is_up=False)},
            "does not hear 192.0.2.22",
        ),
    ],
)
def test_health_of_redis_shows_primary_and_replicas(found: dict[str, Any], health: str) -> None:
    primary = {"redis_answers": True, "redis_replication": FoundReplication(True, None, False)}
    assert rows(redis1=facts(**primary | found))["redis1"].health == health


def row_while_draining(**changes):
    old = SlotFacts(**{"state": "draining", "revision": "old", "until": 4_000_000_000} | changes)
    slots = [old, SlotFacts(state="active", revision="new")]
    return rows(app1=facts(**SERVING, slots=slots))["app1"]


def test_row_of_app_server_has_its_previous_release() -> None:
    row = row_while_draining(sessions=3)
    assert (row.previous_until, row.previous_sessions) == ("2096-10-02T07:06:40+00:00", 3)
    assert rows()["app1"].previous_until is None


@pytest.mark.parametrize(
    ("draining", "reason"),
    [
        ({"reason_to_keep_release": "Shiro keeps the sessions"}, "Shiro keeps the sessions"),
        ({"until": 1}, RESTART_MISSED),
        ({"until": 1, "is_past": True}, RESTART_FAILED),
        ({"until": 1, "is_past": True, "revision": "new"}, None),
        ({"is_bypassed": True}, None),
    ],
)
def test_row_names_no_end_of_linger_that_would_not_hold(draining, reason) -> None:
    row = row_while_draining(**draining)
    assert (row.previous_until, row.previous_stays) == (None, reason)


def test_row_of_load_balancer_has_days_left_of_certificate() -> None:
    certificate = make_certificate("shop.example", left=61.5, now=datetime.now(UTC)).certificate
    site = cluster(server_names=["shop.example"], tls="self_signed")
    hosts = dict.fromkeys((LB, "app1", "app2", "redis1"), facts(certificate=certificate))
    found = {row.host: row for row in status_rows(site, hosts)}
    assert found[LB].certificate_days == 61 and found[LB].drift == []
    assert found["app1"].certificate_days is None


@pytest.mark.parametrize("is_shared", [False, True])
def test_table_shows_versions_and_counts_each_session_once(is_shared: bool) -> None:
    draining = SlotFacts(
        name="green", state="draining", release="0ld", sessions=3, is_shared=is_shared
    )
    server = facts(**SERVING, sessions_in_memory=3, slots=(draining,), versions={RELEASE: "1.4"})
    columns = status_table([rows(app1=server)["app1"]]).columns
    shown = {column.header: next(iter(column.cells)) for column in columns}
    assert shown["release"] == f"1.4 ({RELEASE})"
    assert shown["sessions"] == ("3" if is_shared else "3 active\n3 draining")
