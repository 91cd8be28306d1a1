"""Orders the hosts for patching, and describes how each host's restarts affect visitors."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from textwrap import shorten

from roles.engine.member import Member
from roles.redis.primary import redis_version
from session_cluster.commands.patch.facts import Updates
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts

AllFacts = Mapping[Member, HostFacts]


def is_primary(facts: HostFacts) -> bool:
    return bool(facts.redis_replication and facts.redis_replication.is_primary)


def patch_order(
    cluster: Cluster, all_facts: AllFacts, updates: Mapping[Member, Updates]
) -> list[Member]:
    """Return the hosts that need patching, in order.

    A host whose last patch was interrupted comes first. Of the other hosts, the Redis primary comes
    last, and the load balancer that has the virtual IP comes just before the primary.
    """

    def sort_key(member: Member) -> tuple[bool, ...]:
        has_address = all_facts[member].has_address(cluster.settings.virtual_ip)
        last_patch_finished = not updates[member].unfinished
        return last_patch_finished, is_primary(all_facts[member]), has_address, member in cluster.lb

    due = (
        each for each in cluster.members if updates[each].is_due or all_facts[each].wants_archive
    )
    return sorted(due, key=sort_key)


def shares_address(cluster: Cluster) -> bool:
    return bool(cluster.settings.virtual_ip) and len(cluster.lb) > 1


def _outage(cluster: Cluster, facts: HostFacts, role: str, updates: Updates) -> str:
    """Return why the restart of a host's role takes a site down; "" if it doesn't."""
    if role == "app" and len(cluster.app) == 1:
        return "is the only app server and needs a restart, so the site would be down"
    if not updates.will_reboot:
        return ""
    if role == "lb" and not shares_address(cluster):
        return "needs a reboot, and no other load balancer can take over its visitors"
    if role == "redis" and not cluster.redis_group.replicates:
        return "is the only Redis host and needs a reboot, so requests with a session would fail"
    if others := sorted({each.app for each in facts.neighbours}):
        return f"needs a reboot, which would also stop {' and '.join(others)}"
    return ""


def restart_error(
    cluster: Cluster, all_facts: AllFacts, member: Member, role: str, updates: Updates
) -> str | None:
    """Return the reason why a host's service must not restart, or None if a restart is allowed."""
    outage = _outage(cluster, all_facts[member], role, updates)
    if outage and not cluster.settings.allow_downtime:
        return f"{member.name} {outage}: allow that with --data allow_downtime=true."
    lacks_nftables = any("nftables" not in all_facts[each].packages for each in cluster.lb)
    if role == "lb" and shares_address(cluster) and lacks_nftables:
        return "The load balancers need nftables to move the virtual address: deploy first."
    if role != "redis" or not cluster.redis_group.replicates:
        return None
    others = [redis_version(all_facts[each]) or () for each in cluster.redis if each != member]
    if len(others) < cluster.redis_group.majority:
        return f"Without {member.name}, Redis would reject writes: bring back the others first."
    current = all_facts[member]
    updated = replace(current, redis_version=updates.redis_version or current.redis_version)
    if is_primary(current) and min(others) > (redis_version(updated) or ()):
        return (
            f"{member.name} has an older Redis than all others, and could not follow them after a "
            "restart: replace it instead (docs/hosts.md)."
        )
    return None


def _visitor_impact(cluster: Cluster, facts: HostFacts, role: str) -> str | None:
    if role == "lb" and not shares_address(cluster):
        who = "the site is down" if len(cluster.lb) == 1 else "visitors who use it get errors"
        return f"{who} until nginx is back (no second load balancer shares a virtual_ip)"
    if role == "redis" and not cluster.redis_group.replicates:
        return "requests with a session fail until Redis is back; no session is lost"
    in_memory = [slot for slot in facts.slots if slot.profile.saves_sessions]
    if role == "app" and (in_memory or len(cluster.app) == 1):
        seconds = cluster.settings.readiness_timeout
        wait = f"its requests wait, and get 503 after {seconds} s (readiness_timeout)"
        lost = [
            slot.sessions if slot.unsaveable is None else max(slot.unsaveable, slot.with_tokens)
            for slot in in_memory
        ]
        is_unknown = None in lost or any(s.unchecked or s.needs_inspection for s in in_memory)
        count = "an unknown number" if is_unknown else sum(filter(None, lost))
        return f"{wait}; sessions that can't be saved: {count}"
    return None


def sentences(
    cluster: Cluster, member: Member, facts: HostFacts, updates: Updates
) -> Iterator[str]:
    roles = cluster.roles(member)
    restarts = [role for role in roles if updates.interrupts(role)]
    names = shorten(", ".join(updates.packages), 80, placeholder=" …")
    work = {
        "completes the last patch": updates.unfinished,
        f"updates {len(updates.packages)} of its packages ({names})": updates.packages,
        "completes an interrupted installation": updates.half_installed,
        "installs needrestart, to find services that need a restart": updates.lacks_needrestart,
        "reboots" if updates.will_reboot else f"restarts {' and '.join(restarts)}": restarts,
        "makes a new class archive": facts.wants_archive,
    }
    yield f"{member.name}: {'; '.join(text for text, is_due in work.items() if is_due)}."
    if not updates.is_due:
        return
    event = "reboots, often for a minute" if updates.will_reboot else "restarts"
    when = f"While {member.name} {event}" if restarts else f"If {member.name} needs a restart"
    for role in roles:
        if cost := _visitor_impact(cluster, facts, role):
            yield f"{when}, {cost}."
    if others := sorted({each.app for each in facts.neighbours}):
        yield f"{when}, visitors of {' and '.join(others)} may notice it."
