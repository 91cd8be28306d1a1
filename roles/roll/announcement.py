"""Prints the plan of a run before it begins: restarts, lost sessions and other effects."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction
from itertools import chain
from weakref import WeakSet

from pyinfra import logger

from roles.app.preflight import announced_doubts
from roles.app.settings import Profile
from roles.cluster import Cluster
from roles.engine.member import Member
from roles.errors import RefusedError
from roles.firewall.steps import announced_firewall
from roles.hooks.steps import announced_command
from roles.lb.balancing import dealt
from roles.redis.password_rotation import announced_renewal
from roles.redis.steps import announced_restart, announced_versions
from roles.roll.differences import show_differences
from roles.roll.losses import Found, losses, rolled_servers
from roles.roll.plan import RollPlan
from roles.roll.rehearsing import announced_rehearsal
from roles.roll.server_state import ServerState
from roles.roll.side_by_side import in_place_reason
from roles.run.run import Run, Work

# The attribute of the plan's log records with the number of lost sessions, "0" or the counts. The
# quiet output finds the plan by it, and repeats the number at the end.
SESSIONS_LOST = "sessions_lost"


def announced_left_behind(cluster: Cluster) -> list[str]:
    """Report the hosts that the run skips because of `without`, and the consequences."""
    servers, lbs = _left(cluster, cluster.every_app), _left(cluster, cluster.every_lb)
    redis = _left(cluster, cluster.every_redis) if cluster.replicates else []
    said = []
    if servers:
        said.append(
            f"Skips {_names(servers)}: no requests go there until a deploy without `without`. "
            f"App servers left: {len(cluster.app)} of {len(cluster.every_app)}."
        )
    if servers and cluster.settings.session_profile != "clustered":
        said.append(f"Sessions in the memory of {_names(servers)} are lost.")
    if lbs:
        said.append(
            f"Skips {_names(lbs)}: if nginx still runs there, it also sends requests to servers "
            "that are restarting. Keep visitors away from it (DNS, or the load balancer in front)."
        )
    if redis:
        spare = len(cluster.redis) - cluster.redis_majority
        more = f"{spare} more may fail" if spare else "if one more fails, Redis rejects writes"
        said.append(
            f"Skips {_names(redis)}. Redis hosts left: {len(cluster.redis)} of "
            f"{len(cluster.every_redis)}, required: {cluster.redis_majority}; {more}."
        )
    return said


def _left(cluster: Cluster, members: tuple[Member, ...]) -> list[str]:
    return [member.name for member in members if member.name in cluster.without]


def _names(servers: list[str]) -> str:
    return " and ".join(servers)


def announced_departures(run: Run) -> list[str]:
    """Report servers that are no longer in the inventory, and how to clean them up."""
    members = {server.url_address for server in run.cluster.every_app}
    known = dict.fromkeys(
        server.address for lb in run.cluster.lb for server in run.readings.survey(lb).upstream
    )
    removed = [address for address in known if address.rpartition(":")[0] not in members]
    if not removed:
        return []
    return [
        f"No longer in the inventory, and without requests from now on: {_names(removed)}. The app "
        "and its secrets stay there until you remove them: session-cluster retire -y HOST --data "
        f"app_name={run.cluster.settings.app_name}."
    ]


@dataclass(frozen=True)
class Asked:
    """The target state of a run."""

    work: Work
    profile: Profile
    release: str
    revision: str
    maintenance: bool = False


def sentences(plan: RollPlan, target: Asked, found: Found) -> list[str]:
    """Return the sentences of the plan on app servers and sessions."""
    rolled = rolled_servers(plan)
    said = [_what(rolled, plan, target)] if rolled else ["No app server is restarted."]
    said += _changes(rolled, target, found)
    lost = [loss.sentence for loss in losses(plan, target.profile, found)]
    return said + (lost or ["0 sessions lost."])


def _what(rolled: Sequence[ServerState], plan: RollPlan, target: Asked) -> str:
    names, how = ", ".join(plan.order), _how(plan)
    if target.work == "rotation":
        return f"Restarts {names} with a new Redis password, {how}."
    if target.work == "rollback":
        left = {server.revision for server in rolled if server.revision}
        return (
            f"Rolls {names} back from {' and '.join(sorted(left)) or 'nothing'} to "
            f"{target.revision} (release and settings), {how}."
        )
    if not (before := {server.release for server in rolled if server.release}):
        return f"Starts {names} with release {target.release}."
    if before == {target.release}:
        return f"Restarts {names} with new settings, {how} (release {target.release})."
    found = " and ".join(sorted(before))
    return f"Rolls {names} from {found} to {target.release}, {how}."


def _how(plan: RollPlan) -> str:
    if all(server.resumes for server in plan.servers if server.name in plan.order):
        return "at the same time, without a restart, because it still runs"
    if not plan.turns:
        return "at the same time, next to what runs there"
    most = max(map(len, plan.turns))
    return "one after the other" if most == 1 else f"in {len(plan.turns)} turns, {most} at once"


def _changes(rolled: Sequence[ServerState], target: Asked, found: Found) -> list[str]:
    changes = []
    profiles = {server.sessions for server in rolled if server.sessions} - {target.profile}
    if profiles:
        left = " and ".join(sorted(filter(None, profiles)))
        changes.append(f"The session profile changes from {left} to {target.profile}.")
    if target.maintenance != found.maintenance:
        moment = "starts before" if target.maintenance else "ends after"
        changes.append(f"Maintenance mode {moment} that.")
    return changes


def announced_reasons(run: Run) -> list[str]:
    """Report why running servers restart in place."""
    plan, settings = run.decision.roll_plan(), run.cluster.settings
    if settings.restarts == "in_place":
        return []
    surveys = {member.name: run.readings.survey(member) for member in run.cluster.app}
    reasons = {
        name: in_place_reason(settings, surveys[name])
        for name in chain.from_iterable(plan.turns)
        if surveys[name].answers
    }
    return [f"{name} restarts in place: {reason}." for name, reason in reasons.items() if reason]


def announced_ports(run: Run) -> list[str]:
    """Report the servers' new ports, which other firewalls and monitoring may need to know."""
    names: dict[int, list[str]] = {}
    for name, port in run.decision.roll_plan().beside.items():
        names.setdefault(port, []).append(name)
    return [f"New port of the app on {_names(found)}: {port}." for port, found in names.items()]


def announced_unused(run: Run) -> list[str]:
    """Report settings of restarts in place that have no effect now."""
    plan, settings = run.decision.roll_plan(), run.cluster.settings
    asked = {"rolling_batch": settings.rolling_batch, "rolling_keep": settings.rolling_keep}
    unused = [name for name, value in asked.items() if value != 1]
    if not plan.beside or plan.turns or not unused:
        return []
    return [f"Without effect, because no server leaves the rotation: {_names(unused)}."]


def _announced_lingering(run: Run) -> list[str]:
    """Report for how long visitors may continue in the previous release."""
    settings, plan = run.cluster.settings, run.decision.roll_plan()
    if not set(plan.beside).intersection(plan.lingering):
        return []
    most = settings.linger or settings.session_timeout
    return [f"Visitors with a session continue in the previous release, for {most} at most."]


def _shares(run: Run) -> Mapping[str, Fraction]:
    """Return the share of each server's visitors that the new balancing sends to another one."""
    names = {server.url_address: server.name for server in run.cluster.every_app}
    for lb in run.cluster.lb:
        survey = run.readings.survey(lb)
        before = [server.address.rpartition(":")[0] for server in survey.upstream]
        # Earlier kits gave no cookie with ip_hash.
        found = "cookie" if survey.gives_cookie else survey.balancing
        shares = dealt(found, run.decision.roll_plan().after, before, list(names))
        if shares:
            return {names.get(address, address): share for address, share in shares.items()}
    return {}


# Every host calls `announce`, but the plan is printed once.
_announced = WeakSet[Run]()


def announce(run: Run) -> None:
    """Print the plan once; raises RefusedError if the run would take the site down."""
    if run in _announced:
        return
    _announced.add(run)
    plan, settings = run.decision.roll_plan(), run.cluster.settings
    alone = plan.takes_the_site_down()
    if alone and not settings.allow_downtime:
        raise RefusedError(
            f"{alone} is the only available app server and needs a restart, so the site would be "
            "down. Start another one first, or allow it with --data allow_downtime=true."
        )
    if short := plan.falls_short():
        raise RefusedError(
            f"{short} needs a restart, which would leave fewer than {plan.keep} app servers "
            "available. Start another one first, or lower rolling_keep."
        )
    doubts = announced_doubts(run)
    show_differences(run)
    in_redis = [run.readings.survey(server).sessions_in_redis for server in run.cluster.redis]
    found = Found(
        {server.name: run.readings.survey(server).sessions_in_memory for server in run.cluster.app},
        max((count for count in in_redis if count is not None), default=None),
        _shares(run),
        any(run.readings.survey(lb).maintenance for lb in run.cluster.lb),
        {server.name: run.readings.survey(server).old_sessions for server in run.cluster.app},
    )
    target = Asked(
        run.work,
        run.decision.profile,
        run.decision.release,
        run.decision.revision,
        settings.maintenance,
    )
    lost = ", ".join(loss.count for loss in losses(plan, target.profile, found)) or "0"
    said = [
        *sentences(plan, target, found),
        *announced_rehearsal(run),
        *announced_reasons(run),
        *announced_ports(run),
        *announced_unused(run),
        *_announced_lingering(run),
        *doubts,
        *announced_restart(run),
        *announced_versions(run),
        *announced_renewal(run),
        *announced_departures(run),
        *announced_left_behind(run.cluster),
        *announced_firewall(run),
        *announced_command(run),
    ]
    for sentence in said:
        logger.info(f"    {sentence}", extra={SESSIONS_LOST: lost})
