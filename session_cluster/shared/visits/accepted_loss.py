"""The IDs with which an operator accepts that a release ends sessions which the plan keeps.

`allow_session_loss` covers only the losses that a plan announces. A site may set it for good, and
must still learn of a release that logs everybody out. No ID depends on the new JAR, because a
pipeline builds another one for the run that has the ID.
"""

from collections.abc import Collection

from gevent.pool import Group

from roles.agent.queries import read_faults
from roles.agent.queries.read_faults import ReadFaults
from roles.engine.agent import call_of
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from session_cluster.shared.cluster.accepting import accepting_option, difference_id
from session_cluster.shared.run.run import Run

ASKING_SECONDS = 30


def _logout_id(run: Run) -> str:
    """Return the ID for a loss of unknown cause. It is valid until the site's revision changes."""
    running = sorted({facts.revision or "" for facts in run.first_facts.values()} - {""})
    return difference_id("lost sessions", run.command.work, run.decision.profile, *running)


def _advice(run: Run, sessions: str, ids: Collection[str]) -> str:
    option = accepting_option([*run.settings.accepted_differences, *ids])
    return f"If {sessions} may end, add `{option}`."


def is_logout_accepted(run: Run) -> bool:
    accepted = run.settings.accepted_differences
    return bool(accepted) and _logout_id(run) in accepted


def way_to_accept_logout(run: Run) -> str:
    return _advice(run, "these sessions", [_logout_id(run)])


def faults_so_far(run: Run) -> list[str]:
    """Return the changes of classes because of which new JVMs have failed to read sessions."""

    def ask(server: Member) -> None:
        call = call_of(read_faults.main, run.settings.paths.layout)
        reply = reply_in(ReadFaults, run.ask(server, *call, ASKING_SECONDS))
        run.record.read_faults.update(() if isinstance(reply, NoReply) else reply.faults)

    Group().map(ask, run.cluster.app)
    return sorted(run.record.read_faults)


def _ids_of(faults: Collection[str]) -> list[str]:
    return [difference_id("unreadable", fault) for fault in faults]


def is_loss_accepted(run: Run) -> bool:
    """Return whether the sessions in Redis that a new JVM fails on may end."""
    if not (faults := faults_so_far(run)):
        return is_logout_accepted(run)
    # A rollback needs no permission, because it ends a worse harm.
    return run.command.rolls_back or set(_ids_of(faults)) <= set(run.settings.accepted_differences)


def way_to_accept_loss(run: Run) -> str:
    if not (faults := faults_so_far(run)):
        return way_to_accept_logout(run)
    names = dict.fromkeys(fault.partition(":")[0] for fault in faults)
    return _advice(run, f"the sessions that fail with {' or '.join(names)}", _ids_of(faults))
