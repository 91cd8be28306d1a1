"""Runs the steps that change a host, but only while this process holds the host's deploy lock.

A change that could lock the operators out is made "on trial". The host reverts such a change unless
the kit confirms it over a new SSH connection.
"""

from collections.abc import Callable, Generator, Iterable, Mapping
from functools import wraps
from pathlib import PurePosixPath
from typing import Any, ParamSpec

from pyinfra import logger
from pyinfra.api import Host, State, operation
from pyinfra.api.command import FunctionCommand, PyinfraCommand, StringCommand

from roles.agent.limits import BUSY_TIMEOUT
from roles.engine.declared_script import Script
from roles.engine.errors import HostError
from roles.engine.member import Member
from roles.engine.pyinfra_internals import commands_of
from roles.engine.scripts import ScriptResult, run_script
from roles.engine.ssh.sudo import reconnect
from roles.engine.steps.lock import LOST
from roles.engine.steps.run import LockedRun

# Seconds until a host reverts an unconfirmed change. Within this time, `confirm` must open a new
# SSH connection. The first attempt can fail while the host is still applying the change. The value
# therefore allows for two attempts, plus a margin.
TRIAL_SECONDS = 45
# The timeout for a script that makes a change on trial. Before the change, the script may have to
# wait for three things:
# - a running step of this app (up to BUSY_TIMEOUT)
# - a running step of another app on the same host (up to BUSY_TIMEOUT)
# - the end of the other app's trial (up to TRIAL_SECONDS)
# The timeout adds another TRIAL_SECONDS, which leaves time for the change itself.
TRIAL_TIMEOUT = 2 * BUSY_TIMEOUT + 2 * TRIAL_SECONDS

Commands = Generator[PyinfraCommand, None, None]
P = ParamSpec("P")
BACKGROUND_SCRIPT = Script("roles/engine/scripts/background.sh", inputs="service text")
COMMAND_SCRIPT = Script("roles/engine/scripts/command.sh", inputs="command")
CONFIRM_SCRIPT = Script("roles/engine/scripts/confirm.sh", inputs="trial")


def step_variables(run: LockedRun) -> dict[str, str]:
    return {**run.paths.variables, "lock_id": run.lease.id, "busy_timeout": str(BUSY_TIMEOUT)}


def lost_lock_message(host: str) -> str:
    """Return the error message for a deploy lock that was lost on `host`."""
    return (
        f"The deploy lock on {host} was lost (no connection for too long, or `session-cluster "
        "unlock`): the run changes nothing more. Check `session-cluster status`, then run it again."
    )


def change(
    run: LockedRun,
    host: Host,
    script: Script,
    variables: Mapping[str, str],
    timeout: int | None = None,
) -> ScriptResult:
    """Run a script that changes a host; if the deploy lock is lost, the script changes nothing.

    `run.lease` is this process's record of the lock, and may be out of date. For example, someone
    may have just used the `unlock` command, or another deploy may have taken the lock while the
    control machine was suspended. The script therefore checks the lock again on the host.
    """
    if run.lease.lost_on is None:
        result = run_script(host, script, {**step_variables(run), **variables}, timeout)
        if not (result.succeeded or result.lines):
            return ScriptResult(False, [f"the script {script.name} has failed without a message"])
        if LOST not in result.lines:
            return result
        run.lease.lose(host.name)
    lines = [lost_lock_message(run.lease.lost_on or host.name)]
    if run.failure:
        lines.append(f"Before that: {run.failure.what} {run.failure.reason}")
    return ScriptResult(False, lines, refused=True)


def required(
    run: LockedRun,
    member: Member,
    script: Script,
    variables: Mapping[str, str],
    seconds: int = 3600,
) -> list[str]:
    """Run a script that changes a host, and return its output; raises HostError if it fails."""
    result = change(run, run.host(member), script, variables, BUSY_TIMEOUT + seconds)
    if not result.succeeded:
        raise HostError(member.name, f"{' / '.join(result.lines).rstrip('.')}.")
    return result.lines


def command(run: LockedRun, member: Member, text: str) -> None:
    """Run a short shell command that changes a host; raises HostError if it fails."""
    required(run, member, COMMAND_SCRIPT, {"command": text}, seconds=120)


def refuse(state: State, host: Host, reason: str) -> bool:
    """Log `reason` as an error and return False, so that pyinfra fails the host and stops."""
    host.log_styled(reason, fg="red", log_func=logger.error)
    return False


def show(host: Host, result: ScriptResult) -> bool:
    """Print a script's output, in red if it failed; return whether it succeeded."""
    if result.succeeded:
        for line in result.lines:
            host.log(line)
    else:
        host.log_styled("\n".join(result.lines), fg="red", log_func=logger.error)
    return result.succeeded


def run_step(
    state: State,
    host: Host,
    run: LockedRun,
    script: Script,
    variables: Mapping[str, str],
    timeout: int | None = None,
) -> bool:
    return show(host, change(run, host, script, variables, timeout))


def script_step(
    run: LockedRun, script: Script, variables: Mapping[str, str], timeout: int | None = None
) -> PyinfraCommand:
    return FunctionCommand(run_step, (run, script, variables, timeout), {})


def steps(
    run: LockedRun, commands: Iterable[str | PyinfraCommand], around: Callable[[str], str] = str
) -> Commands:
    """Convert the commands of a pyinfra operation to steps that check the deploy lock.

    A shell command runs inside a script that checks the lock first. Other pyinfra commands, such as
    uploads, can't run inside that script. Each of them is preceded by a step that only checks the
    lock.

    `around` can rewrite the text of each shell command.
    """
    for each in commands:
        text = each.get_raw_value() if isinstance(each, StringCommand) else each
        shell = around(text) if isinstance(text, str) else "true"
        yield script_step(run, COMMAND_SCRIPT, {"command": shell})
        if not isinstance(text, str):
            yield text


def step(name: str) -> Callable[[Callable[P, Commands]], Callable[P, None]]:
    """Return a decorator that turns a generator of commands into the pyinfra operation `name`."""

    def make(work: Callable[P, Commands]) -> Callable[P, None]:
        run_operation: Any = operation()(work)

        @wraps(work)
        def call(*arguments: P.args, **named: P.kwargs) -> None:
            run_operation(*arguments, **named, name=name)

        # Tests reach the undecorated function through `_inner`, as with pyinfra's own operations.
        call.__dict__["_inner"] = work
        return call

    return make


@operation()
def under_lock(
    run: LockedRun, is_due: Callable[[], bool], prepare: Any, **arguments: Any
) -> Commands:
    """Run the pyinfra operation `prepare` under the deploy lock, if `is_due` returns true.

    If `is_due` returns false, the operation doesn't query the host, which saves SSH round trips.
    pyinfra's `_if` argument would not save them, because pyinfra ignores `_if` while it plans.
    """
    if is_due():
        yield from steps(run, commands_of(prepare, **arguments))


def trial_folder(change_name: str) -> str:
    """Return the host's folder for the scripts that confirm or revert a change on trial."""
    return str(PurePosixPath("/run/session-cluster") / change_name)


def confirm(
    run: LockedRun, host: Host, trial: str, find_error: Callable[[], str | None] = lambda: None
) -> ScriptResult:
    """Tell the host to keep a change that is on trial, if the host passes two checks.

    A new SSH connection must succeed, and `find_error` must return None. If either check fails, the
    host reverts the change by itself.
    """
    error = (reconnect(host) and reconnect(host)) or find_error()
    if error:
        reverts = f"The host reverts the change within {TRIAL_SECONDS} s."
        return ScriptResult(False, [f"{error.rstrip('.')}. {reverts}"])
    return change(run, host, CONFIRM_SCRIPT, {"trial": trial})


def on_trial(
    state: State,
    host: Host,
    run: LockedRun,
    script: Script,
    variables: Mapping[str, str],
    find_error: Callable[[], str | None] = lambda: None,
) -> bool:
    """Run a script that makes a change on trial, and confirm the change if the host still works."""
    trial = trial_folder(script.name.replace("_", "-"))
    supplied = {**variables, "trial": trial, "trial_seconds": str(TRIAL_SECONDS)}
    tried = change(run, host, script, supplied, TRIAL_TIMEOUT)
    return show(host, confirm(run, host, trial, find_error) if tried.succeeded else tried)
