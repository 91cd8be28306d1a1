"""Reads from the log lines of Flyway and Liquibase which migrations have run."""

import re
from collections.abc import Iterable

RAN = "ran"
ROLLED_BACK = "failed, and the database undid it"
FAILED = "failed, and may be partly applied"
UNFINISHED = "began, but the log doesn't show its end"
# In a log in JSON, quotes have a backslash.
FLYWAY = r' schema \S+ (?:to version|with repeatable migration) \\?"(?P<name>[^"\\]+)'
LIQUIBASE = r"(?P<name>[^\s\"]+::.*?::[^\"\\]*?)"
EVENTS = {
    re.compile(f"Migrating{FLYWAY}"): UNFINISHED,
    re.compile(f"Migration of{FLYWAY}.*failed! Changes successfully rolled back"): ROLLED_BACK,
    re.compile(f"Migration of{FLYWAY}.*failed!"): FAILED,
    re.compile(rf'Running Changeset: {LIQUIBASE}("|$)'): UNFINISHED,
    re.compile(f"ChangeSet {LIQUIBASE} ran successfully"): RAN,
    re.compile(f"ChangeSet {LIQUIBASE} encountered an exception"): FAILED,
}
# For the host, which sends no other lines.
LINES = (
    "Migrati(ng|on of) schema |Successfully applied [0-9]|Running Changeset: "
    "|ChangeSet .* (ran successfully|encountered an exception)"
)


def outcomes(lines: Iterable[str]) -> dict[str, str]:
    """Return what has become of each migration, by its name in the log."""
    found: dict[str, str] = {}
    for line in lines:
        # Flyway reports no end of a single migration.
        if "Migrating schema " in line or "Successfully applied " in line:
            found = {name: RAN if state == UNFINISHED else state for name, state in found.items()}
        for pattern, state in EVENTS.items():
            if match := pattern.search(line):
                found[match["name"]] = state
                break
    return found
