"""Parses Flyway's and Liquibase's log lines to find out which migrations have run."""

import re
from collections.abc import Iterable

RAN = "ran"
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
}
# The pattern with which the host filters the app's log. The host sends only the matching lines.
LINES = (
    "Migrati(ng|on of) schema |Successfully applied [0-9]|Running Changeset: "
    "|ChangeSet .* (ran successfully|encountered an exception)"
)


def outcomes(lines: Iterable[str]) -> dict[str, str]:
    """Return the outcome of each migration, by its name in the log."""
    found: dict[str, str] = {}
    for line in lines:
        # Flyway doesn't log the end of each migration. The start of the next migration, or the
        # final summary, implies success.
        if "Migrating schema " in line or "Successfully applied " in line:
            found = {name: RAN if state == UNFINISHED else state for name, state in found.items()}
        for pattern, state in EVENTS.items():
            if match := pattern.search(line):
                found[match["name"]] = state
                break
    return found
