"""Each host is healthy and has no configuration drift, by the rules of `status` and the metrics."""

import pytest

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import parse_facts, role_health
from session_cluster.shared.run.gathering import fact_variables
from session_cluster.verify.target import Target
from tests.verify.evidence import check
from tests.verify.expectations import NO_SERVICES


def test_host_is_healthy(target: Target, cluster: Cluster, member: Member) -> None:
    if not cluster.roles(member):
        pytest.skip(NO_SERVICES)
    variables = target.paths.variables | fact_variables(cluster, member, checks_health=True)
    facts = parse_facts(target.ask(member, "facts", variables))
    found = facts if facts.memory_mb else RefusedError("no facts")
    healths = [role_health(cluster, member, role, found) for role in cluster.roles(member)]
    check(
        member.name,
        "it is healthy, and as the last deploy has left it",
        expected=[],
        found=[problem for health in healths for problem in health.problems],
        command=f"journalctl -u {target.paths.unit} -u nginx",
    )
