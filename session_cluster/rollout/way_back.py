"""Brings back the site that was set up by hand: after a failed adoption, or on request."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from gevent.pool import Group
from pyinfra import logger
from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State

from roles.app.revisions import ORIGINAL
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, step
from roles.engine.steps.run import PLAN
from roles.lb import steps as lb
from roles.lb.backends import Backend
from session_cluster.adoption.actions import act
from session_cluster.adoption.state import old_backends
from session_cluster.reports.record import record_of
from session_cluster.rollout.front import static_for
from session_cluster.rollout.observing import RESERVE_MB, proxied_app
from session_cluster.run.run import Run


def _route(run: Run, backends: Sequence[Backend]) -> None:
    """Try to load backends. If that fails, requests fail for a while instead of waiting."""
    app, static = proxied_app(run, is_final=False), static_for(run, ())
    routing = lb.Routing(run.cluster.lb, backends, app, static=static)
    Group().map(lambda member: lb.load(run, member, routing), run.cluster.lb if backends else ())


def bring_back(run: Run, hosts: Sequence[Member], crowded: Sequence[Member]) -> None:
    """Start the old apps, restore nginx's files and stop the slots; raises RefusedError.

    On `crowded` hosts, the slots stop first.
    """
    if crowded:
        _route(run, [replace(b, held_by=run.lease.id) for b in old_backends(run, "active")])
        act(run, "stop_slots", crowded)
    act(run, "start_old", hosts)
    if crowded:
        # This ends the hold.
        _route(run, old_backends(run, "active"))
    act(run, "restore_nginx", run.cluster.lb)
    act(run, "stop_slots", run.cluster.app)
    act(run, "end", hosts)


def _crowded(run: Run) -> list[Member]:
    def has_room(member: Member) -> bool:
        facts = run.facts(member)
        is_enough = facts.available_mb >= sum(facts.old_stopped.values()) + RESERVE_MB
        return not facts.old_stopped or (is_enough and run.settings.restarts != "in_place")

    return [member for member in run.cluster.app if not has_room(member)]


def _adopted_hosts(run: Run) -> list[Member]:
    return [member for member in run.members if run.facts(member).adoption]


def _sentences(run: Run) -> Iterator[str]:
    yield f"Brings back the old app and its nginx files, and stops {run.settings.app_name}."
    if crowded := _crowded(run):
        names = " and ".join(member.name for member in crowded)
        yield f"Requests wait for its start, because only one app can run on {names}."
    slots = (slot for member in run.cluster.app for slot in run.facts(member).slots)
    counts = [slot.sessions for slot in slots if slot.store == "sticky"]
    if any(count != 0 for count in counts):
        total = "all" if None in counts else sum(filter(None, counts))
        yield f"Sessions that end in the memory of {run.settings.app_name}: {total}."
    if run.settings.session_profile == "clustered":
        yield "Sessions in Redis stay valid if the old app uses the same Redis, and can read them."
    yield "The database stays as it is, with all migrations since the adoption."


def _go_back(state: State, host: Host, run: Run) -> bool:
    record_of(run).has_visitors = True
    try:
        bring_back(run, _adopted_hosts(run), _crowded(run))
    except RefusedError as error:
        return refuse(state, host, f"{error}. Fix that, and run the same command again.")
    return True


@step("Bring the old site back")
def go_back(run: Run, member: Member) -> Commands:
    if member == run.members[0]:
        yield FunctionCommand(_go_back, (run,), {})


def apply(run: Run, member: Member) -> None:
    """Plan the way back; raises RefusedError if there is none. Every host calls this."""
    if not _adopted_hosts(run) or not run.settings.adopt_nginx:
        raise RefusedError(
            f'release is "{ORIGINAL}", which is the site from before `init --adopt`, but the hosts '
            "have none that the kit has replaced, or adopt_nginx is no longer set."
        )
    go_back(run, member)
    for sentence in _sentences(run) if member == run.members[0] else ():
        logger.info(f"    {sentence}", extra={PLAN: True})
