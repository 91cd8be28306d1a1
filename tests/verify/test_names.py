"""A site with server_names rejects requests for other host names."""

import httpx
import pytest

from roles.agent.machine.network import PROXY_PROTOCOL
from roles.engine.member import Member
from roles.lb.paths import nginx_default_file
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.visits.clients import LoadBalancerBackend, SiteTransport, trusting
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check
from tests.verify.smoke import SECONDS

MISDIRECTED = 421


def test_another_name_is_refused(
    target: Target, cluster: Cluster, lb: Member, evidence: Evidence
) -> None:
    settings, address = cluster.settings, target.visible_address(lb)
    if not target.host(lb).file(nginx_default_file(settings.http_port)).exists:
        pytest.skip("another site on this host responds to other names")
    preamble = PROXY_PROTOCOL if settings.proxy_protocol else b""
    endpoint = LoadBalancerBackend(address.strip("[]"), settings.http_port, preamble)
    with httpx.Client(transport=SiteTransport(endpoint, trusting(None)), timeout=SECONDS) as client:
        status = client.get("http://another.invalid/").status_code
    check(
        lb.name,
        "requests for other host names are rejected",
        expected=f"status {MISDIRECTED}",
        found=f"status {status}",
        command=f"curl -i -H 'Host: another.invalid' 'http://{address}:{settings.http_port}/'",
    )
    evidence.saw(lb.name, f"responds only to {', '.join(settings.server_names)}")
