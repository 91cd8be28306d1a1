"""Prints the status as a table or as JSON, and the result of a backup."""

import json
import sys
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, replace
from typing import Any, NoReturn

import click
from gevent import spawn
from gevent.pool import Group
from pyinfra.api.exceptions import PyinfraError
from pyinfra_cli.exceptions import CliError
from rich.console import Console

from roles.engine.errors import RefusedError
from roles.engine.steps.lock import read_lock
from roles.engine.steps.once import once
from roles.engine.version import VERSION
from session_cluster.commands.backups.backing_up import back_up, plan
from session_cluster.commands.backups.stored import BackupHosts
from session_cluster.commands.crontab import has_scheduled_backup
from session_cluster.commands.deploy.network import site_port_error
from session_cluster.commands.status.rows import Found, StatusRow, status_rows
from session_cluster.commands.status.states import (
    backup_warning,
    health_of_row,
    problem_lines,
    with_states,
)
from session_cluster.commands.status.table import status_table
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.history.entries import Entry, installing_run, with_versions
from session_cluster.shared.history.reading import read_history
from session_cluster.shared.history.wording import installation_sentence
from session_cluster.shared.run.run import Run
from session_cluster.shared.startup.invocation import typed_inventory

# The output width when stdout isn't a terminal. It is large so that the table's cells don't wrap.
NON_TERMINAL_WIDTH = 180
# How far back `status` looks for the run that has installed a release.
LATEST_ROLLOUTS = 100


class NothingToExecuteError(CliError, PyinfraError):  # type: ignore[misc]
    """Raised to print a command's result and exit pyinfra, even if the command has succeeded.

    `status` and `backup` do all their work while pyinfra is still planning. The exception stops
    pyinfra before it prompts the user to confirm a plan that has no operations.
    """

    def __init__(self, output: str, advice: Sequence[str], is_for_machines: bool) -> None:
        super().__init__(output)
        self.advice = advice
        self.is_for_machines = is_for_machines
        self.exit_code = 1 if advice else 0

    def show(self, file: Any = None) -> None:
        """Print the result and the advice. With JSON output, the advice goes to stderr."""
        click.echo(self.message, nl=False)
        for line in self.advice:
            click.echo(line, err=self.is_for_machines)


def show_status(run: Run) -> NoReturn:
    """Print the status and exit. The exit code is 1 if a host can't be read."""
    # pyinfra calls this function once per host, but prints only the first exception that it gets.
    # So the status appears only once.
    raise _result(run)


@once
def _result(run: Run) -> NothingToExecuteError:
    reading = spawn(read_history, run, run.cluster.app, LATEST_ROLLOUTS)
    found = {member.name: run.facts_or_error(member) for member in run.cluster.members}
    backup = backup_warning(run.cluster, found, has_scheduled_backup(typed_inventory()))
    rows = with_states(run.cluster, status_rows(run.cluster, found), found, backup)
    rows = Group().map(lambda row: _with_reachability(run, row, found), rows)
    entries = reading.get().entries
    installing = {
        row.host: with_versions(entry, row.versions)
        for row in rows
        if row.release and (entry := installing_run(entries, row.host, row.release))
    }
    rows = [_with_installation(row, installing) for row in rows]
    advice = [str(error) for error in found.values() if isinstance(error, RefusedError)]
    # Read sys.argv: click's options exist only in the main greenlet, and pyinfra runs deploy files
    # in other greenlets.
    if "--json" in sys.argv:
        output = json.dumps([asdict(row) for row in rows], indent=2) + "\n"
        return NothingToExecuteError(output, advice, is_for_machines=True)
    all_facts = (facts for facts in found.values() if isinstance(facts, HostFacts))
    locks = {facts.lock for facts in all_facts if facts.lock}
    output = _page(run, rows, found, backup, locks, installing.values())
    return NothingToExecuteError(output, advice, is_for_machines=False)


def _with_installation(row: StatusRow, installing: Mapping[str, Entry]) -> StatusRow:
    if row.role != "app" or not (entry := installing.get(row.host)):
        return row
    return replace(row, deployed_at=entry.began.isoformat(), deployed_by=entry.who)


def _with_reachability(run: Run, row: StatusRow, found: Found) -> StatusRow:
    """Add a warning to a load balancer's row if this machine can't connect to the site's port.

    The problem counts as "warning" instead of "critical", because visitors on other networks may
    still be able to connect.
    """
    if row.role != "lb" or health_of_row(run.cluster, row, found).outage:
        return row
    if not (problem := site_port_error(run, run.cluster.member(row.host))):
        return row
    state = "warning" if row.state == "ok" else row.state
    return replace(row, state=state, problems=[*row.problems, problem], is_blocked=True)


def show_backup(stored: BackupHosts) -> NoReturn:
    """Make a backup, print a description and end the run; with --dry, only print the plan."""
    # Read sys.argv, because click's options exist only in the main greenlet, and pyinfra calls this
    # function in another greenlet.
    result = plan(stored) if "--dry" in sys.argv else back_up(stored)
    raise NothingToExecuteError(f"{result}\n", [], is_for_machines=False)


def _page(
    run: Run,
    rows: Sequence[StatusRow],
    found: Found,
    backup: str | None,
    locks: Iterable[str],
    installing: Iterable[Entry],
) -> str:
    is_terminal = sys.stdout.isatty()
    console = Console(width=None if is_terminal else NON_TERMINAL_WIDTH, force_terminal=is_terminal)
    with console.capture() as capture:
        console.print(status_table(rows))
        for sentence in dict.fromkeys(map(installation_sentence, installing)):
            console.print(sentence, markup=False, emoji=False, highlight=False, soft_wrap=True)
        for line, colour in problem_lines(run.cluster, rows, found, backup).items():
            console.print(line, markup=False, style=colour)
        for remedy in dict.fromkeys(row.remedy for row in rows if row.remedy):
            console.print(f"What to do: {remedy}", markup=False, soft_wrap=True)
        if any(row.state == "critical" for row in rows):
            console.print("More help: session-cluster docs operating")
        console.print(_versions(rows))
        for text in sorted(locks):
            if lock := read_lock(text):
                console.print(f"The deploy lock is held by {lock.sentence()}", markup=False)
    return capture.get()


def _versions(rows: Sequence[StatusRow]) -> str:
    """Return a line that shows the kit's version.

    The line also names each host whose latest change was made by a different kit version.
    """
    others = {row.host: row.kit_version for row in rows if row.kit_version not in (None, VERSION)}
    names = ", ".join(f"{host} with {version}" for host, version in others.items())
    return f"session-cluster {VERSION}{names and f'; last changed {names}'}"
