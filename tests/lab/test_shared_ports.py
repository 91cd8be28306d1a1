"""Two apps with different names share the ports of a load balancer, for HTTP and HTTPS."""

import json
from collections.abc import Iterator

import pytest

from tests.lab.removal import remove_app
from tests.lab.rig import Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]

FIRST, SECOND = ("studio.example", "second.example")
SECOND_APP = ("app_name=second", "app_port=9090", "session_namespace=second")


def with_names(*names: str) -> tuple[str, str]:
    """Return the settings for a site with these names and HTTPS."""
    return f"server_names={json.dumps(names)}", "tls=self_signed"


@pytest.fixture
def shared_cluster(cluster: Rig) -> Iterator[Rig]:
    yield cluster
    remove_app(cluster, "second")


def test_apps_on_shared_ports_respond_only_to_their_own_names(shared_cluster: Rig) -> None:
    first, second = with_names(FIRST), (*SECOND_APP, *with_names(SECOND))
    shared_cluster.deploy_well(*first)
    shared_cluster.deploy_well(*second)
    # Neither app answers for the other one's names, or for unknown names.
    for data in (first, second):
        evidence = shared_cluster.verify_well(*data, only="test_names or certificate").output
        assert "responds only to" in evidence
        assert shared_cluster.deploy_well(*data).changed == {}
    refused = shared_cluster.deploy(*SECOND_APP, *with_names(SECOND, FIRST))
    assert refused.exit_code == 1
    assert f"has the name {FIRST} at port 80, and server_names has it" in refused.output
    unnamed = shared_cluster.deploy()
    assert unnamed.exit_code == 1
    assert "so is http_port of second on this host" in unnamed.output
    assert "or set server_names for both apps" in unnamed.output


@pytest.mark.sweep
def test_app_without_names_keeps_deploying_after_one_with_names_has_joined(shared_cluster):
    second = (*SECOND_APP, *with_names(SECOND))
    shared_cluster.deploy_well(*second)
    assert shared_cluster.deploy_well().changed == {}
    shared_cluster.deploy_well("release_label=next")
    shared_cluster.deploy_well(script="rollback.py")
    assert shared_cluster.deploy_well(*second).changed == {}
    shared_cluster.serves()
