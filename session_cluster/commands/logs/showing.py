"""Starts the search on the hosts, prints what they find, and names the hosts that are missing."""

import sys
from collections.abc import Sequence
from functools import partial
from typing import NoReturn

import click
import gevent
from pyinfra.api import Inventory
from pyinfra.api.state import State, StateStage
from pyinfra.context import ctx_state

from roles.agent.queries.search_log import Log, Search
from roles.app.log import printable
from roles.engine.errors import RefusedError
from roles.engine.pyinfra_internals import Stage, after_reading_inventory, replace_stages
from roles.engine.ssh.connecting import ADVICE
from session_cluster.commands.logs.streams import Found, Stream, existing_entries, new_entries
from session_cluster.commands.logs.times import shown_time
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.output.shell_run import print_output


def show_logs_once_connected(groups: Sequence[str], search: Search) -> None:
    """Make pyinfra show the logs of these groups, in place of its shell command."""

    def prepare(inventory: Inventory) -> None:
        for group in groups:
            if not inventory.groups.get(group):
                raise RefusedError(f"The inventory has no hosts in the group {group}: add one.")
        replace_stages(ctx_state.get(), lambda set_stage: partial(begin, set_stage))

    def begin(set_stage: Stage, stage: StateStage) -> None:
        set_stage(stage)
        if stage == StateStage.Prepare:
            _show_logs(ctx_state.get(), groups, search)

    after_reading_inventory(prepare)


def _show_logs(state: State, groups: Sequence[str], search: Search) -> NoReturn:
    problems: list[str] = []

    def report(problem: str) -> None:
        problems.append(problem)
        click.echo(printable(problem), err=True)

    streams = []
    for host in filter(state.is_host_in_limit, state.inventory):
        if not host.connected:
            report(f"The log of {host.name} is missing. {host.connector_data.get(ADVICE, '')}")
            continue
        paths = Paths(host.data.app_name)
        for group in (each for each in groups if each in host.groups):
            streams.append(stream := Stream(host, report))
            log = Log(paths.access_log if group == "lb" else "")
            gevent.spawn(stream.run, paths.layout, log, search)
    has_found = False
    for found in existing_entries(streams):
        has_found = True
        _print(found)
    if not (has_found or search.follows):
        click.echo(_nothing_found(search, is_complete=not problems), err=True)
    for found in new_entries(streams):
        _print(found)
    if problems:
        raise RefusedError("The output is incomplete, for the reasons above.")
    sys.exit(0)


def _print(found: Found) -> None:
    prefix = f"[{found.host}] {shown_time(found.entry.time)}"
    print_output("\n".join(f"{prefix} {printable(line)}" for line in found.entry.lines))


def _nothing_found(search: Search, is_complete: bool) -> str:
    words = [
        "No line matches the pattern" if search.pattern else "No lines",
        *([f"since {shown_time(search.since)}"] if search.since else []),
        *([f"until {shown_time(search.until - 1)}"] if search.until else []),
        *([] if is_complete else ["in the logs that could be read"]),
    ]
    return f"{' '.join(words)}."
