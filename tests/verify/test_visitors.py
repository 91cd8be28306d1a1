"""Each host is healthy and has no configuration drift, by the rules of `status` and the metrics."""

from concurrent.futures import Future

import pytest

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts, parse_facts, role_health
from session_cluster.shared.run.gathering import FACTS_SCRIPT, fact_variables
from session_cluster.verify.target import Target
from tests.verify.evidence import check
from tests.verify.expectations import NO_SERVICES
from tests.verify.in_parallel import read_each


def _read_health(target: Target, member: Member) -> HostFacts:
    variables = target.paths.variables | fact_variables(target.cluster, member, checks_health=True)
    return parse_facts(target.ask(member, FACTS_SCRIPT, variables))


@pytest.fixture(scope="session")
def health_facts(target: Target, cluster: Cluster) -> dict[str, Future[HostFacts]]:
    return read_each(
        target, [each for each in cluster.members if cluster.roles(each)], _read_health
    )


def test_host_is_healthy(
    target: Target, cluster: Cluster, member: Member, health_facts: dict[str, Future[HostFacts]]
) -> None:
    if not cluster.roles(member):
        pytest.skip(NO_SERVICES)
    facts = health_facts[member.name].result()
    found = facts if facts.memory_mb else RefusedError("no facts")
    healths = [role_health(cluster, member, role, found) for role in cluster.roles(member)]
    check(
        member.name,
        "it is healthy, and as the last deploy has left it",
        expected=[],
        found=[problem for health in healths for problem in health.problems],
        command=f"journalctl -u {target.paths.unit} -u nginx",
    )
