"""Loads and runs pyinfra with the kit's defaults and safety checks."""

import gc
import sys
from collections.abc import Mapping, Sequence
from functools import cache
from importlib import import_module
from os.path import isdir, isfile, join
from typing import Any

import click

from roles.engine.command import Command
from roles.engine.folders import KIT
from session_cluster.shared.startup.refusals import showing_refusals


@cache
def load_pyinfra() -> None:
    """Import pyinfra's command line, skipping slow startup work that the kit doesn't need.

    Call this function only from commands that need pyinfra, because importing pyinfra's command
    line makes gevent patch Python's standard library.
    """
    metadata: Any = import_module("importlib.metadata")
    entry_points = metadata.entry_points
    # gevent scans all packages for entry points each time it patches a module, so cache the scan.
    installed = cache(entry_points)
    metadata.entry_points = lambda **chosen: installed().select(**chosen)
    # Save time by blocking paramiko's optional import of the package `invoke`. paramiko needs the
    # package only for `Match exec` in an SSH configuration, which pyinfra implements itself.
    modules: Any = sys.modules
    modules.setdefault("invoke", None)
    # Imports create hardly any garbage, so garbage collection would only waste time.
    gc.disable()
    try:
        import_module("pyinfra_cli.main")
    finally:
        gc.freeze()
        gc.enable()
        metadata.entry_points = entry_points
        if modules["invoke"] is None:
            del modules["invoke"]


def run_pyinfra(arguments: Sequence[str], program: str = "pyinfra") -> None:
    load_pyinfra()
    from pyinfra_cli.main import main

    from session_cluster.shared.startup.own_roles import admit_own_functions

    admit_own_functions()
    sys.argv = [program, "--config", str(KIT / "config.py"), *arguments]
    main()


def run_script(command: Command, arguments: Sequence[str]) -> None:
    """Run one of the kit's scripts; the arguments are an inventory and pyinfra's options."""
    checked = checked_arguments(command.name, arguments, needs_inventory=command.hosts != "retired")
    run_pyinfra([*checked, str(command.script)])


def checked_arguments(
    command: str, arguments: Sequence[str], needs_inventory: bool = True
) -> list[str]:
    """Validate a command's arguments, and return them with ~ expanded in the inventory's path."""
    found = _parsed(arguments)
    typed, folder = found.get("inventory"), found.get("chdir", "")
    if typed is None:
        raise click.ClickException(
            f"Name an inventory: session-cluster {command} production.py. "
            "`session-cluster init` writes one."
        )
    if others := found.get("operations"):
        raise click.ClickException(f"Expected only an inventory and options, found {others[0]}.")
    if folder and not isdir(folder):
        raise click.ClickException(f"--chdir {folder} is not a folder.")
    config = found.get("config_filename")
    if config is not None and not isfile(join(folder, config)):
        raise click.ClickException(f"--config {config} is not a file: leave the option out.")
    if not needs_inventory:
        return [*arguments]
    with showing_refusals():
        from roles.engine.inventory_file import find_inventory

        path = find_inventory(typed if typed.startswith("~") else join(folder, typed))
    return [path if each == typed and typed.startswith("~") else each for each in arguments]


def _parsed(arguments: Sequence[str]) -> Mapping[str, Any]:
    """Parse the arguments with pyinfra's parser, and return the values that the user gave."""
    load_pyinfra()
    from pyinfra_cli.cli import cli

    try:
        found, _, _ = cli.make_parser(click.Context(cli)).parse_args(list(arguments))
    except click.UsageError as error:
        raise click.ClickException(
            f"{error.format_message()} `session-cluster pyinfra --help` lists the options."
        ) from None
    # Drop the sentinel values with which click represents missing arguments.
    return {name: value for name, value in found.items() if isinstance(value, str | tuple)}


def run_command(arguments: Sequence[str]) -> None:
    """Run the shell command after `--` on the hosts. The inventory and options precede `--`."""
    end = arguments.index("--") if "--" in arguments else len(arguments)
    before, command = arguments[:end], arguments[end + 1 :]
    if not before or not command:
        raise click.ClickException(
            "Name an inventory, and the command after --: "
            "session-cluster exec production.py --limit app -- uptime"
        )
    run_shell(checked_arguments("exec", before), command)


def run_shell(arguments: Sequence[str], command: Sequence[str]) -> None:
    from pyinfra import logger

    from session_cluster.shared.output.shell_run import is_problem
    from session_cluster.shared.startup.invocation import SHELL_PROGRAM

    # Hide pyinfra's progress messages. Adding this filter in config.py would be too late, because
    # pyinfra logs its first line before it loads that file.
    logger.addFilter(is_problem)
    run_pyinfra([*arguments, "-y", "exec", "--", *command], SHELL_PROGRAM)
