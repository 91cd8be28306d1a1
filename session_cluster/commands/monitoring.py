"""Implements `session-cluster status --check` and `session-cluster prometheus`."""

import json
import sys
from collections.abc import Mapping, Sequence
from typing import Any

import click

from roles.engine.folders import KIT
from session_cluster.commands.pyinfra_runs import run_script
from session_cluster.shared.catalog import STATUS

# A state's index is its exit code, as defined for Nagios and Icinga plugins.
STATES = ("ok", "warning", "critical", "unknown")
FILES = {"rules": "session-cluster.rules.yml", "dashboard": "consoles/session-cluster.html"}


def summary(rows: Sequence[Mapping[str, Any]]) -> tuple[str, str]:
    """Return the worst state among the status rows, and all their problems in one line."""
    worst_first = sorted(rows, key=lambda row: -STATES.index(row["state"]))
    problems = (f"{row['host']}: {each}" for row in worst_first for each in row["problems"])
    text = "; ".join(dict.fromkeys(problems)) or "all hosts are healthy"
    remedy = next((row["remedy"] for row in worst_first if row["remedy"]), None)
    return worst_first[0]["state"], f"{text}. What to do: {remedy}" if remedy else text


def show_status(arguments: Sequence[str]) -> None:
    """Print the status. With --check, print one line and exit with the Nagios code of the state."""
    if "--check" not in arguments:
        return run_script(STATUS, arguments)
    others = [each for each in arguments if each != "--check"]
    from roles.engine.inventory_file import last_error, run_kit

    # Run `status` in a subprocess, so that this function chooses the exit code. pyinfra exits with
    # 1 on any error, which Nagios would read as "warning" instead of "unknown".
    ended = run_kit(["status", "--json", *others])
    try:
        state, text = summary(json.loads(ended.stdout))
    except ValueError:
        state, text = "unknown", " ".join(last_error(ended).split())
    click.echo(f"{state.upper()}: {text}")
    sys.exit(STATES.index(state))


@click.command()
@click.argument("file", type=click.Choice(list(FILES)))
def prometheus(file: str) -> None:
    """Print the alert rules or the dashboard for Prometheus."""
    click.echo((KIT / "templates/prometheus" / FILES[file]).read_text(encoding="utf-8"), nl=False)
