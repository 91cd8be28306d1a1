"""Renders the list of commands for docs/commands.md, from their help."""

from collections.abc import Iterator

import click

from session_cluster.command import cli
from session_cluster.verify.host_keys import main as host_keys

# The page explains it once.
COMMON = "--data"


def _commands() -> Iterator[tuple[str, click.Command]]:
    # The command line loads this one only when it runs.
    yield from {**cli.commands, "host-keys": host_keys}.items()


def _row(*cells: str) -> str:
    return "| " + " | ".join(" ".join(cell.split()).replace("|", r"\|") for cell in cells) + " |\n"


def _usage(name: str, command: click.Command) -> str:
    pieces = command.collect_usage_pieces(click.Context(command))
    return " ".join(" ".join([name, *pieces]).replace("[OPTIONS]", "").split())


def command_tables() -> str:
    """Return a table of all commands, and one of the options that only some have."""
    commands, options = [_row("command", "purpose"), _row("---", "---")], []
    for name, command in _commands():
        commands.append(_row(f"`{_usage(name, command)}`", (command.help or "").split("\n\n")[0]))
        options += [
            _row(f"`{name} {', '.join(option.opts)}`", option.help or "")
            for option in command.params
            if isinstance(option, click.Option) and COMMON not in option.opts
        ]
    return "".join([*commands, "\n", _row("option", "meaning"), _row("---", "---"), *options])
