"""Implements `rollback` to the original, hand-made site that the kit has taken over."""

from collections.abc import Iterator

from pyinfra import logger
from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State

from roles.app.revisions import ORIGINAL
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, step
from roles.engine.steps.run import PLAN
from session_cluster.features.adoption.actions import revised_files
from session_cluster.features.adoption.switch import restore_old_site
from session_cluster.rollout.observing import RESERVE_MB
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.comparison.guards import destruction_error
from session_cluster.shared.run.run import Run


def _hosts_without_room(run: Run) -> list[Member]:
    def has_room(facts: HostFacts) -> bool:
        is_enough = facts.available_mb >= sum(facts.old_stopped.values()) + RESERVE_MB
        return not facts.old_stopped or (is_enough and run.settings.restarts != "in_place")

    return [member for member in run.cluster.app if not has_room(run.facts(member))]


def _adopted_hosts(run: Run) -> list[Member]:
    return [member for member in run.cluster.members if run.facts(member).adoption]


def _in_memory(run: Run) -> list[int | None]:
    """Return the session count of each slot (JVM) with in-memory sessions; None if unknown."""
    slots = (slot for member in run.cluster.app for slot in run.facts(member).slots)
    return [slot.sessions for slot in slots if slot.profile.saves_sessions]


def _sentences(run: Run) -> Iterator[str]:
    settings = run.settings
    yield f"Brings back the old app and its nginx files, and stops {settings.app_name}."
    if crowded := _hosts_without_room(run):
        names = " and ".join(member.name for member in crowded)
        yield f"Requests wait for the old app to start, because only one app can run on {names}."
    counts = _in_memory(run)
    if any(count != 0 for count in counts):
        total = "all" if None in counts else sum(filter(None, counts))
        yield f"Sessions that end in the memory of {settings.app_name}: {total}."
    if settings.session_profile.in_redis:
        yield "Sessions in Redis stay valid if the old app uses the same Redis, and can read them."
    yield "The database stays as it is, with all migrations since the adoption."


def _go_back(state: State, host: Host, run: Run) -> bool:
    hosts, crowded = _adopted_hosts(run), _hosts_without_room(run)
    run.record.is_loss_planned = True
    try:
        restore_old_site(run, hosts, crowded)
    except RefusedError as error:
        return refuse(state, host, f"{error}. Fix that, and run the same command again.")
    return True


@step("Bring the old site back")
def go_back(run: Run, member: Member) -> Commands:
    if member != run.members[0]:
        return
    # Refuse the rollback if the site on the hosts was deployed from another inventory. `apply` has
    # already checked this during planning, but without holding the deploy lock. Someone may have
    # deployed since then.
    if destruction := destruction_error(run):
        yield FunctionCommand(refuse, (destruction,), {})
    else:
        yield FunctionCommand(_go_back, (run,), {})


def apply(run: Run, member: Member) -> None:
    """Plan the rollback to the old site; called once for each host.

    Raises RefusedError if no old site was kept, or if the site belongs to another inventory.
    """
    if not _adopted_hosts(run) or not run.settings.adopt_nginx:
        raise RefusedError(
            f'release is "{ORIGINAL}", which is the site from before `init --adopt`, but the hosts '
            "have none that the kit has replaced, or adopt_nginx is no longer set."
        )
    if destruction := destruction_error(run):
        raise RefusedError(destruction)
    go_back(run, member)
    if member == run.members[0]:
        revised = (
            f"On {lb.name}, {path} gets the app's old blocks; other sites stay as they are now."
            for lb in run.cluster.lb
            for path in revised_files(run, lb)
        )
        for sentence in (*_sentences(run), *revised):
            logger.info(f"    {sentence}", extra={PLAN: True})
