"""Tracks which backends are restarting, so that nginx can hold (delay) their requests.

A backend restarts in two cases:

- A run (one execution of a kit command) restarts the backend. The run first writes its ID into the
  backend's `held_by` field.
- The backend is draining, and its drain time (the `linger` setting) has ended. The app server then
  restarts the backend with the active release.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import NamedTuple

from roles.agent.hold.backends import UpstreamEntry
from roles.agent.limits import STOP_SECONDS


class Hold(NamedTuple):
    """The state of a backend's restart.

    `has_stopped` is true once a probe has found the backend's port closed. `is_over` is true once
    the backend's requests need no longer wait.
    """

    since: int
    has_stopped: bool = False
    is_over: bool = False


class HoldContext(NamedTuple):
    """The current time, and the functions that check backends and runs.

    `is_alive` takes the ID of a run, and returns whether that run is still in progress.
    """

    now: int
    # Returns whether an address accepts connections.
    is_open: Callable[[str], bool]
    is_alive: Callable[[str], bool]


Holds = Mapping[UpstreamEntry, Hold]


def next_holds(
    backends: Iterable[UpstreamEntry], holds: Holds, moment: HoldContext, start_seconds: int
) -> Holds:
    """Return the updated holds. `start_seconds` is the timeout for the start of a JVM."""
    found = {}
    for each in backends:
        if each.held_by:
            found[each] = _for_run(each, holds.get(each), moment, start_seconds)
        # This is not an `elif`, because both cases can apply to one backend. A run that dies leaves
        # its ID in `held_by`, and the backend's drain time may end afterwards.
        if each.state == "draining" and 0 < each.until <= moment.now:
            plain = _without_held_by(each)
            found[plain] = _after_linger(each, holds.get(plain), moment, start_seconds)
    return found


def held(holds: Holds) -> set[UpstreamEntry]:
    lasting = {backend for backend, hold in holds.items() if not hold.is_over}
    return lasting | {backend for backend in holds if _without_held_by(backend) in lasting}


def _without_held_by(backend: UpstreamEntry) -> UpstreamEntry:
    return backend._replace(held_by="")


def _for_run(
    backend: UpstreamEntry, hold: Hold | None, moment: HoldContext, start_seconds: int
) -> Hold:
    if hold is None or moment.is_alive(backend.held_by):
        return Hold(moment.now)
    # The run has died. Keep holding requests for STOP_SECONDS, even if the port is open. Before
    # dying, the run may have started a new JVM that never passed the health checks. Visitors must
    # not reach that JVM, and the app server needs time to kill it.
    if moment.now < hold.since + STOP_SECONDS:
        return hold
    return _until_started(backend, hold, moment, start_seconds)


def _after_linger(
    backend: UpstreamEntry, hold: Hold | None, moment: HoldContext, start_seconds: int
) -> Hold:
    """Update the hold of a draining backend whose drain time has ended.

    If the backend is still running, its app server may now restart it. So wait up to STOP_SECONDS
    for the port to close, and then wait for the port to open again.
    """
    is_due = moment.now < backend.until + STOP_SECONDS
    if hold is None:
        return Hold(moment.now, is_over=not (is_due and moment.is_open(backend.address)))
    if is_due and not hold.is_over and not hold.has_stopped:
        return hold._replace(has_stopped=not moment.is_open(backend.address))
    return _until_started(backend, hold, moment, start_seconds)


def _until_started(
    backend: UpstreamEntry, hold: Hold, moment: HoldContext, start_seconds: int
) -> Hold:
    is_late = moment.now > hold.since + 2 * start_seconds
    return hold._replace(is_over=hold.is_over or is_late or moment.is_open(backend.address))
