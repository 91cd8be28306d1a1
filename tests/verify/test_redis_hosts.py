"""With several Redis hosts, Sentinel knows the primary and can promote a replica."""

import shlex

from roles.engine.member import Member
from roles.redis.access import tls_options
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.paths import Paths
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check


def _query(target: Target, member: Member, port: int, *arguments: str) -> tuple[str, str]:
    """Return the response of Redis or Sentinel, and the command for an operator with sudo."""
    options = (*tls_options(target.cluster.redis_group), "-p", str(port))
    call = f'REDISCLI_AUTH="$(cat {Paths.redis_admin_password_file})" {Paths.redis_cli} '
    call += shlex.join((*options, *arguments))
    answer = str(target.host(member).run(call).stdout).replace("\r", "").strip()
    return answer, f"sudo sh -c {shlex.quote(call)}"


def _fields(answer: str) -> dict[str, str]:
    return dict(line.split(":", 1) for line in answer.splitlines() if ":" in line)


def test_sentinel_knows_enough_others_to_change_who_leads(
    target: Target, cluster: Cluster, redis: Member, evidence: Evidence
) -> None:
    port = cluster.settings.sentinel_port
    answer, command = _query(target, redis, port, "sentinel", "ckquorum", Paths.redis_group)
    check(
        redis.name,
        f"Sentinel can promote a replica (needs {cluster.redis_group.majority} Sentinels)",
        expected="OK",
        found=answer.split()[0] if answer.startswith("OK ") else answer or "no response",
        command=command,
    )
    evidence.saw(redis.name, f"Sentinel: {answer}")


def test_redis_leads_or_follows_who_does(
    target: Target, cluster: Cluster, redis: Member, evidence: Evidence
) -> None:
    reported, _ = _query(
        target,
        redis,
        cluster.settings.sentinel_port,
        *("sentinel", "get-master-addr-by-name", Paths.redis_group),
    )
    primary = reported.partition("\n")[0]
    answer, command = _query(target, redis, cluster.settings.redis_app_port, "info", "replication")
    fields = _fields(answer)
    replica = f"replica of {fields.get('master_host')}, link {fields.get('master_link_status')}"
    found = "primary" if fields.get("role") == "master" else replica
    expected = "primary" if primary == redis.address else f"replica of {primary}, link up"
    check(
        redis.name,
        "Redis has the role that Sentinel reports",
        expected=expected,
        found=found,
        command=command,
    )
    evidence.saw(redis.name, f"{found}; connected replicas: {fields.get('connected_slaves')}")
