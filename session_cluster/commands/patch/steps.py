"""`patch`: finds the package updates for all hosts, and patches one host at a time."""

from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import partial
from itertools import chain

from pyinfra import host, logger
from pyinfra.api import FunctionCommand, Host, State, operation

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, step
from roles.engine.steps.once import Once, once
from roles.engine.steps.run import PLAN
from roles.profile import Profile
from session_cluster.commands.patch.facts import Updates
from session_cluster.commands.patch.host_patch import HostPatch, find_updates
from session_cluster.commands.patch.plan import patch_order, restart_error, sentences
from session_cluster.commands.patch.skipped_updates import notes, obstacles, pending_work_errors
from session_cluster.commands.status.health import refuse_unhealthy
from session_cluster.rollout.goals import goal_of
from session_cluster.rollout.rollout import Rollout
from session_cluster.shared.run.run import Run


@dataclass(frozen=True)
class PatchJob:
    """The hosts to patch, in order, and each host's errors, which `check_result` reports."""

    due: dict[Member, Updates]
    failures: dict[Member, list[str]]


def _up_to_date(run: Run) -> str:
    return (
        "up to date with security fixes"
        if run.settings.patch_updates == "security"
        else "up to date"
    )


@once
def _plan(run: Run) -> PatchJob:
    """Find the hosts to patch, and print the plan; raises RefusedError."""
    cluster = run.cluster
    update_queries = {each: Once(partial(find_updates, run, each)) for each in run.members}
    updates = {each: job.get() for each, job in update_queries.items()}
    refuse_unhealthy(run, [each for each in run.members if not updates[each].unfinished])
    # Any update may turn out to need a restart of the app, so inspect every server that is due.
    run.inspect_sessions([each for each in cluster.app if updates[each].is_due], Profile.NONE)
    all_facts = {each: run.facts(each) for each in run.members}
    order, lines = patch_order(cluster, all_facts, updates), list[str]()
    for each in order:
        for role in filter(updates[each].interrupts, cluster.roles(each)):
            if error := restart_error(cluster, all_facts, each, role, updates[each]):
                raise RefusedError(error)
        if "app" in cluster.roles(each) and updates[each].interrupts("app"):
            rollout = Rollout(run, replace(goal_of(run), suspends=each.name))
            if rollout.plan.refusal:
                raise RefusedError(rollout.plan.refusal)
        lines += sentences(cluster, each, all_facts[each], updates[each])
    if cluster.without:
        lines.append(f"Not checked (without): {', '.join(sorted(cluster.without))}.")
    elif not order and all(each.is_up_to_date for each in updates.values()):
        lines.append(f"All hosts are {_up_to_date(run)}.")
    for each, found in updates.items():
        lines += notes(each.name, found)
    failures = {each: [*obstacles(each.name, found)] for each, found in updates.items()}
    lines += chain(*failures.values())
    if any(failures.values()) and not order:
        raise RefusedError("\n".join(lines))
    for line in lines:
        logger.info(f"    {line}", extra={PLAN: True})
    return PatchJob({each: updates[each] for each in order}, failures)


def _patch_member(state: State, host: Host, run: Run, job: PatchJob, member: Member) -> bool:
    try:
        if outside_window := run.settings.window_error(datetime.now(UTC)):
            raise RefusedError(outside_window)
        # Read the revision (the release plus its settings) now, so that the value is cached. The
        # audit log needs the revision at the end of the command, when this host may be unreachable
        # after a failed reboot.
        _ = run.decision.revision
        after = HostPatch(run, member, job.due[member]).patch()
    except RefusedError as error:
        names = [each.name for each in job.due]
        left = ", ".join(names[names.index(member.name) :])
        stop = f"{error} Left to patch: {left}. The same command continues."
        return refuse(state, host, "\n".join([*chain(*job.failures.values()), stop]))
    job.failures[member] = [
        *obstacles(member.name, after),
        *pending_work_errors(member.name, after),
    ]
    if after.is_up_to_date:
        host.log(f"is {_up_to_date(run)}")
    for line in notes(member.name, after):
        host.log(line.removeprefix(f"{member.name}: "))
    return True


@operation()
def patch_host(run: Run, job: PatchJob, member: Member, due: Member) -> Commands:
    if member == due:
        yield FunctionCommand(_patch_member, (run, job, member), {})


@step("Check that no update is missing")
def check_result(job: PatchJob, member: Member) -> Commands:
    if failures := job.failures[member]:
        yield FunctionCommand(refuse, ("\n".join(failures),), {})


def apply(run: Run, member: Member) -> None:
    """Patch the hosts one after the other; called once per host."""
    job = _plan(run)
    for due in host.loop(list(job.due)):
        patch_host(name=f"Patch {due.name}", run=run, job=job, member=member, due=due)
    check_result(job, member)
