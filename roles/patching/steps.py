"""`patch`: finds the updates of all hosts, and gives each host a turn."""

from datetime import UTC, datetime
from functools import cache, partial

from pyinfra import logger
from pyinfra.api.command import FunctionCommand
from pyinfra.api.host import Host
from pyinfra.api.operation import operation
from pyinfra.api.state import State
from pyinfra.context import host

from roles.engine.changes import Commands, refuse
from roles.engine.facts import facts_in, read_facts
from roles.engine.member import Member
from roles.engine.once import Once
from roles.errors import RefusedError
from roles.hosts.health import problems
from roles.hosts.steps import FETCH_TIMEOUT
from roles.patching.facts import Updates
from roles.patching.plan import patch_order, restart_error, sentences
from roles.patching.turn import Turn
from roles.roll.announcement import SESSIONS_LOST
from roles.run.run import Run


def find_updates(run: Run, member: Member) -> Updates:
    settings = run.cluster.settings
    variables = {
        "patch_updates": settings.patch_updates,
        "lock_timeout": str(settings.apt_lock_timeout),
        "roles": " ".join(run.cluster.roles(member)),
    }
    result = run.ask(member, "find_updates", variables, settings.apt_lock_timeout + FETCH_TIMEOUT)
    if not result.succeeded:
        raise RefusedError(
            f"{member.name}: can't find its updates ({' / '.join(result.lines)}). Check "
            "`apt-get update` there."
        )
    return read_facts(Updates, facts_in(result.lines))


def _plan(run: Run) -> dict[Member, Updates]:
    """Print the plan, and return the hosts with work in their order; raises RefusedError."""
    cluster = run.cluster
    # Refuses a site that isn't deployed with the configured profile.
    _ = run.decision.revision
    finding = {each: Once(partial(find_updates, run, each)) for each in run.members}
    updates = {each: job.get() for each, job in finding.items()}
    if found := problems(run, [each for each in run.members if not updates[each].unfinished]):
        raise RefusedError(f"The site must be healthy before a patch, but {'; '.join(found)}.")
    surveys = {each: run.readings.survey(each) for each in run.members}
    order, lines = patch_order(cluster, surveys, updates), list[str]()
    for each in order:
        for role in filter(updates[each].interrupts, cluster.roles(each)):
            if error := restart_error(cluster, surveys, each, role):
                raise RefusedError(error)
        lines += sentences(cluster, each, surveys[each], updates[each])
    for line in lines or ["All hosts are up to date."]:
        logger.info(f"    {line}", extra={SESSIONS_LOST: None})
    return {each: updates[each] for each in order}


@cache
def _plan_of(run: Run) -> Once[dict[Member, Updates]]:
    return Once(partial(_plan, run))


def _take_turn(state: State, host: Host, run: Run, member: Member) -> bool:
    plan = _plan_of(run).get()
    try:
        if closed := run.cluster.settings.window_error(datetime.now(UTC)):
            raise RefusedError(closed)
        # Decided now, because the audit log needs it even if this host stays down.
        _ = run.decision.revision
        Turn(run, member).patch(plan[member])
    except RefusedError as error:
        names = [each.name for each in plan]
        left = ", ".join(names[names.index(member.name) :])
        return refuse(state, host, f"{error} Left to patch: {left}. The same command continues.")
    return True


@operation()
def patch_host(run: Run, member: Member, due: Member) -> Commands:
    if member == due:
        yield FunctionCommand(_take_turn, (run, member), {})


def apply(run: Run, member: Member) -> None:
    """Patch the hosts one after the other; every host calls this."""
    for due in host.loop(list(_plan_of(run).get())):
        patch_host(name=f"Patch {due.name}", run=run, member=member, due=due)
