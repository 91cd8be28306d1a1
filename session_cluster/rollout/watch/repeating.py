"""Sends the same GET to two releases, to find out whether only one of them fails it."""

import re
from collections.abc import Callable
from http import HTTPStatus
from typing import NamedTuple

import gevent

from roles.agent.machine.network import ProbeResponse

# The suspect must fail this often before the other release fails once. If both are equally flaky,
# that happens once in 2 ** FAILURES times.
FAILURES, MOST_ROUNDS = 10, 30
# A round waits no longer for the suspect, so that the time-outs of a hanging page overlap.
ROUND_SECONDS = 0.5
LOGIN = re.compile(r"log-?[io]n|sign[-_]?in|\b(oauth2?|auth|authorize|sso|saml2?)\b", re.IGNORECASE)
DELIBERATE = (HTTPStatus.GONE, HTTPStatus.TOO_MANY_REQUESTS)

Ask = Callable[[], ProbeResponse]


class Finding(NamedTuple):
    """What the requests have shown. Without either field, they have shown nothing."""

    # The suspect's response, if the other release serves the page.
    fault: ProbeResponse | None = None
    # Whether both releases fail the page alike.
    is_shared: bool = False


def is_error(response: ProbeResponse) -> bool:
    return not response.is_from_app


def is_error_or_refusal(response: ProbeResponse) -> bool:
    is_refusal = response.status >= HTTPStatus.BAD_REQUEST and response.status not in DELIBERATE
    return is_error(response) or is_refusal or bool(LOGIN.search(response.location))


def repeat(suspect: Ask, other: Ask, fails: Callable[[ProbeResponse], bool]) -> Finding:
    """Ask both releases in turn, so that an outage that begins or ends meanwhile hits both."""
    if not fails(first := suspect()):
        return Finding()
    failing: list[gevent.Greenlet[..., ProbeResponse]] = []
    for number in range(MOST_ROUNDS):
        if is_error_or_refusal(response := other()):
            # The request has no session and no query, so a working page may refuse it too.
            is_telling = is_error(response) or response.status == HTTPStatus.NOT_FOUND
            return Finding(is_shared=is_telling and number == 0 and response.status == first.status)
        failing.append(gevent.spawn(suspect))
        gevent.wait(failing[-1:], ROUND_SECONDS)
        failing = [each for each in failing if not each.ready() or fails(each.get())]
        if len(failing) == FAILURES:
            failing = [each for each in failing if fails(each.get())]
        if len(failing) == FAILURES:
            return Finding(first)
    return Finding()
