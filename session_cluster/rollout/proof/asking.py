"""Makes a load balancer send requests to its own nginx, all in one SSH round trip."""

import json
from collections.abc import Callable, Iterable, Sequence

from roles.agent.entrance.requests import ProbeRequest, ProbeTimeouts
from roles.agent.machine.network import ProbeResponse
from roles.agent.queries import ask_site as query
from roles.engine.agent import call_of
from roles.engine.errors import HostError
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.in_redis import forget
from session_cluster.shared.visits.sessions import session_cookie_names, session_keys

# Extra time for connecting to the host and starting the kit's Python code on it.
MARGIN_SECONDS = 30
# The type of `ask_site` with its first argument bound.
Ask = Callable[[Member, Sequence[ProbeRequest], ProbeTimeouts], dict[ProbeRequest, ProbeResponse]]


def ask_site(
    run: Run, lb: Member, requests: Sequence[ProbeRequest], patience: ProbeTimeouts
) -> dict[ProbeRequest, ProbeResponse]:
    """Make `lb` send the requests to its nginx, and return the responses by request.

    A request that wasn't sent is missing from the result. Any sessions that the requests have
    created in Redis are deleted. Raises HostError if the program that sends the requests fails.
    """
    found = ask_site_without_lock(run, lb, requests, patience)
    forget(run, _keys_in_redis(run, found.values()))
    return found


def ask_site_without_lock(
    run: Run, lb: Member, requests: Sequence[ProbeRequest], patience: ProbeTimeouts
) -> dict[ProbeRequest, ProbeResponse]:
    """Like `ask_site`, but leaves the sessions in Redis, because deleting them needs the lock."""
    if not requests:
        return {}
    call = call_of(query.main, query.Round(json.dumps(requests)), patience)
    reply = reply_in(query.Responses, run.ask(lb, *call, sum(patience) + MARGIN_SECONDS))
    if isinstance(reply, NoReply):
        raise HostError(lb.name, f"it could not request the site ({reply.reason})")
    return {requests[number]: response for number, response in reply.numbered}


def _keys_in_redis(run: Run, responses: Iterable[ProbeResponse]) -> set[str]:
    """Return the Redis keys of any sessions that the test requests have created.

    The kit's Java library inside the app normally prevents such sessions from being saved. They do
    reach Redis if the app lacks the current library, or doesn't use Tomcat.
    """
    names = session_cookie_names(run.settings) | run.reported_cookie_names()
    keys = set[str]()
    for cookie in (cookie for each in responses for cookie in each.cookies):
        name, _, value = cookie.partition("=")
        if name in names:
            keys.update(session_keys(run.settings, {name: value}))
    return keys
