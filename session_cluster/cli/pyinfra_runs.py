"""Runs pyinfra with the kit's defaults and safety checks."""

import shlex
import sys
from collections.abc import Sequence
from os.path import isfile

import click

from roles.engine.folders import KIT
from session_cluster.startup.refusals import showing_refusals

# Takes a host that has left its inventory.
RETIRES = "retire"


def run_pyinfra(arguments: Sequence[str]) -> None:
    # It patches Python's standard library, so only commands that need it load it.
    from pyinfra_cli.main import main

    sys.argv = ["pyinfra", "--config", str(KIT / "config.py"), *arguments]
    main()


def run_script(name: str, arguments: Sequence[str]) -> None:
    """Run one of the kit's scripts; the arguments are an inventory and pyinfra's options."""
    inventory, others = _positional(arguments)
    if others:
        raise click.ClickException(f"Expected only an inventory and options, found {others[0]}.")
    if name != RETIRES or inventory is None:
        _check_inventory(inventory, name)
    run_pyinfra([*arguments, str(KIT / f"{name}.py")])


def _check_inventory(inventory: str | None, command: str) -> None:
    if inventory is None:
        raise click.ClickException(
            f"Name an inventory: session-cluster {command} production.py. "
            "`session-cluster init` writes one."
        )
    if not isfile(inventory):
        raise click.ClickException(
            f"The inventory {inventory} is not a file: `session-cluster init` writes one."
        )


def _positional(arguments: Sequence[str]) -> tuple[str | None, Sequence[str]]:
    """Return the inventory, and further arguments that are no options."""
    from pyinfra_cli.cli import cli

    try:
        found, _, _ = cli.make_parser(click.Context(cli)).parse_args(list(arguments))
    except click.UsageError as error:
        raise click.ClickException(
            f"{error.format_message()} `session-cluster pyinfra --help` lists the options."
        ) from None
    # click has its own marks for missing arguments.
    inventory, others = found.get("inventory"), found.get("operations")
    return (
        inventory if isinstance(inventory, str) else None,
        others if isinstance(others, tuple) else (),
    )


def run_command(arguments: Sequence[str]) -> None:
    """Run the shell command after `--`; the arguments before it are as for a script."""
    end = arguments.index("--") if "--" in arguments else len(arguments)
    before, command = arguments[:end], arguments[end + 1 :]
    if not before or not command:
        raise click.ClickException(
            "Name an inventory, and the command after --: "
            "session-cluster exec production.py --limit app -- uptime"
        )
    _check_inventory(_positional(before)[0], "exec")
    _show_output([*before, "exec", "--", *command])


def show_logs(inventory: str, data: Sequence[str], options: Sequence[str]) -> None:
    """Show the app's log on all app servers; the options are journalctl's."""
    # Import it first, because it patches the standard library that the kit's modules use.
    import pyinfra_cli  # noqa: F401

    with showing_refusals():
        from roles.engine.inventory_file import read_inventory

        app_name = read_inventory(inventory, data)[0].data["app_name"]
    # Each line names its slot and release. Before format 3, the JVM ran in the app's own unit.
    slots = [f"{app_name}@{slot}.service" for slot in ("blue", "green")]
    matches = [
        *(f"_SYSTEMD_UNIT={unit}" for unit in slots),
        *("+", *(f"UNIT={unit}" for unit in slots)),
        *("+", f"_SYSTEMD_UNIT={app_name}.service", "_COMM=java"),
    ]
    journal = shlex.join(["journalctl", "--no-pager", *options, *matches])
    supplied = [part for item in data for part in ("--data", item)]
    _show_output([inventory, "--limit", "app", *supplied, "exec", "--", journal])


def _show_output(arguments: Sequence[str]) -> None:
    import pyinfra_cli  # noqa: F401

    with showing_refusals():
        from roles.engine.pyinfra_internals import show_only_output

        show_only_output()
        run_pyinfra(arguments)
