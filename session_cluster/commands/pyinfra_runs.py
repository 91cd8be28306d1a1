"""Loads and runs pyinfra with the kit's defaults and safety checks."""

import gc
import shlex
import sys
from collections.abc import Mapping, Sequence
from functools import cache
from importlib import import_module
from os.path import isdir, isfile, join
from typing import Any

import click

from roles.engine.command import Command
from roles.engine.folders import KIT
from session_cluster.shared.startup.own_roles import admit_own_functions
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

    admit_own_functions()
    sys.argv = [program, "--config", str(KIT / "config.py"), *arguments]
    main()


def run_script(command: Command, arguments: Sequence[str]) -> None:
    """Run one of the kit's scripts; the arguments are an inventory and pyinfra's options."""
    checked = _checked(command.name, arguments, needs_inventory=command.hosts != "retired")
    run_pyinfra([*checked, str(command.script)])


def _checked(command: str, arguments: Sequence[str], needs_inventory: bool = True) -> list[str]:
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
    _run_shell(_checked("exec", before), command)


@click.command(short_help="Show the app's log from all app servers.")
@click.argument("inventory")
@click.option("--data", multiple=True, metavar="KEY=VALUE", help="Override a setting.")
@click.option("--follow", "-f", is_flag=True, help="Show new lines until you press Ctrl-C.")
@click.option(
    "--lines",
    "-n",
    type=click.IntRange(0, 10**9),
    help="How many of the latest lines to show per server.",
)
@click.option("--since", help="Show the lines logged since this time, such as '10 minutes ago'.")
def logs(
    inventory: str, data: Sequence[str], follow: bool, lines: int | None, since: str | None
) -> None:
    """Show the app's log from all app servers, by default the last 100 lines of each server."""
    arguments = _checked("logs", ["--limit=app", *(f"--data={item}" for item in data), inventory])
    with showing_refusals():
        from roles.engine.inventory_file import read_inventory

        hosts = read_inventory(inventory, data)
    app_name = next((host.data["app_name"] for host in hosts if "app" in host.groups), None)
    if app_name is None:
        raise click.ClickException(f"{inventory} has no hosts in the group app: add one.")
    _run_shell(arguments, [journal_command(app_name, follow, lines, since)])


def journal_command(app_name: str, follows: bool, lines: int | None, since: str | None) -> str:
    """Return the shell command that prints the last `lines` lines of an app's journal.

    `lines` defaults to all lines if `since` is given, and to 100 otherwise.
    """
    # Select the app's journal entries; "+" means OR. The app runs in two systemd units (slots),
    # blue and green. _SYSTEMD_UNIT matches a unit's output, and UNIT matches systemd's messages
    # about the unit. Java's output in <app_name>.service is included because previous kit versions
    # ran the JVM in that unit.
    slots = [f"{app_name}@{slot}.service" for slot in ("blue", "green")]
    matches = [
        *(f"_SYSTEMD_UNIT={unit}" for unit in slots),
        *("+", *(f"UNIT={unit}" for unit in slots)),
        *("+", f"_SYSTEMD_UNIT={app_name}.service", "_COMM=java"),
        # Include the messages that other services log about the app, as `journalctl -u` does.
        *("+", f"OBJECT_SYSTEMD_UNIT={app_name}.service", "_UID=0"),
    ]
    options = [*([f"--since={since}"] if since else []), *(["--follow"] if follows else [])]
    journal = shlex.join(["journalctl", "--no-pager", *options, *matches])
    if lines is None:
        return f"{journal} --lines={'all' if since else 100}"
    if follows or not since:
        return f"{journal} --lines={lines}"
    # Before systemd 254, --lines combined with --since prints the first lines instead of the last,
    # so use tail. The pipe hides journalctl's exit code. An extra call with --lines=0 therefore
    # checks for errors first.
    return f"{journal} --lines=0 --quiet && {journal} | tail -n {lines}"


def _run_shell(arguments: Sequence[str], command: Sequence[str]) -> None:
    from pyinfra import logger

    from session_cluster.shared.output.shell_run import is_problem
    from session_cluster.shared.startup.invocation import SHELL_PROGRAM

    # Hide pyinfra's progress messages. Adding this filter in config.py would be too late, because
    # pyinfra logs its first line before it loads that file.
    logger.addFilter(is_problem)
    run_pyinfra([*arguments, "-y", "exec", "--", *command], SHELL_PROGRAM)
