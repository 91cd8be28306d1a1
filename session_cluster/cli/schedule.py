"""`session-cluster schedule`: daily backups through the user's crontab on this machine."""

import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import click

from session_cluster.startup.refusals import showing_refusals


@click.command(short_help="Make a backup every day.")
@click.argument("inventory")
@click.argument("time", metavar="HH:MM|off")
def schedule(inventory: str, time: str) -> None:
    """Make a backup every day at a local time, from this machine and this folder."""
    clock = re.fullmatch(r"([01]?\d|2[0-3]):([0-5]\d)", time)
    if not clock and time != "off":
        raise click.ClickException(f"The time is {time!r}: expected one such as 02:17, or off.")
    if not shutil.which("crontab"):
        raise click.ClickException("This machine has no crontab: install the package cron.")
    backup = shlex.join(["-m", "session_cluster", "backup", str(Path(inventory).resolve())])
    lines = [line for line in _crontab("-l").splitlines() if f"{_escaped(backup)} 2>" not in line]
    if clock:
        with showing_refusals():
            from roles.engine.inventory_file import read_inventory

            read_inventory(inventory)
        command = f"cd {shlex.quote(str(Path.cwd()))} && {shlex.quote(sys.executable)} {backup}"
        # cron mails whatever a command prints.
        quiet = f'output=$({command} 2>&1) || echo "$output"'
        lines.append(f"{int(clock[2])} {int(clock[1])} * * * {_escaped(quiet)}")
    _crontab("-", "".join(f"{line}\n" for line in lines))
    click.echo(f"Your crontab now has:\n{lines[-1]}" if clock else "No backup is scheduled now.")


def _escaped(command: str) -> str:
    return command.replace("%", r"\%")


def _crontab(option: str, text: str = "") -> str:
    ended = subprocess.run(
        ["crontab", option], input=text, capture_output=True, text=True, check=False
    )
    if ended.returncode and "no crontab for" not in ended.stderr:
        raise click.ClickException(f"crontab failed: {ended.stderr.strip()}")
    return ended.stdout
