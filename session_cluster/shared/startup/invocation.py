"""Inspects pyinfra's command line, and refuses invalid or unsafe options."""

import shlex
import sys
from collections.abc import Iterator, Mapping, Sequence
from os.path import exists, isfile, relpath
from pathlib import Path
from typing import Any

import click

from roles.engine.command import Command
from roles.engine.errors import RefusedError
from roles.engine.inventory_file import find_inventory
from roles.engine.steps.failures import can_ask
from session_cluster.shared.catalog import command_of
from session_cluster.shared.cluster.validation import refuse_own_data

# The program name (argv[0]) with which the kit's commands `exec` and `logs` start pyinfra.
SHELL_PROGRAM = "session-cluster exec"
ASKING_FLAGS = ("same_sudo_password", "ssh_password_prompt")
REFUSED_FLAGS = {
    "serial": "it runs every step on one host before the next host begins",
    "no_wait": "it lets hosts run ahead of each other",
    "limit": "it leaves out hosts that the rollout must reach",
    "exclude": "it leaves out hosts that the rollout must reach",
    "fail_percent": "it lets a run continue without the hosts that failed",
}

UNCONFIRMED = (
    "Nothing was changed: the run needs a confirmation, but there is no terminal. Add -y, or --dry "
    "for a dry run."
)
# Error messages about options that would break a deploy, such as --serial. The options are checked
# at start-up, but a user's own pyinfra script may never call the kit. So the errors are saved until
# the script does call the kit. `refuse_unsafe_inclusion` then raises the first error.
_saved_deploy_errors: list[str] = []
_inventory = ["INVENTORY"]

# Flags that request pyinfra's own output.
DETAILS = (*("verbosity", "debug", "debug_all", "debug_facts", "debug_operations"), "json_output")


def _commands() -> list[Command | None]:
    """Return the kit's command for each operation (such as deploy.py) on the command line.

    The entry is None for an operation that isn't one of the kit's scripts.
    """
    parameters = click.get_current_context().params
    operations, folder = parameters["operations"], parameters["chdir"]
    # The arguments of `exec` are a shell command, even if they look like the names of scripts.
    if operations[0] == "exec":
        return [None]
    # pyinfra has already changed to the --chdir folder, but still accepts paths that begin with
    # that folder, as in `--chdir kit kit/deploy.py`. Remove the folder from such paths.
    paths = (each if exists(each) or not folder else relpath(each, folder) for each in operations)
    return list(map(command_of, paths))


def _kit_commands() -> list[Command]:
    return list(filter(None, _commands()))


def runs_kit_script() -> bool:
    """Return whether the command line names a script of the kit, and so needs valid settings."""
    return bool(_kit_commands())


def only_reads() -> bool:
    """Return whether every script on the command line is a read-only command of the kit."""
    return all(each and not each.changes_hosts for each in _commands())


def only_retires() -> bool:
    """Return whether the command line only runs `retire`, which cleans up removed hosts."""
    return all(each and each.hosts == "retired" for each in _commands())


def runs_shell_command() -> bool:
    return sys.argv[0] == SHELL_PROGRAM


def runs_own_code() -> bool:
    """Return whether the command line may name the operator's own deploy files or functions."""
    is_exec = click.get_current_context().params["operations"][0] == "exec"
    return None in _commands() and not is_exec


def opening_rollout() -> Command | None:
    """Return the command line's first script if it is the kit's deploy or rollback."""
    first = _commands()[0]
    return first if first and first.changes_revision else None


def deploys_a_jar() -> bool:
    return any(each.installs_jar for each in _kit_commands())


def needs_all_hosts() -> bool:
    return any(each.needs_all_hosts for each in _kit_commands())


def needs_ssh() -> bool:
    return any(each.needs_ssh for each in _kit_commands())


def limit() -> Sequence[str]:
    return tuple(click.get_current_context().params["limit"])


def _calls_deploy_site() -> bool:
    """Return whether the command line names a user's deploy file that calls `deploy_site()`.

    Searches the file's text, because the output format must be chosen before pyinfra runs the file.
    """
    operations = click.get_current_context().params["operations"]
    files = (Path(each) for each in operations if each.endswith(".py") and isfile(each))
    return runs_own_code() and any(b"deploy_site(" in file.read_bytes() for file in files)


def is_quiet() -> bool:
    """Return whether to hide pyinfra's output and print the kit's output instead.

    The kit's commands hide pyinfra's output unless a flag such as -v, --debug or --json is given.
    Read-only commands such as `status` hide it even with --json.
    """
    parameters = click.get_current_context().params
    requested = {name for name in DETAILS if parameters[name]}
    runs_kit = runs_kit_script() or _calls_deploy_site()
    return runs_kit and requested <= ({"json_output"} if only_reads() else set())


def kit_command() -> str:
    """Return the current command line without its options, which may contain secrets."""
    parameters = click.get_current_context().params
    inventory, files = parameters["inventory"], parameters["operations"]
    if runs_own_code():
        return shlex.join(["session-cluster", "pyinfra", inventory, *files])
    return shlex.join(["session-cluster", Path(files[0]).stem, inventory])


def typed_inventory() -> str:
    """Return the inventory's path, as it is on the command line."""
    return _inventory[0]


def command_for(script: str, *options: str) -> str:
    """Return the command line that runs `script` on the current inventory, for use in messages."""
    return shlex.join(["session-cluster", script, *_inventory, *options])


def must_ask() -> bool:
    """Return whether the run asks for confirmation before it changes something."""
    parameters = click.get_current_context().params
    return not (parameters["yes"] or parameters["dry"])


def refuse_unread_data() -> None:
    """Refuse a --data key that is no setting, unless the operator's own script may read it."""
    if None not in _commands():
        refuse_own_data(click.get_current_context().params["data"])


def refuse_unsafe_invocation() -> None:
    """Raise RefusedError for a command line that is invalid or would break the rollout.

    Without this check, pyinfra would either crash with a traceback, or accept the command line and
    report success.
    """
    parameters = click.get_current_context().params
    _refuse(list(_option_errors(parameters)))
    commands = _kit_commands()
    if any(each.hosts != "retired" for each in commands):
        find_inventory(parameters["inventory"])
    deploy_errors = list(_deploy_errors(parameters))
    unconfirmed = [UNCONFIRMED] if must_ask() and not can_ask() else []
    if any(each.hosts == "in step" for each in commands):
        _refuse(deploy_errors)
    if any(each.changes_hosts for each in commands):
        _refuse(unconfirmed)
    _inventory[:] = [parameters["inventory"]]
    # Save the errors now, because click's parsed options are unavailable while a script runs.
    _saved_deploy_errors[:] = [*deploy_errors, *unconfirmed]


def refuse_unsafe_inclusion() -> None:
    """Raise RefusedError if a user's deploy file was started with options that break a rollout."""
    _refuse(_saved_deploy_errors)


def _refuse(errors: Sequence[str]) -> None:
    if errors:
        raise RefusedError(errors[0])


def _option_errors(parameters: Mapping[str, Any]) -> Iterator[str]:
    for item in parameters["data"]:
        if "=" not in item:
            yield f"--data {item} has no value: write --data {item}=VALUE."
    for folder in parameters["group_data"]:
        if not exists(folder):
            yield f"--group-data {folder} doesn't exist: name a folder or a file with settings."
    for name in ("parallel", "retry", "retry_delay"):
        if not 0 <= (parameters[name] or 0) < 2**31:
            yield f"--{name.replace('_', '-')} is {parameters[name]}: expected a number such as 5."
    for name in ASKING_FLAGS:
        if parameters[name] and not can_ask():
            yield f"--{name.replace('_', '-')} asks for a password, but there is no terminal."


def _deploy_errors(parameters: Mapping[str, Any]) -> Iterator[str]:
    for flag, reason in REFUSED_FLAGS.items():
        if parameters[flag]:
            name = flag.replace("_", "-")
            yield f"--{name} is refused: {reason}, and sessions would be lost. Remove the flag."
    try:
        find_inventory(parameters["inventory"])
    except RefusedError as error:
        yield str(error)
