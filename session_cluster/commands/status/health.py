"""Checks that hosts are healthy before a disruptive command, and waits for them to recover."""

from collections.abc import Collection

from tenacity import Retrying, retry_if_result, stop_after_delay, wait_fixed

from roles.app.revisions import require_running_revision
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from session_cluster.shared.cluster.facts import role_health
from session_cluster.shared.run.run import Run


def peers(run: Run, member: Member) -> list[Member]:
    """Return the other hosts that share at least one role with `member`."""
    own = set(run.cluster.roles(member))
    return [each for each in run.members if each != member and own & {*run.cluster.roles(each)}]


def problems(run: Run, members: Collection[Member]) -> list[str]:
    """Return the hosts' problems, according to the most recently gathered facts."""
    found = {member: run.facts_or_error(member) for member in members}
    return [
        f"{member.name}: {problem}"
        for member in members
        for role in run.cluster.roles(member)
        if (problem := role_health(run.cluster, member, role, found[member]).main_problem)
    ]


def refuse_unhealthy(run: Run, members: Collection[Member]) -> None:
    """Raise RefusedError if one of `members` is unhealthy, or if restarting the app is unsafe.

    A restart is unsafe if the app's files have been edited, or come from an unfinished deploy.
    """
    require_running_revision(
        {each.name: run.facts(each) for each in run.cluster.app}, run.settings.session_profile
    )
    for server in run.cluster.app:
        facts = run.facts(server)
        if facts.moved or facts.fingerprint != facts.healthy:
            raise RefusedError(
                f"{server.name} has changed files, or those of an unfinished deploy, which a "
                "restart would use: deploy first."
            )
    if found := problems(run, members):
        raise RefusedError(
            f"The site must be healthy before a {run.command.work}, but {'; '.join(found)}."
        )


def lasting_problems(run: Run, members: Collection[Member]) -> list[str]:
    """Poll hosts until they are healthy; return the problems left after readiness_timeout."""

    def poll() -> list[str]:
        for member in members:
            run.forget(member)
        return problems(run, members)

    return Retrying(
        retry=retry_if_result(bool),
        stop=stop_after_delay(run.settings.readiness_timeout),
        wait=wait_fixed(2),
        retry_error_callback=lambda _: problems(run, members),
    )(poll)
