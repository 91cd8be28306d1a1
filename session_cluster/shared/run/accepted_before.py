"""Keeps accepted IDs on the app servers, so that a lasting harm is asked for only once.

A lasting harm is a state of the site, such as a folder that its servers don't share. A harm that
each run causes anew, such as a dropped schema, needs its ID in each run.
"""

from functools import cache

from gevent.pool import Group
from pyinfra import logger

from roles.agent.queries import read_accepted
from roles.agent.queries.read_accepted import AcceptedIds
from roles.agent.steps import record_accepted
from roles.engine.agent import call_of
from roles.engine.errors import HostError
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.engine.steps.changes import required
from session_cluster.shared.run.run import Run

SECONDS = 30


@cache
def accepted_before(run: Run) -> frozenset[str]:
    """Return the IDs that any app server has stored. This asks the hosts, so call it on demand."""

    def stored_on(server: Member) -> list[str]:
        call = call_of(read_accepted.main, run.settings.paths.layout)
        reply = reply_in(AcceptedIds, run.ask(server, *call, SECONDS))
        return [] if isinstance(reply, NoReply) else reply.ids.split()

    deployed = [server for server in run.cluster.app if run.facts(server).revision]
    return frozenset().union(*Group().map(stored_on, deployed))


def remember_accepted(run: Run) -> None:
    """Call this after a deploy has succeeded."""

    def store_on(server: Member) -> None:
        ids = AcceptedIds("\n".join(run.settings.accepted_differences))
        call = call_of(record_accepted.main, run.settings.paths.layout, ids)
        try:
            required(run, server, *call, SECONDS)
        except HostError as error:
            logger.warning(f"    A later run may ask for accept_differences again: {error}")

    if run.settings.accepted_differences:
        Group().map(store_on, run.cluster.app)
