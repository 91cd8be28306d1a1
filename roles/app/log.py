"""Finds the root cause of a failure in the app's log, and suggests a setting that may fix it."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import chain, groupby
from posixpath import dirname, splitext
from typing import NamedTuple

from roles.agent.log_search.entries import LEVEL, entries_in, without_colours, written_time
from roles.app.passwords import without_url_passwords
from roles.app.redis_needs import KEEP_REDIS
from roles.engine.known_secrets import without_secrets

# With these limits, a failure fits on one screen.
LOG_LINES, LINE_LENGTH, CAUSE_LENGTH = 5, 160, 400
STACK_FRAME = re.compile(r"\s+(at |\.\.\. \d+ )")
# The time, level, process, thread and logger, which would fill most of a shortened line.
LINE_PREFIX = re.compile(r"^\d{4}-\S+(?: \S+)? +([A-Z]+) \d+ --- (?:\[.*?\] )+\S+ +: ")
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
ROOT_CAUSE = "root cause"
# Marks the entry in which Spring Boot or the JVM says why it ends. The others are harmless, or are
# about the shutdown.
FATAL = re.compile(
    r'Application run failed|APPLICATION FAILED TO START|in thread "main"|Terminating due to '
)
ERROR_LEVELS = ("ERROR", "SEVERE", "FATAL")
# The end of a pooled thread's name, such as exec-1 in [nio-8080-exec-1] or in JSON.
THREAD = re.compile(r'\w+-\d+(?=[]"])')
# The exceptions that one thread logs within this time belong to one failure.
FAILURE_SECONDS = 2
# A native library is missing. The JVM reports that once, and every later use fails with another
# error.
MISSING_LIBRARY = re.compile(r"UnsatisfiedLinkError: .*?([\w.+-]+): cannot open shared object")
# How many further exceptions or lines may still explain the failure.
RELATED = 5

# Matches an error about a path that the app can't write to. A failed File.mkdirs() throws no
# exception. The app fails only later, with "No such file", when it writes into the missing folder.
# So the pattern matches that message too.
UNWRITABLE_PATH = re.compile(
    r"file\.(?:AccessDenied|NoSuchFile)Exception: (/[^\s:]*)"
    r"|(/[^\s:(),]*):? \(?(?:Read-only file system|Permission denied|No such file or directory)"
)
CANNOT_WRITE = re.compile(
    r"(?i)read-only file system|not (be )?write?able|no write (access|permission)"
    r"|(cannot|can't|could ?n[o']t|unable to|failed to) (create|write|make)\b.{0,40}(dir|folder)"
)
# The exclusion is for locks in a database, which two JVMs are meant to share.
LOCKED = re.compile(
    r"(?i)^(?!.*(change ?log|sql|table))"
    r".*(\block(ed|file)?\b|another (instance|process)|already running)"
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


class LoggedException(NamedTuple):
    """An entry of a log with exceptions. `causes` begins with the innermost one."""

    causes: list[str]
    time: float
    thread: str
    is_error: bool
    is_fatal: bool


def _causes(log: str) -> list[str]:
    """Return the exceptions in a log, beginning with the likeliest root cause."""
    entries = map(_logged_exception, entries_in(without_colours(log).split("\n")))
    logged = [each for each in entries if each.causes]
    failures = [each for each in _failures(logged) if not _is_about_missing_page(each)]
    # The first error of a failure has caused the later ones, such as the error page's own. A
    # warning may precede it: Spring warns of a failed @ExceptionHandler before the server logs.
    first = [max(failure, key=lambda each: each.is_error) for failure in failures]
    fatal = [each for each in reversed(logged) if each.is_fatal]
    ranked = chain(fatal, _by_importance(first), *reversed(failures))
    found = dict.fromkeys(cause for each in ranked for cause in each.causes)
    causes = [cause for cause in found if MISSING_PAGE not in cause]
    return sorted(causes, key=lambda cause: not MISSING_LIBRARY.search(cause))


def _logged_exception(lines: Sequence[str]) -> LoggedException:
    text, level, thread = "\n".join(lines), LEVEL.search(lines[0]), THREAD.search(lines[0])
    return LoggedException(
        causes=["".join(groups) for groups in reversed(CAUSE.findall(text))],
        time=written_time(lines[0], latest=0) or 0,
        thread=thread[0] if thread else "",
        is_error=level is None or level[0] in ERROR_LEVELS,
        is_fatal=bool(FATAL.search(text)),
    )


def _failures(logged: Iterable[LoggedException]) -> list[list[LoggedException]]:
    """Group the exceptions that one thread has logged in quick succession."""
    failures: list[list[LoggedException]] = []
    in_thread: dict[str, list[LoggedException]] = {}
    for each in logged:
        failure = in_thread.get(each.thread)
        if not failure or abs(each.time - failure[0].time) > FAILURE_SECONDS:
            failure = in_thread[each.thread] = []
            failures.append(failure)
        failure.append(each)
    return failures


def _is_about_missing_page(failure: Sequence[LoggedException]) -> bool:
    # If the log names no threads, the group may hold other requests too.
    return any(each.thread and MISSING_PAGE in each.causes[0] for each in failure)


def _by_importance(logged: Sequence[LoggedException]) -> list[LoggedException]:
    """Sort errors before warnings, then frequent classes before rare ones, then new before old."""

    def class_of(each: LoggedException) -> str:
        return each.causes[0].partition(":")[0]

    counts = Counter(map(class_of, logged))
    return sorted(logged, key=lambda each: (each.is_error, counts[class_of(each)]))[::-1]


def root_cause(log: str) -> str:
    """Return the root cause of the exception that matters; "" if there is none."""
    return next(iter(_causes(log)), "")


def masked(text: str, secrets: Iterable[str]) -> str:
    """Remove colours from log text, mask its secrets, and escape its control characters."""
    # Also mask every password in a URL, because `secrets` may be incomplete. For example, a
    # password may come from a file inside the JAR, or from older settings after a rollback.
    return printable(without_url_passwords(without_secrets(without_colours(text), secrets)))


def printable(text: str) -> str:
    """Escape control characters, with which a visitor's input could command a terminal."""
    return "".join(c if c.isprintable() or c in "\n\t" else ascii(c)[1:-1] for c in text)


def log_summary(
    lines: Iterable[str], secrets: Iterable[str], may_be_slow: bool = False
) -> list[str]:
    """Return the end of a log, and the root cause of its errors.

    `may_be_slow` means that the app was still starting, so an exception needn't be the cause.
    """
    log = masked("\n".join(lines), secrets)
    if not log.strip():
        return ["no lines were found in its log"]
    causes, last_lines = _causes(log), _without_repeats(log)[-LOG_LINES:]
    label = "an exception in its log, which may be harmless" if may_be_slow else ROOT_CAUSE
    cause = f"{label}: {causes[0][:CAUSE_LENGTH]}" if causes else "its log has no exception"
    # An app may wrap the exception in one that says more, or only log a message and exit.
    related = causes[:RELATED] or last_lines[::-1]
    hint = _advice(causes[0] if causes else "", log) or next(filter(None, map(_hint, related)), "")
    # Put the advice on the same line as the cause, because the watch prints only that line.
    return ["the last lines of its log:", *last_lines, f"{cause} ({hint})" if hint else cause]


def _without_repeats(log: str) -> list[str]:
    """Return a log's shortened messages. Consecutive repeats become their last one and a count."""
    lines = (line for line in log.splitlines() if line.strip() and not STACK_FRAME.match(line))
    shown = []
    for _, repeats in groupby(lines, lambda line: TIME_OR_THREAD.sub("", line)):
        *earlier, last = repeats
        message = LINE_PREFIX.sub(r"\1 ", last)[:LINE_LENGTH]
        shown.append(message + (f" ({len(earlier) + 1} times)" if earlier else ""))
    return shown


def _hint(message: str) -> str:
    """Return the setting that may help if a message is about the app's files."""
    if CANNOT_WRITE.search(message):
        return "if the app writes there, add the folder to app_folders: docs/apps.md"
    if LOCKED.search(message):
        return 'if the app can\'t run twice on a server, set restarts = "in_place"'
    return ""


def _advice(cause: str, log: str) -> str:
    """Return what to do about the root cause in a log; "" if the kit doesn't know."""
    if unwritable := UNWRITABLE_PATH.search(log if LOGGING_SETUP_ERROR.search(cause) else cause):
        path = unwritable[1] or unwritable[2]
        folder = dirname(path) if splitext(path)[1] else path
        return f'if the app writes there, set app_folders = ["{folder}"]: docs/apps.md'
    if library := MISSING_LIBRARY.search(cause):
        return f"install the package that has {library[1]} on the app servers"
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
            "docs/sessions.md"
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
            "it, because Spring Boot sets Spring Session up in clustered: docs/sessions.md"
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
