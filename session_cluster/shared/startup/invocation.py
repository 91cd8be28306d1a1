"""Checks of the command line."""

import shlex
import sys
from collections.abc import Iterator, Mapping, Sequence
from os.path import exists
from pathlib import Path
from typing import Any

import click

from roles.engine.errors import RefusedError
from roles.engine.inventory_file import find_inventory
from roles.engine.steps.failures import can_ask

# Scripts that change the cluster in a fixed order.
DEPLOYS = {"deploy.py", "rollback.py", "drain.py", "rotate.py", "patch.py", "drill.py"}
# Removes an app from hosts that have left its inventory.
RETIRES = "retire.py"
# Scripts that change hosts.
CHANGES = {*DEPLOYS, RETIRES, "unlock.py", "restore.py"}
# Scripts that only read hosts, and do so even if some are unreachable.
READS = {"status.py", "backup.py"}
# Scripts that need valid settings, unlike `pyinfra ... exec` and `fact`.
SCRIPTS = {*CHANGES, *READS}
# Scripts that work on single hosts.
ON_SINGLE_HOSTS = {RETIRES, "unlock.py"}
# The name under which `exec` and `logs` start pyinfra.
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
# What a deploy with the current command line would be refused for. While deploy files run, click's
# options are not available.
_errors_of_a_deploy: list[str] = []
_inventory = ["INVENTORY"]

# Flags that request pyinfra's own output.
DETAILS = (*("verbosity", "debug", "debug_all", "debug_facts", "debug_operations"), "json_output")


def _scripts() -> set[str]:
    operations = click.get_current_context().params["operations"]
    # The words of a shell command may look like scripts.
    return {"exec"} if operations[0] == "exec" else {Path(each).name for each in operations}


def runs_kit_script() -> bool:
    return bool(_scripts() & SCRIPTS)


def only_reads() -> bool:
    """Return whether all scripts on the command line only read the hosts."""
    return _scripts() <= READS


def only_retires() -> bool:
    """Return whether the command line is only about hosts that have left their cluster."""
    return _scripts() <= {RETIRES}


def runs_shell_command() -> bool:
    return sys.argv[0] == SHELL_PROGRAM


def runs_own_code() -> bool:
    """Return whether the command line may name the operator's own deploy files or functions."""
    return not _scripts() <= {*SCRIPTS, "exec"}


def deploys_a_jar() -> bool:
    return "deploy.py" in _scripts()


def needs_all_hosts() -> bool:
    return bool(_scripts() & SCRIPTS - ON_SINGLE_HOSTS)


def limit() -> Sequence[str]:
    return tuple(click.get_current_context().params["limit"])


def is_quiet() -> bool:
    """Return whether the kit's output replaces pyinfra's.

    A deploy's JSON is pyinfra's own; the status prints the kit's.
    """
    parameters = click.get_current_context().params
    requested = {name for name in DETAILS if parameters[name]}
    return runs_kit_script() and requested <= ({"json_output"} if only_reads() else set())


def kit_command() -> str:
    """Return the command of this run without its options, which may contain secrets."""
    parameters = click.get_current_context().params
    script = Path(parameters["operations"][0]).stem
    return shlex.join(["session-cluster", script, parameters["inventory"]])


def command_for(script: str, *options: str) -> str:
    """Return another command for the inventory of this run."""
    return shlex.join(["session-cluster", script, *_inventory, *options])


def must_ask() -> bool:
    """Return whether the run asks for confirmation before it changes something."""
    parameters = click.get_current_context().params
    return not (parameters["yes"] or parameters["dry"])


def refuse_unsafe_invocation() -> None:
    """Raise RefusedError for a command line that is invalid or would break the rollout.

    pyinfra itself would print a traceback, or continue and exit with 0.
    """
    parameters = click.get_current_context().params
    _refuse(list(_option_errors(parameters)))
    if _scripts() & SCRIPTS - {RETIRES}:
        find_inventory(parameters["inventory"])
    deploy_errors = list(_deploy_errors(parameters))
    unconfirmed = [UNCONFIRMED] if must_ask() and not can_ask() else []
    _refuse(deploy_errors if _scripts() & DEPLOYS else [])
    _refuse(unconfirmed if _scripts() & CHANGES else [])
    _inventory[:] = [parameters["inventory"]]
    _errors_of_a_deploy[:] = [*deploy_errors, *unconfirmed]


def refuse_unsafe_inclusion() -> None:
    """Raise RefusedError if the command line of another deploy file would break the rollout."""
    _refuse(_errors_of_a_deploy)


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
