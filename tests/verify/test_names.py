"""A site with configured names responds only to these."""

import httpx
import pytest

from roles.cluster import Cluster
from roles.engine.member import Member
from roles.lb.paths import nginx_default_file
from roles.network.site import PROXY_PROTOCOL
from roles.visits.clients import LoadBalancer, SiteTransport, trusting
from tests.verify.evidence import Evidence, check
from tests.verify.smoke import SECONDS
from verify.target import Target

MISDIRECTED = 421


def test_another_name_is_refused(
    target: Target, cluster: Cluster, lb: Member, evidence: Evidence
) -> None:
    settings, address = cluster.settings, target.visible_address(lb)
    if not target.host(lb).file(nginx_default_file(settings.http_port)).exists:
        pytest.skip("another site on this host responds to other names")
    preamble = PROXY_PROTOCOL if settings.proxy_protocol else b""
    endpoint = LoadBalancer(address.strip("[]"), settings.http_port, preamble)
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
