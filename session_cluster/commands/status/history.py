"""Prints a site's past runs and the targets of a rollback, as text or as JSON."""

import json
import sys
from collections.abc import Iterator, Sequence
from dataclasses import asdict, replace
from datetime import datetime
from typing import NoReturn

from gevent import spawn

from roles.app.revisions import ORIGINAL, reachable_revisions
from roles.engine.steps.once import once
from session_cluster.commands.status.showing import NothingToExecuteError
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.history.entries import with_versions
from session_cluster.shared.history.reading import History, read_history
from session_cluster.shared.history.targets import Target, rollback_targets
from session_cluster.shared.history.wording import entry_lines, target_lines
from session_cluster.shared.run.run import Run
from session_cluster.shared.startup.invocation import command_for


def show_history(run: Run) -> NoReturn:
    """Print the history and exit. The exit code is 1 if a host can't be read."""
    raise _result(run)


@once
def _result(run: Run) -> NothingToExecuteError:
    run.checks_health = False
    reading = spawn(read_history, run, run.members)
    found = {member: run.facts_or_error(member) for member in run.members}
    read = {member: each for member, each in found.items() if isinstance(each, HostFacts)}
    history: History = reading.get()
    versions = run.versions()
    history = replace(history, entries=[with_versions(each, versions) for each in history.entries])
    servers = {server.name: read[server] for server in run.cluster.app if server in read}
    targets = rollback_targets(reachable_revisions(servers), servers, history.entries)
    has_original = bool(run.settings.adopt_nginx) and any(each.adoption for each in read.values())
    errors = {name: f"{name} could not be read: {why}." for name, why in history.unread.items()}
    errors |= {member.name: str(error) for member, error in found.items() if member not in read}
    if "--json" in sys.argv:
        fields = {
            "runs": [asdict(each) for each in history.entries],
            "rollback_targets": [asdict(each) for each in targets],
            "can_restore_original": has_original,
            "unread_hosts": list(errors),
            "warnings": history.warnings,
        }
        output = json.dumps(fields, indent=2, default=datetime.isoformat)
    else:
        output = "\n".join(_page(history, targets, has_original, is_complete=not errors))
    return NothingToExecuteError(f"{output}\n", [*errors.values()], "--json" in sys.argv)


def _page(
    history: History, targets: Sequence[Target], has_original: bool, is_complete: bool
) -> Iterator[str]:
    scope = "" if is_complete else " on the hosts that could be read"
    for entry in history.entries:
        yield from entry_lines(entry)
    if not history.entries:
        yield f"No run is recorded{scope}."
    yield ""
    if targets or has_original:
        command = command_for("rollback", "--data", "release=NAME")
        yield f"A rollback can reach these revisions, by name or by version ({command}):"
    else:
        yield f"No revision for a rollback is stored{scope}."
    yield from target_lines(targets)
    if has_original:
        yield f"  {ORIGINAL}  the hand-made site that the kit has taken over"
    yield from history.warnings
