"""Actuator is not reachable for visitors."""

import pytest

from roles.engine.member import Member
from roles.lb.own_routes import visitors_path
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.visits.clients import AS_TEST, lb_client
from session_cluster.verify.target import Target
from tests.verify.deployed import Deployed
from tests.verify.evidence import Evidence, check
from tests.verify.smoke import SECONDS, curl_command


def test_visitors_do_not_reach_actuator(
    target: Target, cluster: Cluster, lb: Member, deployed: Deployed, evidence: Evidence
) -> None:
    actuator = cluster.settings.actuator
    if actuator.has_own_port:
        pytest.skip("load balancers send no requests to Actuator's own port")
    base = deployed.reported.actuator or actuator.base
    # Tomcat ignores the part after the semicolon, which could bypass a rule in nginx.
    paths, own = [base, f"{base};/health"], cluster.settings.own_site
    if own:
        # Check only paths proxied to the app. A single-page app's location may serve any path.
        paths = [public for path in paths if (public := visitors_path(own, path))]
    else:
        # nginx resolves this path to /x/health, and Tomcat to Actuator's health endpoint.
        paths.append(f"{base};%2f..%2fx/health")
    if not paths:
        evidence.skip(lb.name, f"{base} was not requested: no location passes it on")
    address, certificate = target.visible_address(lb), target.certificate(lb)
    with lb_client(cluster.settings, address, None, SECONDS, certificate) as client:
        client.headers.update(AS_TEST)
        for path in paths:
            check(
                lb.name,
                f"Actuator is not reachable for visitors (GET {path})",
                expected="status 404",
                found=f"status {client.get(path).status_code}",
                command=curl_command(target, lb, path),
            )
    evidence.saw(lb.name, f"{base} is not reachable for visitors")
