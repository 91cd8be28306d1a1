"""Builds the rows that the `status` command prints, from the facts of all hosts."""

from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field, replace
from datetime import UTC, datetime

from roles.agent.limits import LATEST_RESTART
from roles.agent.slots.facts import SlotFacts
from roles.app.revisions import ORIGINAL
from roles.engine.errors import RefusedError, UnreachableError
from roles.engine.member import Member
from roles.lb.backends import ADOPTED
from roles.lb.facts import FoundServer
from roles.profile import Profile
from roles.redis.tls_plan import found_redis_certificate, redis_certificate_warnings
from session_cluster.commands.status.certificates import (
    certificate_warnings,
    served_or_installed_certificate,
)
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts, role_health

Found = Mapping[str, HostFacts | RefusedError]
RESTART_FAILED = "its restart at the end of linger was unsafe or has failed: run `drain`"
RESTART_MISSED = "a run or an outage has prevented its restart at the end of linger: run `drain`"


@dataclass(frozen=True, kw_only=True)
class SlotRow:
    """The status of a slot, which is one of an app server's two JVM instances (blue or green).

    `sessions_lost` is the number of sessions (or "unknown") that were lost when the kit's
    supervisor service on the host restarted or stopped the slot.

    `is_shared` is true while in-memory sessions are moving from the old JVM to the new JVM. Both
    slots then count the same sessions.
    """

    name: str
    state: str
    release: str | None
    profile: Profile | None
    port: int | None
    sessions: int | None = None
    sessions_lost: str | None = None
    is_shared: bool = False


def _slot_row(slot: SlotFacts) -> SlotRow:
    state = "candidate" if slot.candidate else slot.state
    release = slot.candidate or slot.release or None
    profile, port = slot.profile or None, slot.port or None
    return SlotRow(
        name=slot.name,
        state=state,
        release=release,
        profile=profile,
        port=port,
        sessions=slot.sessions,
        sessions_lost=slot.lost,
        is_shared=slot.is_shared,
    )


@dataclass(frozen=True)
class StatusRow:
    """The status of a host in one role. A field is None if it does not apply or is unknown.

    `kit_version` is the version of the kit that last changed the host. If the previous release is
    still serving its visitors, `previous_sessions` is the number of its sessions. `previous_until`
    is the time at which that release stops, or else `previous_stays` says why no time is known.
    """

    host: str
    role: str
    _: KW_ONLY
    release: str | None = None
    installed: Sequence[str] = ()
    profile: str | None = None
    health: str = ""
    in_rotation: bool | None = None
    sessions: int | None = None
    # Configuration drift, plus certificate expiry warnings and problems with the virtual IP.
    drift: Sequence[str] | None = None
    certificate_days: int | None = None
    has_virtual_ip: bool | None = None
    kit_version: str | None = None
    previous_until: str | None = None
    previous_stays: str | None = None
    previous_sessions: int | None = None
    slots: Sequence[SlotRow] = ()
    # True if the machine that runs `status` can't connect to the site's port on the host.
    is_blocked: bool = False
    # "ok", "warning" or "critical", for monitoring (states.py). `problems` lists the reasons.
    state: str = "ok"
    problems: Sequence[str] = ()
    # The command that helps with the problems, if there is one.
    remedy: str | None = None
    # Maps each installed release to the app version in its JAR, if the JAR declares a version.
    versions: Mapping[str, str] = field(default_factory=dict)
    # When and by whom a deploy or rollback brought an app server to `release`.
    deployed_at: str | None = None
    deployed_by: str | None = None


def status_rows(cluster: Cluster, found: Found) -> list[StatusRow]:
    """Return a row for each role of each host, in the order lb, app, redis.

    `found` maps each host's name to its facts, or to the error that prevented reading them.
    """
    all_facts = [found[lb.name] for lb in cluster.lb]
    lbs = [facts for facts in all_facts if isinstance(facts, HostFacts)]
    now, ip_drift = datetime.now(UTC), _virtual_ip_drift(cluster, found)

    def row_of(member: Member, role: str) -> StatusRow:
        facts = found[member.name]
        if not isinstance(facts, HostFacts):
            health = "unreachable" if isinstance(facts, UnreachableError) else "can't be read"
            return StatusRow(member.name, role, health=health)
        if role == "lb":
            row = _lb_row(member, facts, cluster, ip_drift, now)
        elif role == "app":
            row = _app_row(member, facts, lbs)
        else:
            row = _redis_row(member, facts, now)
        drift = role_health(cluster, member, role, facts).drift
        return replace(row, drift=[*(row.drift or ()), *drift], kit_version=facts.kit_version)

    groups = {"lb": cluster.lb, "app": cluster.app, "redis": cluster.redis}
    return [row_of(member, role) for role, members in groups.items() for member in members]


def _virtual_ip_drift(cluster: Cluster, found: Found) -> str | None:
    """Return a warning if no load balancer, or more than one, has the virtual IP.

    A load balancer may be unreadable, or skipped through the setting `without`. That host could
    have the IP, so the IP is then not reported as missing.
    """
    address = cluster.settings.virtual_ip
    all_facts = {lb.name: found[lb.name] for lb in cluster.lb}
    read = {name: each for name, each in all_facts.items() if isinstance(each, HostFacts)}
    owners = [name for name, facts in read.items() if facts.has_address(address)]
    if len(owners) > 1:
        return f"{' and '.join(owners)} have {address} at once"
    if address and not owners and len(read) == len(cluster.every_lb):
        return f"no load balancer has {address}"
    return None


def _lb_row(
    member: Member, facts: HostFacts, cluster: Cluster, ip_drift: str | None, now: datetime
) -> StatusRow:
    virtual_ip = cluster.settings.virtual_ip
    health = "in maintenance" if facts.maintenance else "well"
    if facts.lb_installed is not None and not facts.site_enabled:
        health = "does not serve the site"
    if not facts.nginx_active:
        health = "nginx does not run"
    certificate = served_or_installed_certificate(facts)
    return StatusRow(
        member.name,
        "lb",
        profile=facts.balancing,
        health=health,
        drift=[*certificate_warnings(facts, cluster.settings.tls, now), *filter(None, [ip_drift])],
        certificate_days=certificate.days_left(now) if certificate else None,
        has_virtual_ip=facts.has_address(virtual_ip) if virtual_ip else None,
    )


def _end_of_linger(facts: HostFacts) -> tuple[str | None, str | None]:
    """Return when the previous release stops, or else why it stays. Both are None if it is gone."""
    slot = facts.slot("draining")
    has_visitors = not (slot.is_shared or slot.is_bypassed)
    if not (slot.until and has_visitors) or slot.revision == facts.slot("active").revision:
        return None, None
    if slot.reason_to_keep_release:
        return None, slot.reason_to_keep_release
    if slot.is_suspended or (facts.host_time() <= slot.until + LATEST_RESTART and not slot.is_past):
        return datetime.fromtimestamp(slot.until, UTC).isoformat(), None
    return None, RESTART_FAILED if slot.is_past else RESTART_MISSED


def _app_row(member: Member, facts: HostFacts, lbs: Sequence[HostFacts]) -> StatusRow:
    health = "ready" if facts.ready else "not ready"
    if facts.answered and not facts.ready:
        health = f"not ready ({facts.answered})"
    if not facts.active:
        health = "does not run"
    upstream_entry = FoundServer(f"{member.url_address}:{facts.port}", down=False)
    is_in_rotation = all(upstream_entry in lb.upstream for lb in lbs if lb.upstream)
    draining = facts.slot("draining")
    until, reason_to_stay = _end_of_linger(facts)
    return StatusRow(
        member.name,
        "app",
        release=facts.release,
        installed=facts.installed,
        profile=facts.profile or None,
        health=health,
        in_rotation=is_in_rotation if lbs and facts.release else None,
        sessions=None if facts.profile.in_redis else facts.sessions_in_memory,
        previous_until=until,
        previous_stays=reason_to_stay,
        previous_sessions=draining.sessions,
        versions=facts.versions,
        slots=[
            *map(_slot_row, facts.slots),
            *(
                SlotRow(
                    name=ADOPTED,
                    state="draining",
                    release=ORIGINAL,
                    profile=Profile.STICKY,
                    port=port,
                )
                for port in facts.old_draining
            ),
        ],
    )


def _redis_health(facts: HostFacts) -> str:
    found = facts.redis_replication
    if not facts.redis_answers:
        return "does not answer"
    if facts.sentinel_primary is None or found is None:
        return "answers"
    if found.is_primary:
        return "leads"
    return (
        f"follows {found.primary_address}"
        if found.link_is_up
        else f"does not hear {found.primary_address}"
    )


def _redis_row(member: Member, facts: HostFacts, now: datetime) -> StatusRow:
    certificate = found_redis_certificate(facts.redis_tls)
    return StatusRow(
        member.name,
        "redis",
        health=_redis_health(facts),
        sessions=facts.sessions_in_redis,
        drift=redis_certificate_warnings(facts.redis_tls, now),
        certificate_days=certificate.days_left(now) if certificate else None,
    )
