"""Finds the cause of a failure in an app's log."""

import re
from collections.abc import Iterable
from urllib.parse import quote

LOG_LINES, LINE_LENGTH = 12, 400
# Spring Boot's analysis of a failed start; an exception, or an error of the JVM itself; and an
# exception in a log in JSON.
CAUSE = re.compile(
    r"^Description:\s+(.+)"
    r"|^(?:Caused by: |\t|Exception in thread \S+ |Terminating due to )?"
    r"([\w.$]+(?:Exception|Error)\b.*|Unrecognized (?:VM )?option.*)"
    r'|(?:\\nCaused by: |"stack_trace": ?")([\w.$]+(?:Exception|Error)\b(?:[^"\\]|\\[^n])*)',
    re.MULTILINE,
)


def root_cause(log: str) -> str:
    """Return the root cause of the last exception; "" if there is none."""
    found = CAUSE.findall(log)
    return "".join(found[-1]) if found else ""


def masked(text: str, secrets: Iterable[str]) -> str:
    for secret in filter(None, secrets):
        text = text.replace(secret, "***").replace(quote(secret), "***")
    return text


def log_summary(lines: Iterable[str], secrets: Iterable[str]) -> list[str]:
    """Return the end of a log, and the cause of its last error."""
    log = masked("\n".join(lines), secrets)
    cause = root_cause(log)[:LINE_LENGTH]
    return [
        "the last lines of its log:",
        *(line[:LINE_LENGTH] for line in log.splitlines()[-LOG_LINES:] if line),
        f"root cause: {cause}" if cause else "its log has no exception",
    ]
