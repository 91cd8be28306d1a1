"""Maintenance mode: visitors get a maintenance page, and operators the site."""

import httpx
import pytest

from session_cluster.shared.visits.clients import trusting
from session_cluster.verify.target import Target
from tests.lab.rig import ROLLOUT, Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]

RETRY_AFTER = "60"


def test_visitors_get_maintenance_page_and_operators_the_site(cluster: Rig, target: Target) -> None:
    visitor, operator = target.visitor_addresses(target.cluster.lb[0])[:2]
    bypass = f'maintenance_bypass=["{operator}/32"]'
    outcome = cluster.deploy_well("maintenance=true", bypass)
    assert outcome.changed == {ROLLOUT: ["lb1"]}
    answers = {source: get_page(cluster, source) for source in (visitor, operator)}
    assert answers[operator].status_code == 200
    assert answers[visitor].status_code == 503
    assert answers[visitor].headers["Retry-After"] == RETRY_AFTER
    assert "The site is being worked on" in answers[visitor].text
    assert cluster.deploy_well("maintenance=true", bypass).changed == {}
    # It ends only after a successful deploy.
    failed = cluster.deploy("app_java_opts=-XX:NoSuchOption")
    assert failed.exit_code == 1
    assert get_page(cluster, visitor).status_code == 503
    cluster.deploy_well()
    assert get_page(cluster, visitor).status_code == 200


def test_visitors_cannot_access_actuator(cluster: Rig) -> None:
    with cluster.client() as client:
        assert client.get("/actuator/metrics").status_code == 404


def get_page(cluster: Rig, source: str) -> httpx.Response:
    transport = httpx.HTTPTransport(verify=trusting(None), local_address=source)
    with httpx.Client(base_url=cluster.url, transport=transport, timeout=10) as client:
        return client.get(cluster.page)
