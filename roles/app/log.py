"""Finds the cause of a failure in an app's log."""

import re
from collections.abc import Iterable
from urllib.parse import quote

from roles.app.causes import advice
from roles.app.passwords import without_url_passwords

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
# Test visitors request this on purpose, so its exception is no cause.
MISSING_PAGE = "session-cluster-no-such-page"


def root_cause(log: str) -> str:
    """Return the root cause of the last exception; "" if there is none."""
    causes = ("".join(found) for found in reversed(CAUSE.findall(log)))
    return next((cause for cause in causes if MISSING_PAGE not in cause), "")


def masked(text: str, secrets: Iterable[str]) -> str:
    """Return a part of a log that is safe to print."""
    # A log may have the lines of a secret one by one.
    lines = {line.strip() for secret in secrets for line in secret.splitlines()}
    for secret in sorted(filter(None, lines), key=len, reverse=True):
        text = text.replace(secret, "***").replace(quote(secret), "***")
    # The JAR, or the revision of a rollback, may have others than the settings.
    text = without_url_passwords(text)
    # Logs quote visitors, and a terminal would obey their escape sequences.
    return "".join(c if c.isprintable() or c in "\n\t" else ascii(c)[1:-1] for c in text)


def log_summary(lines: Iterable[str], secrets: Iterable[str]) -> list[str]:
    """Return the end of a log, and the cause of its last error."""
    log = masked("\n".join(lines), secrets)
    cause = root_cause(log)[:LINE_LENGTH]
    # On the same line, because the watch shows only that.
    cause += f" ({hint})" if (hint := advice(cause, log)) else ""
    return [
        "the last lines of its log:",
        *(line[:LINE_LENGTH] for line in log.splitlines()[-LOG_LINES:] if line),
        f"root cause: {cause}" if cause else "its log has no exception",
    ]
