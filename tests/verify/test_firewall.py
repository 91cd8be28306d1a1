"""Each host's firewall has the configured rules, also after a reboot."""

from concurrent.futures import Future
from dataclasses import replace

import pytest

from roles.engine.member import Member
from roles.profile import Profile
from session_cluster.features.firewall.files import (
    ENABLED_BY_MARKER,
    render_closings,
    render_rules,
)
from session_cluster.features.firewall.paths import FirewallPaths
from session_cluster.features.firewall.port_filter import private_ports
from session_cluster.features.firewall.services import services_of
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.verify.target import Target
from tests.verify.deployed import read_facts
from tests.verify.evidence import Evidence, check
from tests.verify.in_parallel import read_each

SHOW_RULES = "sudo nft list table inet session_cluster"


@pytest.fixture(scope="session")
def all_facts(target: Target, cluster: Cluster) -> dict[str, Future[HostFacts]]:
    return read_each(target, cluster.members, read_facts)


def test_firewall_lets_in_who_belongs_there_and_will_after_a_reboot(
    target: Target,
    cluster: Cluster,
    member: Member,
    all_facts: dict[str, Future[HostFacts]],
    evidence: Evidence,
) -> None:
    facts = all_facts[member.name].result()
    found = facts.firewall
    if found.files is None:
        _check_port_filter(cluster, member, facts, evidence)
    check(
        member.name,
        "its firewall is active, unchanged and enabled at boot",
        expected=True,
        found=found.is_loaded,
        command=f"systemctl status {FirewallPaths.firewall_unit}; {SHOW_RULES}",
    )
    closings = render_closings(cluster.settings.app_name, found.closed_ports)
    rules = [rule for rule in found.rules if rule not in closings]
    asks = bool(rules) and rules[0].startswith(ENABLED_BY_MARKER)
    second_port = cluster.settings.second_port
    uses_second_port = any(slot.port == second_port for slot in facts.slots)
    if uses_second_port and any(str(second_port) in rule for rule in rules):
        # A JVM from an earlier blue-green deploy needs its port even with restarts = "in_place".
        two_ports = cluster.settings.model_copy(update={"restarts": "auto"})
        cluster = replace(cluster, settings=two_ports)
    expected = render_rules(cluster.settings, services_of(cluster, member), found.ssh_ports, asks)
    # Neither a rollback to sticky nor the end of draining closes Redis's port.
    clustered = cluster.settings.model_copy(update={"session_profile": Profile.CLUSTERED})
    earlier = services_of(replace(cluster, settings=clustered), member)
    before_switch = render_rules(clustered, earlier, found.ssh_ports, asks)
    if rules == before_switch and rules != expected:
        expected = before_switch
        until = "until a deploy finds that no slot uses it"
        evidence.saw(member.name, f"Redis stays open to the app servers, {until}")
    check(
        member.name,
        "its firewall accepts only configured sources",
        expected=expected,
        found=rules,
        command=f"cat {target.paths.firewall_rules}",
    )
    if found.files is None:
        ports = ", ".join(map(str, sorted(found.closed_ports)))
        evidence.saw(member.name, f"it has no general firewall, and filters port {ports}")
    else:
        evidence.saw(
            member.name, f"its firewall is active, with {len(rules) - 1} rules for the app"
        )


def _check_port_filter(
    cluster: Cluster, member: Member, facts: HostFacts, evidence: Evidence
) -> None:
    """Check a host without a general firewall; skip the rest if the host has nothing to close."""
    has_none = "has no firewall from this kit"
    check(
        member.name,
        'it has a firewall (only firewall = "auto" may leave it out)',
        expected=True,
        found=cluster.settings.firewall == "auto" or has_none,
        command=SHOW_RULES,
    )
    closed = facts.firewall.closed_ports
    unfiltered = sorted(private_ports(cluster, member, facts) - closed)
    check(
        member.name,
        "only the site's hosts can reach the ports of the app and of Redis",
        expected=True,
        found=not unfiltered or f"port {', '.join(map(str, unfiltered))} is open: deploy again",
        command=SHOW_RULES,
    )
    if not closed:
        evidence.skip(member.name, f"{has_none}; the plan of a deploy shows the reason")
