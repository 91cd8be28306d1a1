"""Take and release the lock on all hosts at once, as pyinfra does."""

from collections.abc import Callable

import gevent
from pyinfra.api.command import FunctionCommand
from pyinfra.api.state import StateStage
from pyinfra.context import ctx_host, ctx_state

from roles.engine.errors import RefusedError
from roles.engine.steps import deploy_lock
from roles.engine.steps.lock import new_lock
from roles.engine.steps.run import LockedRun
from tests.unit.doubles.scripted_hosts import NAMES

# The result if no host refuses the run.
WELL = ["", "", "", ""]
# Another run's lock, and the start of the message that a run waits for a lock.
OTHER = new_lock("deploy of site 0123456789ab, clustered")
WAITS = "    Waiting for the deploy lock, held by "


def on_all_hosts(run: LockedRun, do: Callable[[LockedRun, str], str]) -> list[str]:
    """Call a function for all hosts at once; return its results in the order of NAMES."""

    def on(name: str) -> str:
        with ctx_host.use(run.inventory.get_host(name)):
            return do(run, name)

    with gevent.Timeout(20):
        return [job.get() for job in [gevent.spawn(on, name) for name in NAMES]]


def prepared(run: LockedRun) -> list[str]:
    """Prepare a run for its execution; return for each host why it refuses the run, or ""."""
    state = run.inventory.state
    state.current_stage = StateStage.Prepare
    with ctx_state.use(state):
        said = on_all_hosts(run, _prepare)
    state.current_stage = StateStage.Execute
    return said


def _prepare(run: LockedRun, name: str) -> str:
    try:
        run.lock.take(run.members[NAMES.index(name)])
    except RefusedError as error:
        return str(error)
    return ""


def taken(run: LockedRun) -> list[str]:
    """Take the lock on all hosts; return for each host why it refuses the run, or ""."""
    return on_all_hosts(run, take)


def take(run: LockedRun, name: str) -> str:
    """Take the lock on one host; return why it refuses the run, or ""."""
    for command in deploy_lock.take_lock._inner(run.lock, run.members[NAMES.index(name)]):
        assert isinstance(command, FunctionCommand)
        return str(command.args[0])
    return ""


def release(run: LockedRun) -> None:
    """Release the lock on all hosts."""
    with ctx_host.use(run.host(run.members[0])):
        list(deploy_lock.release_lock._inner(run.lock))


def wait_until(condition: Callable[[], object]) -> None:
    """Let other greenlets run until a condition holds."""
    with gevent.Timeout(20):
        while not condition():
            gevent.sleep(0.01)
