"""Changes on trial are only confirmed through a new connection."""

from typing import Any

import pytest
from pyinfra.api.exceptions import ConnectError

from roles.engine.ssh.sudo import reconnect
from roles.engine.steps.changes import confirm, trial_folder
from roles.engine.steps.run import LockedRun
from tests.unit.doubles.scripted_hosts import ScriptedHosts

TRIAL = trial_folder("firewall")


class Connector:
    """Connects after as many failures as `refusals`."""

    refusals = 0
    connections = 0

    def __init__(self, state: object, host: object) -> None:
        type(self).connections += 1

    def connect(self) -> None:
        if type(self).refusals:
            type(self).refusals -= 1
            raise ConnectError("Could not connect (timed out)")

    def run_shell_command(self, *given: Any, **arguments: Any) -> None:
        """Do nothing."""


@pytest.fixture
def connector(run: LockedRun, monkeypatch: pytest.MonkeyPatch) -> type[Connector]:
    """Replace the SSH connection of app1."""
    monkeypatch.setattr(Connector, "refusals", 0)
    monkeypatch.setattr(Connector, "connections", 0)
    host = run.host(run.members[1])
    monkeypatch.setattr(host, "connector", Connector(host.state, host))
    return Connector


def test_change_is_confirmed_through_a_new_connection(
    hosts: ScriptedHosts, run: LockedRun, connector: type[Connector]
) -> None:
    host = run.host(run.members[1])
    before = host.connector
    assert confirm(run, host, TRIAL).succeeded
    assert hosts.given["confirm"]["trial"] == "/run/session-cluster/firewall"
    assert host.connector is not before


def test_change_is_confirmed_if_only_one_connection_fails(
    hosts: ScriptedHosts, run: LockedRun, connector: type[Connector]
) -> None:
    connector.refusals = 1
    assert confirm(run, run.host(run.members[1]), TRIAL).succeeded


def test_change_is_not_confirmed_if_two_connections_fail(
    hosts: ScriptedHosts, run: LockedRun, connector: type[Connector]
) -> None:
    connector.refusals = 2
    host = run.host(run.members[1])
    before = host.connector
    result = confirm(run, host, TRIAL)
    assert not result.succeeded and "confirm" not in hosts.given
    assert result.lines == [
        "Could not connect (timed out). The host reverts the change within 45 s."
    ]
    assert host.connector is before


def test_change_is_not_confirmed_if_another_check_fails(
    hosts: ScriptedHosts, run: LockedRun, connector: type[Connector]
) -> None:
    host = run.host(run.members[1])
    result = confirm(run, host, TRIAL, lambda: "The site does not answer.")
    assert result.lines[0].startswith("The site does not answer.") and "45 s" in result.lines[0]
    assert "confirm" not in hosts.given


def test_reconnect_keeps_the_previous_connection_for_running_tasks(
    run: LockedRun, connector: type[Connector]
) -> None:
    host = run.host(run.members[1])
    before = host.connector
    assert reconnect(host) is None
    assert any(before in kept for kept in host.connector_data.values() if isinstance(kept, list))
