"""The root cause in an app's log."""

import json

import pytest

from roles.app.log import MISSING_PAGE, log_summary, root_cause

TRACE = "a.OuterException: failed\n\tat a.B\nCaused by: a.InnerException: sesame\n\t... 3 more"


@pytest.mark.parametrize(
    ("log", "cause"),
    [
        (TRACE, "a.InnerException: sesame"),
        (json.dumps({"stack_trace": TRACE}), "a.InnerException: sesame"),
        (f"{TRACE}\nDescription:\n\nPort 80 is in use.\n\nAction:", "Port 80 is in use."),
        ('Exception in thread "main" a.LinkageError: old', "a.LinkageError: old"),
        ("Unrecognized VM option 'No'\nError: no JVM", "Unrecognized VM option 'No'"),
        (f"{TRACE}\na.NoResourceFoundException: /{MISSING_PAGE}", "a.InnerException: sesame"),
        ("INFO BasicErrorController started", ""),
    ],
)
def test_innermost_cause_is_found(log, cause):
    assert root_cause(log) == cause


def entry(second, level, thread, exception):
    return f"2027-01-09T10:00:{second:06.3f}Z {level} 7 --- [shop] [{thread}] a.B : no\n{exception}"


REAL, OTHER = "a.TemplateException: no field", "a.MailException: no server"
PAGE = "a.NotWritableException: no converter"
MISSING = f"a.NoResourceFoundException: /{MISSING_PAGE}"


@pytest.mark.parametrize(
    "entries",
    [
        # The error page fails after the request, even twice, or is reported first as a warning.
        [(1, "ERROR", "exec-1", REAL), *[(1.1, "ERROR", "exec-1", PAGE)] * 2],
        [(1, "WARN", "exec-1", PAGE), (1.1, "ERROR", "exec-1", REAL)],
        [(1, "ERROR", "", REAL), (1.1, "ERROR", "", PAGE)],
        # Other failures are earlier, rarer, or only warnings.
        [(1, "ERROR", "exec-2", OTHER), (1.1, "ERROR", "exec-1", REAL)],
        [(1, "ERROR", "exec-1", OTHER), (9, "ERROR", "exec-1", REAL)],
        [(1, "ERROR", "exec-1", REAL), (2, "ERROR", "exec-2", REAL), (3, "ERROR", "job-1", OTHER)],
        [(1, "ERROR", "exec-1", REAL), (2, "WARN", "exec-2", OTHER)],
        [(1, "ERROR", "main", OTHER), (2, "ERROR", "main", f"Application run failed\n{REAL}")],
        [(1, "ERROR", "", MISSING), (2, "ERROR", "", REAL)],
    ],
)
def test_root_cause_is_what_has_caused_the_failure(entries):
    assert root_cause("\n".join(entry(*each) for each in entries)) == REAL


def test_error_page_of_the_kits_missing_page_is_no_cause():
    entries = [entry(1, "ERROR", "exec-1", exception) for exception in (MISSING, PAGE)]
    assert root_cause("\n".join(entries)) == ""


def test_colours_are_removed_before_secrets_are_masked():
    summary = log_summary(["\x1b[31ma.BadException: ses\x1b[0;39mame"], ["sesame"])
    assert summary[-1] == "root cause: a.BadException: ***"


def test_cause_is_shown_after_many_other_lines_and_without_secrets():
    log = [f"log: {line}" for line in [*TRACE.splitlines(), *(f"closing {n}" for n in range(50))]]
    lines = log_summary([line.removeprefix("log: ") for line in log], ["sesame"])
    assert len(lines) == 7 and lines[-1] == "root cause: a.InnerException: ***"


def test_visitors_escape_sequences_are_shown_and_not_obeyed():
    summary = log_summary(["java.lang.NumberFormatException: \x1b[2J\r\x9b\u202e장"], [])
    assert summary[-1].endswith(r": \x1b[2J\r\x9b\u202e장")


@pytest.mark.parametrize("log", [[], ["", " "]])
def test_empty_log_announces_no_lines(log):
    assert log_summary(log, []) == ["no lines were found in its log"]


@pytest.mark.parametrize(
    "line",
    [
        "a.BadException: no",
        "2026-01-02T10:00:{0:02}.123Z  WARN 7 --- [nio-8080-exec-{0}] a.B : a.BadException: no",
        "2026-01-02 10:00:{0:02},123 [http-{0}] WARN a.BadException: no",
    ],
)
def test_repeated_line_is_shown_once_and_leaves_room_for_earlier_lines(line):
    log = ["port 1", "port 2", *map(line.format, range(30))]
    *earlier, repeated = log_summary(log, [])[1:-1]
    assert earlier == ["port 1", "port 2"] and repeated.endswith("a.BadException: no (30 times)")
