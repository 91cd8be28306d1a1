"""Removes an app from a host: stops its services and deletes its secrets."""

from base64 import b64decode, b64encode
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from functools import cache

from pyinfra import host, logger
from pyinfra.api import FunctionCommand, Host, Inventory, State, operation

from roles.agent.facts import facts_in
from roles.agent.limits import BUSY_TIMEOUT
from roles.app.ownership import foreign_files
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.facts import lines_after
from roles.engine.scripts import ScriptResult, run_script
from roles.engine.steps.changes import Commands, refuse, show
from roles.engine.steps.held_locks import under_own_lock
from roles.engine.steps.lock import new_id
from roles.engine.steps.run import PLAN
from roles.lb.old_files import ANY_ENCODING
from roles.lb.ownership import foreign_to_lb
from roles.lb.remaining_sites import InstalledSite, installed_site
from roles.system.entries import read_entries
from session_cluster.commands.retire.settings import RetireSettings, build_retirement
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.run.hosts import inventory_hosts

# The prefixes of the lines that retire.sh prints. The script's header explains each of them.
SERVES, DELETE, KNOWS, OTHER, USER, LEFT = "serves ", "delete ", "knows", "other ", "user ", "left "
# The roles, in the order of their removal. A client is removed
# before the service that it uses: the load balancer before the app, the app before Redis.
ROLES = ("lb", "app", "redis")
LOOK_TIMEOUT = 30
# How many seconds the app may take to finish its requests and stop.
STOP_TIMEOUT = 180
RETIRE_SCRIPT = Script(
    "session_cluster/commands/retire/scripts/retire.sh",
    inputs="action roles data_folders other_sites_file other_sites_text",
)
ENTRIES_SCRIPT = Script("roles/system/scripts/entries.sh")


@dataclass(frozen=True, kw_only=True)
class AppTraces:
    """The parts of an app that retire.sh found on a host, and whether they are still in use."""

    user: str
    serves: tuple[str, ...]
    deletes: tuple[str, ...]
    was_here: bool
    others: tuple[str, ...]
    # For each role, the files that are named after the app but weren't created by the kit. If a
    # role has any such file, the removal skips that whole role.
    foreign: Mapping[str, Sequence[str]]
    site: InstalledSite

    @property
    def spared(self) -> str:
        """Return a sentence that names the roles in `foreign`, or "" if there are none.

        The sentence starts with a space, so that it can be appended to another message.
        """
        files = ", ".join(file for each in self.foreign.values() for file in each)
        roles = " and ".join(self.foreign)
        return files and f" All files of the role {roles} stay: the kit has not made {files}."

    def refusal(self, app_name: str) -> str | None:
        """Return why the app can't be removed and what to do, or None if it can be removed."""
        if self.user != "root":
            return (
                f"commands run as {self.user}: expected root; add --sudo for an SSH user with sudo."
            )
        if self.serves:
            return (
                f"it is still in use for {app_name}: {'; '.join(self.serves)}. Remove it from the "
                "inventory and deploy first. If no visitor depends on it, stop the service by hand "
                "and run this again."
            )
        if not self.deletes and self.foreign:
            return f"it has nothing of {app_name} that can be removed.{self.spared}"
        if not self.deletes and not self.was_here:
            found = f"only {' and '.join(self.others)}" if self.others else "nor any other app"
            return f"{app_name} was never deployed there, {found}: set --data app_name=NAME."
        return self.site.obstacle_to_retiring()

    def plan(self, host: str, app_name: str) -> str:
        """Return the line of the plan that lists what will be removed."""
        if not self.deletes:
            return f"{host}: {app_name} is already removed."
        deletes = ", ".join(self.deletes)
        removal = f"{host}: will stop and remove {deletes}. Data and logs stay.{self.spared}"
        return " ".join([removal, *self.site.retiring_sentences()])


class RetireAction(StrEnum):
    """The actions of retire.sh: print what it would remove, or remove it."""

    LOOK = "look"
    APPLY = "apply"


def _run(
    host: Host,
    paths: Paths,
    action: RetireAction,
    lock_id: str,
    spared: Collection[str],
    site: InstalledSite | None = None,
) -> ScriptResult:
    limits = {RetireAction.LOOK: LOOK_TIMEOUT, RetireAction.APPLY: 2 * BUSY_TIMEOUT + STOP_TIMEOUT}
    variables = {
        **paths.variables,
        "action": action,
        "roles": " ".join(role for role in ROLES if role not in spared),
        "data_folders": " ".join([paths.app_state, paths.app_logs, paths.app_cache]),
        "busy_timeout": str(BUSY_TIMEOUT),
        "lock_id": lock_id,
        "other_sites_file": site.kept_file if site else "",
        "other_sites_text": b64encode(site.kept_text.encode(ANY_ENCODING)).decode() if site else "",
    }
    return run_script(host, RETIRE_SCRIPT, variables, timeout=limits[action])


def _lines(host: Host, result: ScriptResult) -> list[str]:
    if not result.succeeded:
        raise RefusedError(f"{host.name} could not be read: {' / '.join(result.lines[-3:])}.")
    return result.lines


def _find_traces(host: Host, paths: Paths) -> AppTraces:
    listed = run_script(host, ENTRIES_SCRIPT, paths.variables, timeout=LOOK_TIMEOUT)
    entries = read_entries(facts_in(_lines(host, listed)))
    found = {"lb": list(foreign_to_lb(paths, entries)), "app": list(foreign_files(paths, entries))}
    foreign = {role: files for role, files in found.items() if files}
    lines = _lines(host, _run(host, paths, RetireAction.LOOK, new_id(), foreign))
    return AppTraces(
        user=next(iter(lines_after(USER, lines)), "unknown"),
        serves=tuple(lines_after(SERVES, lines)),
        deletes=tuple(lines_after(DELETE, lines)),
        was_here=KNOWS in lines,
        others=tuple(lines_after(OTHER, lines)),
        foreign=foreign,
        site=installed_site(paths, b64decode("".join(facts_in(lines)["nginx_files"]))),
    )


def _remove_app(state: State, host: Host, paths: Paths, traces: AppTraces) -> bool:
    result = under_own_lock(
        host,
        paths,
        "retire",
        lambda lock: _run(host, paths, RetireAction.APPLY, lock.id, traces.foreign, traces.site),
    )
    if not result.succeeded:
        return show(host, result)
    left = ["the packages", f"the user {paths.app_name}", paths.audit_log]
    left += lines_after(LEFT, result.lines)
    host.log(f"Removed {', '.join(traces.deletes)}. Left: {', '.join(left)}.{traces.spared}")
    return True


def announce(retirement: RetireSettings) -> None:
    """Print what will be removed; raises RefusedError if the app can't be removed."""
    traces = _find_traces(host, Paths(retirement.app_name))
    if reason := traces.refusal(retirement.app_name):
        raise RefusedError(f"Nothing was changed. {host.name}: {reason}")
    logger.info(f"    {traces.plan(host.name, retirement.app_name)}", extra={PLAN: True})


@operation()
def retire(retirement: RetireSettings) -> Commands:
    """Stop the app's services on a host and delete the app's secrets, but keep the app's data."""
    paths = Paths(retirement.app_name)
    traces = _find_traces(host, paths)
    if reason := traces.refusal(retirement.app_name):
        yield FunctionCommand(refuse, (reason,), {})
    elif traces.deletes:
        yield FunctionCommand(_remove_app, (paths, traces), {})


def apply(retirement: RetireSettings) -> None:
    """Remove the app from a host; called once per host."""
    # Print the plan here, so that it appears before any host is changed. Printing inside the
    # `retire` operation would be too late: with the option -y, pyinfra calls an operation's
    # function only during execution.
    announce(retirement)
    retire(name=f"Stop {retirement.app_name} and delete its secrets", retirement=retirement)


@cache
def retirement_of(inventory: Inventory) -> RetireSettings:
    """Validate the inventory of hosts to retire, and return the `retire` command's settings."""
    return build_retirement(inventory_hosts(inventory))
