"""The command line of `session-cluster`."""

import ast
import re
import sys
from collections.abc import Callable, Sequence
from functools import partial
from io import TextIOWrapper

import click

from roles.engine.command import Command
from roles.engine.folders import KIT
from roles.engine.masked_output import mask_failures
from session_cluster.check_command import check
from session_cluster.commands.logs.command import logs
from session_cluster.commands.manual import docs, settings
from session_cluster.commands.monitoring import prometheus, show_status
from session_cluster.commands.pyinfra_runs import run_command, run_pyinfra, run_script
from session_cluster.init_command import init
from session_cluster.shared.catalog import COMMANDS, STATUS
from session_cluster.shared.startup.refusals import showing_refusals

CHANGES = """
-y                 don't ask for confirmation
--dry              show the plan without changing anything
--dry --diff       also show the planned changes to files"""
OPTIONS = """
--data KEY=VALUE   override a setting
-v                 show every step

`session-cluster pyinfra --help` lists pyinfra's other options, which work too."""
CHECK = "\n--check            print one line, and exit with a Nagios status code"
# pytest's options for `verify`. -W hides Python warnings, which only concern the kit's developers.
# -c selects the kit's pytest configuration. Without -c, pytest could pick up another project's
# configuration when the user passes a folder of extra tests.
PYTEST_OPTIONS = ("-q", "-W", "ignore", "-c", str(KIT / "pyproject.toml"))
Run = Callable[[Sequence[str]], None]


class OrderedGroup(click.Group):
    """Lists its commands in the order in which users need them."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(self.commands)


class PassThroughCommand(click.Command):
    """A click command that passes its arguments to `run` unparsed, and handles only --help."""

    def __init__(self, name: str, usage: str, text: str, run: Run, has_help: bool = True) -> None:
        super().__init__(
            name, callback=run, help=text, options_metavar=usage, add_help_option=has_help
        )

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        own = args[: args.index("--")] if "--" in args else args
        if self.add_help_option and {"-h", "--help"}.intersection(own):
            click.echo(ctx.get_help())
            ctx.exit()
        ctx.params["arguments"] = args
        return []


def _show_version(ctx: click.Context, _: click.Parameter, is_given: bool) -> None:
    if is_given:
        with showing_refusals():
            from pyinfra.version import __version__

            from roles.engine.version import VERSION
        click.echo(f"session-cluster {VERSION}, with pyinfra {__version__}")
        ctx.exit()


@click.group(cls=OrderedGroup, context_settings={"help_option_names": ["-h", "--help"]})
@click.option(
    "--version",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=_show_version,
    help="Show the versions of the kit and of pyinfra.",
)
def cli() -> None:
    """Deploy a session-based Spring Boot site to Linux VMs, and check that its sessions survive.

    Start with `session-cluster init`.
    """
    if isinstance(sys.stdout, TextIOWrapper):
        # Paths and logs may have characters that the terminal's encoding lacks.
        sys.stdout.reconfigure(errors="backslashreplace")


def _script_command(command: Command) -> click.Command:
    name = command.name
    text = ast.get_docstring(ast.parse(command.script.read_text(encoding="utf-8"))) or ""
    explanation, _, usage = text.partition("\n\n")
    example = re.sub(rf"pyinfra (.+) {name}\.py", rf"session-cluster {name} \1", usage)
    run: Run = partial(run_script, command)
    options = CHANGES if command.changes_hosts else ""
    if command is STATUS:
        run, options = show_status, CHECK
    passed_on = PassThroughCommand(
        name,
        "HOST [OPTIONS]" if command.hosts == "retired" else "INVENTORY [OPTIONS]",
        f"{explanation}\n\n\b\n{example}\n\n\b{options}{OPTIONS}",
        run,
    )
    passed_on.short_help = command.summary
    return passed_on


cli.add_command(init)
cli.add_command(check)
for _command in COMMANDS:
    cli.add_command(_script_command(_command))


@cli.command(short_help="Make a backup every day.")
@click.argument("inventory")
@click.argument("time", metavar="HH:MM|off")
def schedule(inventory: str, time: str) -> None:
    """Add a daily backup at HH:MM local time to your crontab on this machine; `off` removes it.

    The backup runs in the current folder. The first one is made at once.
    """
    clock = re.fullmatch(r"([01]?[0-9]|2[0-3]):([0-5][0-9])", time.strip())
    if not clock and time.strip().lower() != "off":
        raise click.ClickException(f"The time is {time!r}: expected one such as 02:17, or off.")
    with showing_refusals():
        from session_cluster.commands.schedule import start_backups, stop_backups

        if clock:
            for line in start_backups(inventory, int(clock[1]), int(clock[2])):
                click.echo(line)
        else:
            click.echo("\n".join(stop_backups(inventory)))


cli.add_command(prometheus)
cli.add_command(
    PassThroughCommand(
        "exec",
        "INVENTORY [OPTIONS] -- COMMAND",
        "Run a shell command on the hosts. Select a group or host with --limit, as in --limit app.",
        run_command,
    )
)
cli.add_command(
    PassThroughCommand(
        "pyinfra",
        "INVENTORY [OPTIONS] OPERATIONS",
        "Run pyinfra itself, with the kit's defaults and safety checks.",
        run_pyinfra,
        has_help=False,
    )
)
cli.add_command(logs)


@cli.command(context_settings={"ignore_unknown_options": True})
@click.argument("arguments", nargs=-1, type=click.UNPROCESSED, metavar="INVENTORY [OPTIONS]")
@click.option("--data", multiple=True, metavar="KEY=VALUE", help="Override a setting.")
def verify(arguments: Sequence[str], data: Sequence[str]) -> None:
    """Check a deployed site from outside and on its hosts.

    Other arguments go to pytest, such as --junitxml=report.xml or a folder with your own tests.
    """
    import pytest

    # Find the inventory among the arguments. Prefer a .py file, because the first argument without
    # a dash may be an option's value, such as `redis` in `-k redis`.
    words = [each for each in arguments if not each.startswith("-")]
    inventory = next((each for each in words if each.endswith(".py")), next(iter(words), None))
    if inventory is None:
        raise click.ClickException("Name an inventory: session-cluster verify production.py.")
    options = [each for each in arguments if each != inventory]
    chosen = [f"--inventory={inventory}", *(f"--data={item}" for item in data)]
    with showing_refusals():
        sys.exit(pytest.main([*PYTEST_OPTIONS, str(KIT / "tests/verify"), *chosen, *options]))


cli.add_command(settings)
cli.add_command(docs)


@cli.command("host-keys", add_help_option=False, context_settings={"ignore_unknown_options": True})
@click.argument("arguments", nargs=-1, type=click.UNPROCESSED)
def host_keys(arguments: Sequence[str]) -> None:
    """Show the SSH host keys, and add new keys to known_hosts."""
    with showing_refusals():
        from session_cluster.verify.host_keys import main as compare

        compare(arguments, prog_name="session-cluster host-keys")


def main() -> None:
    mask_failures()
    cli(prog_name="session-cluster")
