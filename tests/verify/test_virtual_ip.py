"""One load balancer has the virtual address, and the site responds there."""

import httpx

from roles.engine.member import url_address
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.visits.clients import lb_client
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check
from tests.verify.smoke import SECONDS


def test_one_load_balancer_has_it(target: Target, cluster: Cluster, evidence: Evidence) -> None:
    address = cluster.settings.virtual_ip
    command = f"ip -o address show to {address}"
    holders = [lb.name for lb in cluster.lb if target.host(lb).run(command).stdout]
    check(
        " and ".join(lb.name for lb in cluster.lb),
        f"exactly one load balancer has the virtual address {address}",
        expected="one",
        found="one" if len(holders) == 1 else " and ".join(holders) or "none",
        command=f"{command}; journalctl -u keepalived",
    )
    evidence.saw(holders[0], f"has the virtual address {address}")


def test_the_site_answers_there(target: Target, cluster: Cluster, evidence: Evidence) -> None:
    settings, lb = cluster.settings, cluster.lb[0]
    address = url_address(settings.virtual_ip)
    certificate = target.visitors_certificate(lb)
    with lb_client(settings, address, None, SECONDS, certificate) as client:
        try:
            found = str(client.get("/").status_code)
        except httpx.HTTPError as error:
            found = str(error) or type(error).__name__
    check(
        settings.virtual_ip,
        "the site responds at the virtual address",
        expected="a response from the app",
        found="a response from the app" if found < "500" and found.isdecimal() else found,
        command=f"curl -ik {settings.scheme}://{address}:{settings.visitor_port}/",
    )
    evidence.saw(settings.virtual_ip, f"the site responds at the virtual address (status {found})")
