"""Finds the root cause of a failure in the app's log, and suggests a setting that may fix it."""

import re
from collections.abc import Iterable
from itertools import groupby
from posixpath import dirname, splitext
from urllib.parse import quote

from roles.app.passwords import without_url_passwords
from roles.app.redis_needs import KEEP_REDIS

LOG_LINES, LINE_LENGTH = 12, 400
# Matches what differs between repeats of a message: the time, and the number in a thread's name.
TIME_OR_THREAD = re.compile(r"\d\d:\d\d:\d\d(?:[.,]\d+)?|(?<=-)\d+(?=\])")
# Matches three forms of a cause: Spring Boot's description of a failed start, a line with an
# exception or a JVM error, and an exception in a JSON log.
CAUSE = re.compile(
    r"^Description:\s+(.+)"
    r"|^(?:Caused by: |\t|Exception in thread \S+ |Terminating due to )?"
    r"([\w.$]+(?:Exception|Error)\b.*|Unrecognized (?:VM )?option.*)"
    r'|(?:\\nCaused by: |"stack_trace": ?")([\w.$]+(?:Exception|Error)\b(?:[^"\\]|\\[^n])*)',
    re.MULTILINE,
)
# The kit requests this nonexistent page on purpose. An exception that names the page is therefore
# never the root cause.
MISSING_PAGE = "session-cluster-no-such-page"

# Matches an error about a path that the app can't write to. A failed File.mkdirs() throws no
# exception. The app fails only later, with "No such file", when it writes into the missing folder.
# So the pattern matches that message too.
UNWRITABLE_PATH = re.compile(
    r"file\.(?:AccessDenied|NoSuchFile)Exception: (/[^\s:]*)"
    r"|(/[^\s:(),]*):? \(?(?:Read-only file system|Permission denied|No such file or directory)"
)
# Matches a failure to set up logging. If an unwritable log file is the reason, the file's path
# appears only in later lines. So `_advice` searches the whole log for the path.
LOGGING_SETUP_ERROR = re.compile(r"Logback configuration error|Could not initialize Log")
NO_CONNECTION = re.compile(
    r"ConnectException|NoRouteToHost|UnknownHost|SocketTimeout|Connection to \S+ refused"
    r"|Communications link failure|Unknown database|database \S+ does not exist"
    r"|No suitable driver|claims to not accept"
)
NO_LOGIN = re.compile(
    r"password authentication failed|Access denied for user|Login failed for user|ORA-01017"
    r"|no password was provided|role \S+ does not exist"
)
NO_DATABASE = re.compile(r"Failed to configure a (DataSource|ConnectionFactory)")
PLACEHOLDER = re.compile(r"Could not resolve placeholder '([^']+)'")
MISSING_BEAN = r"(?:required a|No qualifying|No) bean (?:of type|named) '"
NO_SESSION_REPOSITORY = re.compile(
    MISSING_BEAN + r"org\.springframework\.session\.[\w.]*SessionRepository"
)
NO_REDIS_BEAN = re.compile(
    MISSING_BEAN + r"(org\.springframework\.data\.redis\.|(stringR|r)edisTemplate')"
    r"|No cache manager could be auto-configured.*REDIS"
)
NO_REDIS_ADDRESS = re.compile(
    MISSING_BEAN + r"org\.springframework\.boot\.[\w.]*Redis(Properties|ConnectionDetails)"
    r"|resolve placeholder 'spring\.(data\.)?redis\.(host|port|username|password|database)'"
)
SESSION_CONFIGURATION = re.compile(r"Redis(Indexed)?(Http|Web)SessionConfiguration")
DATASOURCE = "SPRING_DATASOURCE_URL"
# Maps a pattern that identifies a database client in the log to the variable with that client's
# URL.
CLIENTS = {
    r"io\.r2dbc\.": "SPRING_R2DBC_URL",
    r"com\.alibaba\.druid\.": f"{DATASOURCE} (or the variable for Druid's own URL)",
    r"com\.zaxxer\.hikari\.": DATASOURCE,
    r"org\.flywaydb\.": "SPRING_FLYWAY_URL",
    r"\bliquibase\.": "SPRING_LIQUIBASE_URL",
    r"SQL\w*Exception|SQLServerException|CommunicationsException": DATASOURCE,
}


def root_cause(log: str) -> str:
    """Return the root cause of the last exception; "" if there is none."""
    causes = ("".join(found) for found in reversed(CAUSE.findall(log)))
    return next((cause for cause in causes if MISSING_PAGE not in cause), "")


def masked(text: str, secrets: Iterable[str]) -> str:
    """Return log text with its secrets masked and its control characters escaped."""
    # Mask each line of a multi-line secret separately, because the log may have split the secret.
    lines = {line.strip() for secret in secrets for line in secret.splitlines()}
    for secret in sorted(filter(None, lines), key=len, reverse=True):
        text = text.replace(secret, "***").replace(quote(secret), "***")
    # Also mask every password in a URL, because `secrets` may be incomplete. For example, a
    # password may come from a file inside the JAR, or from older settings after a rollback.
    text = without_url_passwords(text)
    # A log may contain visitors' input, including escape sequences that a terminal would execute.
    return "".join(c if c.isprintable() or c in "\n\t" else ascii(c)[1:-1] for c in text)


def log_summary(lines: Iterable[str], secrets: Iterable[str]) -> list[str]:
    """Return the end of a log, and the cause of its last error."""
    log = masked("\n".join(lines), secrets)
    if not log.strip():
        return ["no lines were found in its log"]
    cause = root_cause(log)[:LINE_LENGTH]
    # Put the advice on the same line as the cause, because the watch (the monitoring of errors
    # after the cutover) prints only that line.
    cause += f" ({hint})" if (hint := _advice(cause, log)) else ""
    return [
        "the last lines of its log:",
        *_without_repeats(log)[-LOG_LINES:],
        f"root cause: {cause}" if cause else "its log has no exception",
    ]


def _without_repeats(log: str) -> list[str]:
    """Return a log's shortened lines. Consecutive repeats become their last line and a count."""
    lines, shown = filter(str.strip, log.splitlines()), []
    for _, repeats in groupby(lines, lambda line: TIME_OR_THREAD.sub("", line)):
        *earlier, last = repeats
        shown.append(last[:LINE_LENGTH] + (f" ({len(earlier) + 1} times)" if earlier else ""))
    return shown


def _advice(cause: str, log: str) -> str:
    """Return what to do about the root cause in a log; "" if the kit doesn't know."""
    if unwritable := UNWRITABLE_PATH.search(log if LOGGING_SETUP_ERROR.search(cause) else cause):
        path = unwritable[1] or unwritable[2]
        folder = dirname(path) if splitext(path)[1] else path
        return f'if the app writes there, set app_folders = ["{folder}"]: docs/apps.md'
    if "Read-only file system" in cause:
        return "if the app writes there, add the folder to app_folders: docs/apps.md"
    if without_redis := _redis_advice(cause, log):
        return without_redis
    if missing := PLACEHOLDER.search(cause):
        where = "app_environment or app_secrets" if missing[1].isupper() else "spring_properties"
        return f"set {missing[1]} in {where}"
    if unset := NO_DATABASE.search(cause):
        variable = DATASOURCE if unset[1] == "DataSource" else "SPRING_R2DBC_URL"
        return f"set {variable} in app_environment"
    return _database_advice(cause, log)


def _redis_advice(cause: str, log: str) -> str:
    if NO_SESSION_REPOSITORY.search(cause):
        return (
            "only clustered has a session repository, and an indexed one only with "
            "repository-type=indexed: inject it as an ObjectProvider, and handle its absence: "
            "docs/apps.md"
        )
    if NO_REDIS_ADDRESS.search(cause):
        return (
            "without clustered, the app gets no Redis: delete its own connection factory and the "
            f"fields for it, or, if it has its own data in Redis, {KEEP_REDIS}"
        )
    if not NO_REDIS_BEAN.search(cause):
        return ""
    if SESSION_CONFIGURATION.search(log):
        return (
            "an annotation such as @EnableRedisHttpSession needs Redis in every profile: delete "
            "it, because Spring Boot sets Spring Session up in clustered: docs/apps.md"
        )
    return f"without clustered, the app gets no Redis: if it has its own data there, {KEEP_REDIS}"


def _database_advice(cause: str, log: str) -> str:
    variable = next((name for sign, name in CLIENTS.items() if re.search(sign, log)), "")
    if variable and NO_LOGIN.search(cause):
        return (
            "check the database's user in app_environment, and the password in the variable that "
            "app_secrets names"
        )
    if variable and NO_CONNECTION.search(cause):
        return f"check that this server reaches the database, and {variable} in app_environment"
    return ""
