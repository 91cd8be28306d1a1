"""Parses Flyway's and Liquibase's log lines to find out which migrations have run."""

import re
from collections.abc import Iterable, Mapping

from roles.agent.slots.migrating import ALL_END, BEGINS, CHANGE_SET_ENDS, FAILS

# This includes a changeset that Liquibase has skipped on purpose, as with MARK_RAN.
RAN = "completed"
ROLLED_BACK = "failed, and the database undid it"
FAILED = "failed, and may be partly applied"
UNFINISHED = "began, but the log doesn't show its end"
# A JSON log escapes the quotes with a backslash.
FLYWAY = r' schema \S+ (?:to version|with repeatable migration) \\?"(?P<name>[^"\\]+)'
LIQUIBASE = r"(?P<name>[^\s\"]+::.*?::[^\"\\]*?)"
EVENTS = {
    re.compile(f"Migrating{FLYWAY}"): UNFINISHED,
    re.compile(f"Migration of{FLYWAY}.*failed! Changes successfully rolled back"): ROLLED_BACK,
    re.compile(f"Migration of{FLYWAY}.*failed!"): FAILED,
    re.compile(rf'Running Changeset: {LIQUIBASE}("|$)'): UNFINISHED,
    re.compile(f"ChangeSet {LIQUIBASE} ran successfully"): RAN,
    re.compile(f"ChangeSet {LIQUIBASE} encountered an exception"): FAILED,
    re.compile(f"Migration failed for change ?set {LIQUIBASE}(:$|: |:\\\\n)"): FAILED,
}
# The tools don't log the end of every migration, but they go on only after it has ended.
GOES_ON = f"{BEGINS}|{ALL_END}"
MOST_NAMES = 3
# The pattern with which the host filters the app's log. The host sends only the matching lines.
LINES = f"{GOES_ON}|{CHANGE_SET_ENDS}|{FAILS}"


def outcomes(lines: Iterable[str], has_started: bool = False) -> dict[str, str]:
    """Return the outcome of each migration, by its name in the log."""
    found: dict[str, str] = {}
    for line in lines:
        if re.search(GOES_ON, line):
            found = _ended(found)
        for pattern, state in EVENTS.items():
            if match := pattern.search(line):
                found[match["name"]] = state
                break
    return _ended(found) if has_started else found


def _ended(found: Mapping[str, str]) -> dict[str, str]:
    return {name: RAN if state == UNFINISHED else state for name, state in found.items()}


def summary(found: Mapping[str, str]) -> list[str]:
    """Return a line for each migration that needs attention, and a few for all the others."""
    completed = [name for name, state in found.items() if state == RAN]
    if len(completed) <= MOST_NAMES:
        return [f"migration {name}: {state}" for name, state in found.items()]
    others = (f"migration {name}: {state}" for name, state in found.items() if state != RAN)
    return [f"{len(completed)} migrations {RAN}, which the report lists", *others]
