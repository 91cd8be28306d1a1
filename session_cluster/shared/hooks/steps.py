"""Runs the operator's hooks, before_roll and after_deploy, on the control machine.

Both hooks are settings that hold a shell command. before_roll runs before any app server is
restarted. after_deploy runs at the end of a kit command, such as `deploy`, if the kit command
changed something or failed.
"""

import os
from textwrap import shorten
from typing import Literal

from pyinfra import host, logger
from pyinfra.api import FunctionCommand, Host
from pyinfra.api.output import format_text
from pyinfra.api.state import State, StateStage

from roles.engine.member import Member
from roles.engine.steps.changes import Commands, lost_lock_message, step
from roles.engine.steps.run import Outcome
from session_cluster.shared.hooks.command import run_command
from session_cluster.shared.run.run import Run

# The names of the settings that hold a hook's shell command.
Hook = Literal["before_roll", "after_deploy"]
HookOutcome = Literal["pending", "succeeded", "failed"]
# The prefix of the environment variables that the kit passes to a hook.
PREFIX = "SESSION_CLUSTER_"
# The maximum length of a hook's command when it is quoted in a message.
SHOWN_LENGTH = 120


def command_of(run: Run, hook: Hook) -> str:
    """Return a hook's command; "" if there is none."""
    command: str = getattr(run.settings, hook)
    return command.strip()


def describe_hook(run: Run, hook: Hook) -> str:
    """Return the name of a hook and its command, in one line."""
    return f"{hook} ({shorten(command_of(run, hook), SHOWN_LENGTH, placeholder=' …')})"


def hook_environment(run: Run, outcome: HookOutcome, reason: str = "") -> dict[str, str]:
    """Return this process's environment, plus variables that describe the running kit command.

    The added variables contain no secrets, but the hook inherits any secrets in this process's
    environment.
    """
    about = {
        "WORK": run.command.work,
        "APP": run.settings.app_name,
        "RELEASE": run.decision.release,
        "PROFILE": run.decision.profile,
        "HOSTS": " ".join(member.name for member in run.cluster.members),
        "OUTCOME": outcome,
        "REASON": reason,
    }
    return {**os.environ, **{f"{PREFIX}{name}": value for name, value in about.items()}}


def run_hook(run: Run, hook: Hook, outcome: HookOutcome, reason: str = "") -> str | None:
    """Run a hook; return an error message with the last output lines, or None on success."""
    timeout = run.settings.hook_timeout
    logger.info(f"    Runs on this machine: {describe_hook(run, hook)}")
    end = run_command(hook, command_of(run, hook), hook_environment(run, outcome, reason), timeout)
    if end.exit_code == 0:
        return None
    how = f"ended with exit code {end.exit_code}"
    if end.exit_code is None:
        how = f"did not end within {timeout} s (hook_timeout) and was stopped"
    last = f" Last lines: {' / '.join(end.lines)}." if end.lines else " It printed nothing."
    return f"{describe_hook(run, hook)} {how}.{last}"


def after_deploy(run: Run, ended: Outcome) -> None:
    """Run the after_deploy command; if it fails, print a warning.

    A failed hook doesn't change the kit's exit code, so that a CI pipeline doesn't revert a
    successful deploy.
    """
    failure = ended.failure
    if ended.is_interrupted or not ended.changed_or_failed or not command_of(run, "after_deploy"):
        return
    failed = run_hook(run, "after_deploy", "failed" if failure else "succeeded", failure or "")
    if failed:
        unchanged = f"This doesn't change the outcome and exit code of the {run.command.work}."
        logger.warning(format_text(f"    {failed} {unchanged}", "yellow"))


def _is_due(run: Run) -> bool:
    return bool(command_of(run, "before_roll")) and any(map(run.needs_update, run.cluster.app))


def announced_command(run: Run) -> list[str]:
    """Return the plan's line that announces before_roll, if that hook will run."""
    if not _is_due(run):
        return []
    return [f"Runs on this machine before the first restart: {describe_hook(run, 'before_roll')}."]


def _stop(state: State, host: Host, reason: str) -> bool:
    # The message names no host, because the hook ran on the control machine.
    logger.error(format_text(f"    {reason}", "red"))
    return False


@step("Run before_roll on this machine")
def run_command_before_roll(run: Run, member: Member) -> Commands:
    """Run the before_roll hook if app servers will restart; abort the rollout if the hook fails.

    The step calls the hook directly instead of yielding it, because pyinfra would count a yielded
    command as a change to the host.
    """
    executes = host.state.current_stage == StateStage.Execute
    # pyinfra calls this step for every host, and also during planning. The hook must run only once,
    # so it runs only for the first host, and only in the execution stage.
    if member != run.cluster.members[0] or not executes or not _is_due(run):
        return
    lost_on = run.lease.lost_on
    failed = lost_lock_message(lost_on) if lost_on else run_hook(run, "before_roll", "pending")
    if failed and not lost_on:
        failed += (
            f" The {run.command.work} stopped before any server was taken out of rotation. "
            "Fix the command and run it again, or skip it with --data before_roll=."
        )
    if failed:
        yield FunctionCommand(_stop, (failed,), {})
