"""Checks before an app is removed from hosts that have left the cluster."""

import pytest

from roles.engine.errors import RefusedError
from roles.engine.member import InventoryHost
from session_cluster.commands.retire.settings import build_retirement


def hosts(*groups: str, **data: object) -> list[InventoryHost]:
    return [InventoryHost("app2", groups, {"app_name": "site", **data})]


def test_host_outside_the_cluster_can_be_retired() -> None:
    assert build_retirement(hosts(app_port=9090, ssh_user="deploy")).app_name == "site"
    assert build_retirement(hosts("old")).app_name == "site"


@pytest.mark.parametrize("group", ["lb", "app", "redis"])
def test_host_of_the_cluster_cannot_be_retired(group: str) -> None:
    message = f"app2 is in this inventory's group {group}: `session-cluster retire` is for hosts"
    with pytest.raises(RefusedError, match=message):
        build_retirement([*hosts("old"), *hosts("old", group)])


@pytest.mark.parametrize(
    ("data", "message"),
    [
        ({"app_nam": "site"}, "app_nam is not a setting: did you mean app_name?"),
        ({"app_name": "Site"}, "app_name is 'Site': expected lower-case letters"),
        ({"app_name": "ssh"}, "app_name is 'ssh': expected a name that nothing else"),
        ({"_serial": True}, "_serial is not allowed"),
        ({"ssh_user": "site"}, "app_name is 'site', and so is ssh_user of app2"),
    ],
)
def test_retiring_with_invalid_settings_is_refused(data: dict[str, object], message: str) -> None:
    with pytest.raises(RefusedError) as refused:
        build_retirement(hosts(**data))
    assert str(refused.value).startswith(message)


def test_retiring_hosts_with_different_settings_is_refused() -> None:
    both = [*hosts(), InventoryHost("app3", (), {"app_name": "blog"})]
    with pytest.raises(RefusedError, match="app_name is 'site' on app2 and 'blog' on app3"):
        build_retirement(both)
