"""Tells the JVMs which sessions in Redis they may end, if they can't read them.

The visitor of such a session then gets a new one, instead of an error on every page.
"""

from collections.abc import Sequence

from roles.agent.steps import allow_unreadable
from roles.agent.steps.allow_unreadable import Allowance
from roles.engine.agent import call_of
from roles.engine.errors import HostError
from roles.engine.member import Member
from roles.engine.steps.changes import required
from session_cluster.rollout.plan.model import Problem, Slot, problems_of
from session_cluster.shared.run.run import Run

SECONDS = 30


def let_unreadable_end(run: Run, faults: Sequence[str], older: Sequence[Slot]) -> list[Problem]:
    """Let sessions with these faults end, and those that the slots in `older` can't read.

    An older release may meet sessions of a newer one, while both serve or after a rollback.
    """

    def tell(server: Member) -> Problem | None:
        slot_ids = [slot.id for slot in older if slot.server == server.name]
        if not (faults or slot_ids):
            return None
        before = run.first_facts.get(server)
        revision = before.revision if before else None
        allowance = Allowance(revision or "none", " ".join(faults), " ".join(slot_ids))
        call = call_of(allow_unreadable.main, run.settings.paths.layout, allowance)
        try:
            required(run, server, *call, SECONDS)
        except HostError as error:
            return Problem(
                server.name, f"sessions: unreadable ones would get errors: {error.reason}"
            )
        return None

    return problems_of(tell, run.cluster.app)
