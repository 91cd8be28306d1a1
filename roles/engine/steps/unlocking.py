"""Implements `session-cluster unlock`, which releases the deploy lock no matter who holds it."""

from pyinfra.api import FunctionCommand, Host, State

from roles.engine.paths import EnginePaths
from roles.engine.steps.changes import Commands, step
from roles.engine.steps.held_locks import audit_entry, lock_script
from roles.engine.steps.lock import FREED, LockAction, new_lock, read_lock


def _free(state: State, host: Host, paths: EnginePaths) -> bool:
    lock = new_lock("unlock")
    result = lock_script(host, paths, lock, LockAction.FREE, audit_entry(lock, "unlock"))
    for line in result.lines:
        held = read_lock(line.removeprefix(FREED))
        host.log(f"released the lock held by {held.sentence()}" if held else line)
    return result.succeeded


@step("Free the deploy lock, whoever holds it")
def apply(app_name: str) -> Commands:
    """Free a host's deploy lock. The previous holder can then no longer change the host."""
    yield FunctionCommand(_free, (EnginePaths(app_name),), {})
