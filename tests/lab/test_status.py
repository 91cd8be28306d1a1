"""The status shows the state of every host, and detects manual changes, which a deploy reverts."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest

from lab import commands
from tests.lab.rig import APP, ROLLOUT, Rig
from tests.lab.status_table import read_rows, rows

pytestmark = pytest.mark.light


def without_session_counts(found: dict[str, dict[str, Any]]) -> dict[str, dict[str, Any]]:
    """Remove the session counts, which change when sessions of other tests expire."""
    return {host: row | {"sessions": None} for host, row in found.items()}


@contextmanager
def without_sshd(cluster: Rig, host: str) -> Iterator[None]:
    cluster.run(host, "systemctl stop ssh")
    try:
        yield
    finally:
        cluster.run(host, "systemctl start ssh")


def sessions(cluster: Rig) -> set[str]:
    """Return only the keys of sessions; the indexed repository has others too."""
    return {
        key for key in cluster.session_keys() if re.fullmatch(r".*:sessions:[0-9a-f-]{36}", key)
    }


def test_status_shows_healthy_hosts(cluster: Rig) -> None:
    with cluster.client() as visitor:
        visitor.post(cluster.page, data={"text": "a note"})
    before, found, after = sessions(cluster), rows(cluster), sessions(cluster)
    assert {name: (row["role"], row["health"], row["drift"]) for name, row in found.items()} == {
        "lb1": ("lb", "well", []),
        "app1": ("app", "ready", []),
        "app2": ("app", "ready", []),
        "redis1": ("redis", "answers", []),
    }
    assert {found[name]["in_rotation"] for name in ("app1", "app2")} == {True}
    assert found["app1"]["release"] == cluster.releases()["app1"]
    assert found["app1"]["profile"] == "clustered"
    # Sessions of other tests may expire meanwhile.
    assert 0 < len(after & before) <= found["redis1"]["sessions"] <= len(before)
    table = cluster.status().output
    for word in ("host", "in rotation", "drift", "redis1", cluster.releases()["app2"]):
        assert word in table
    assert "Traceback" not in table


def test_status_shows_drift_until_the_next_deploy(cluster: Rig) -> None:
    cluster.run("app1", f"echo '# by hand' >>/etc/{APP}/application.yml")
    cluster.run("lb1", f"echo '# by hand' >>/etc/nginx/sites-available/{APP}")
    cluster.run("redis1", "echo '# by hand' >>/etc/redis/session-cluster.conf")
    cluster.run("app2", f"systemctl stop {APP}")
    found = rows(cluster)
    assert found["app1"]["drift"] == [
        "its files are not what the last deploy left",
        "the app's files have changed since its JVM started",
    ]
    assert found["lb1"]["drift"] == ["nginx' files are not what the last deploy loaded"]
    assert found["redis1"]["drift"] == ["Redis' files are not what the last deploy loaded"]
    assert found["app2"]["health"] == "does not run"
    cluster.deploy_well()
    assert [row["drift"] for row in rows(cluster).values()] == [[], [], [], []]


def test_status_shows_other_hosts_if_one_is_unreachable(cluster: Rig) -> None:
    healthy = rows(cluster)
    with without_sshd(cluster, "app2"):
        outcome = commands.status(cluster.topology, "--json")
        refused = cluster.deploy()
    assert outcome.exit_code == 1, outcome.output
    found = read_rows(outcome.output)
    assert list(found) == list(healthy)
    unreachable = found.pop("app2")
    assert (unreachable["role"], unreachable["health"], unreachable["release"]) == (
        "app",
        "unreachable",
        None,
    )
    assert [row["health"] for row in found.values()] == ["well", "ready", "answers"]
    assert found["app1"] == healthy["app1"]
    assert f"app2 does not answer at {cluster.address('app2')}, port 22" in outcome.output
    assert "Nothing was changed" not in outcome.output and "Traceback" not in outcome.output
    assert refused.exit_code == 1 and "Nothing was changed. app2 does not" in refused.output
    with without_sshd(cluster, "lb1"):
        outcome = commands.status(cluster.topology, "--json")
    assert outcome.exit_code == 1, outcome.output
    found = read_rows(outcome.output)
    assert [found[name]["in_rotation"] for name in ("app1", "app2")] == [None, None]
    assert without_session_counts(rows(cluster)) == without_session_counts(healthy)


@pytest.mark.in_place
def test_deploy_reverts_manual_edit_and_restarts_only_that_server(cluster: Rig) -> None:
    started = cluster.started()
    cluster.run("app2", f"echo 'SERVER_PORT=1' >>/etc/{APP}/{APP}.env")
    outcome = cluster.deploy_well()
    now = cluster.started()
    assert now["app1"] == started["app1"]
    assert now["app2"] != started["app2"]
    assert sorted(outcome.changed[ROLLOUT]) == ["app2", "lb1"]
    assert "SERVER_PORT=1\n" not in cluster.run("app2", f"cat /etc/{APP}/{APP}.env")
    assert cluster.deploy_well().changed == {}
