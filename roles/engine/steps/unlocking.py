"""Frees the deploy lock by hand."""

from pyinfra.api.command import FunctionCommand
from pyinfra.api.host import Host
from pyinfra.api.operation import operation
from pyinfra.api.state import State

from roles.engine.paths import EnginePaths
from roles.engine.steps.changes import Commands
from roles.engine.steps.holding import audit_entry, lock_script
from roles.engine.steps.lock import FREED, LockAction, new_lock, read_lock


def _free(state: State, host: Host, paths: EnginePaths) -> bool:
    lock = new_lock("unlock")
    result = lock_script(host, paths, lock, LockAction.FREE, audit_entry(lock, "unlock"))
    for line in result.lines:
        held = read_lock(line.removeprefix(FREED))
        host.log(f"freed from {held.sentence()}" if held else line)
    return result.succeeded


@operation()
def free_lock(paths: EnginePaths) -> Commands:
    """Free a host's deploy lock; the run that held it changes nothing more."""
    yield FunctionCommand(_free, (paths,), {})


def apply(app_name: str) -> None:
    """Free the deploy lock of a host; every host calls this."""
    free_lock(name="Free the deploy lock, whoever holds it", paths=EnginePaths(app_name))
