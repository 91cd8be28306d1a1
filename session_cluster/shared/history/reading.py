"""Reads the audit logs of a site's hosts."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from gevent.pool import Group

from roles.engine.declared_script import Script
from roles.engine.facts import lines_after
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.engine.ssh.connecting import ADVICE
from roles.engine.steps.run import Hosts
from session_cluster.shared.history.entries import Entry, parse_entries

READ_SECONDS = 30
PAST_RUNS_SCRIPT = Script(
    "session_cluster/shared/history/scripts/past_runs.sh", inputs="latest_rollouts"
)


@dataclass(frozen=True)
class History:
    """A site's runs, newest first. `unread` maps each host that can't be read to the reason."""

    entries: Sequence[Entry]
    unread: Mapping[str, str]
    warnings: Sequence[str]


def read_history(hosts: Hosts, members: Sequence[Member], latest_rollouts: int = 0) -> History:
    """Read all runs, or only each host's `latest_rollouts` deploys and rollbacks."""

    def read(member: Member) -> ScriptResult:
        if advice := hosts.host(member).connector_data.get(ADVICE):
            return ScriptResult(False, [advice])
        variables = {"latest_rollouts": str(latest_rollouts or "")}
        return hosts.ask(member, PAST_RUNS_SCRIPT, variables, READ_SECONDS)

    results = dict(zip((each.name for each in members), Group().map(read, members), strict=True))
    lines = [line for result in results.values() if result.succeeded for line in result.lines]
    entries, skipped = parse_entries(lines_after("run ", lines), lines_after("effect ", lines))
    warnings = [
        f"{file} on {name} is damaged, so runs may be missing."
        for name, result in results.items()
        for file in lines_after("damaged ", result.lines)
    ]
    if skipped:
        warnings.append(f"Damaged lines of {hosts.paths.audit_log} that are left out: {skipped}.")
    unread = {
        name: " / ".join(result.lines[-3:])
        for name, result in results.items()
        if not result.succeeded
    }
    return History(entries, unread, warnings)
