"""Takes an app server out of rotation for a patch, and puts it back; raises RefusedError."""

from dataclasses import replace

from gevent.pool import Group
from tenacity import Retrying, retry_if_result, stop_after_delay, wait_fixed

from roles.engine.member import Member
from roles.errors import RefusedError
from roles.lb import steps as lb
from roles.lb.balancing import Affinity, balancing_after
from roles.lb.steps import Rotation, maintenance_during
from roles.roll.plan import batch_and_kept
from roles.roll.side_by_side import next_port
from roles.roll.visits import Visits
from roles.run.run import Run


def _rotation(run: Run, member: Member, is_in: bool) -> Rotation:
    """Return the current rotation, with or without a server."""
    cluster, survey = run.cluster, run.readings.survey
    for each in cluster.lb:
        run.forget(each)
    sent_to = frozenset[str]().union(*(survey(each).sends_to for each in cluster.lb))
    servers = {each: survey(each) for each in cluster.app if is_in or each != member}
    affinity: Affinity = "cookie" if cluster.settings.sticky_by == "cookie" else "ip_hash"
    return Rotation(
        balancing_after(run.decision.profile, affinity),
        within={
            each.name
            for each, found in servers.items()
            if each == member or f"{each.url_address}:{found.port}" in sent_to
        },
        ports={each.name: port for each in cluster.app if (port := survey(each).port)},
        maintenance=maintenance_during(run),
        drains=not is_in,
        settled=True,
        lingering={
            each.name: found.old_port
            for each, found in servers.items()
            if found.old_port and found.old_profile
        },
        returned=any(found.old_is_newer for found in servers.values()),
    )


def _load(run: Run, rotation: Rotation) -> None:
    def load(member: Member) -> bool:
        host = run.host(member)
        return lb.load(host.state, host, run, member, rotation)

    if not all(Group().map(load, run.cluster.lb)):
        raise RefusedError("A load balancer could not change the rotation.")


def take_out(run: Run, member: Member) -> None:
    """Send no more requests to a server, and wait for its open ones."""
    settings, survey = run.cluster.settings, run.readings.survey(member)
    rotation = _rotation(run, member, is_in=False)
    if not rotation.within and settings.allow_downtime:
        return
    if len(rotation.within) < batch_and_kept(settings, len(run.cluster.app))[1]:
        raise RefusedError(
            f"Without {member.name}, too few servers are in rotation (rolling_keep)."
        )
    if survey.sessions == "sticky" and survey.answers and survey.port:
        # As for a previous release: only visitors with its cookie still get there.
        ports = {**rotation.ports, member.name: next_port(settings, survey)}
        lingering = {**rotation.lingering, member.name: survey.port}
        _load(run, replace(rotation, ports=ports, lingering=lingering))
        _wait_for_sessions(run, member)
    run.host(member).log("leaves the rotation")
    _load(run, rotation)


def _wait_for_sessions(run: Run, member: Member) -> None:
    seconds, host = run.cluster.settings.linger_seconds, run.host(member)

    def sessions() -> int | None:
        run.forget(member)
        return run.readings.survey(member).sessions_in_memory

    host.log(f"gets no new visitors, and waits up to {seconds} s for its sessions to end")
    left = Retrying(
        retry=retry_if_result(lambda count: count != 0),
        stop=stop_after_delay(seconds),
        wait=wait_fixed(5),
        retry_error_callback=lambda _: sessions(),
    )(sessions)
    host.log(f"sessions that end now: {'unknown' if left is None else left}")


def put_back(run: Run, member: Member) -> None:
    """Send requests to a server again, if a test visitor can use it."""
    visits = Visits(run, member, run.readings.survey(member).port)
    if gate := visits.failed_gate(keeps_in_redis=run.decision.profile == "clustered"):
        raise RefusedError(f"{member.name} stays out of rotation, because a check failed: {gate}.")
    _load(run, _rotation(run, member, is_in=True))
