"""Each host is healthy, by the same definition as in the status and the metrics."""

from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import parse_facts
from session_cluster.shared.run.gathering import fact_variables
from session_cluster.verify.target import Target
from tests.verify.evidence import check


def test_host_is_healthy(target: Target, cluster: Cluster, member: Member) -> None:
    variables = target.paths.variables | fact_variables(cluster, member, checks_health=True)
    facts = parse_facts(target.ask(member, "facts", variables))
    check(
        member.name,
        "it is healthy",
        expected=[],
        found=[each.sentence for each in facts.symptoms]
        if facts.memory_mb
        else ["it can't be read"],
        command=f"journalctl -u {target.paths.unit} -u nginx",
    )
