"""One parser reads the environment files of all releases, and lines that were added by hand."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from roles.agent.slots.environment_file import (
    ACTUATOR,
    PROFILE,
    Environment,
    environment_text,
    parse_environment,
)

FIRST_LINE = "# Made by the deploy. Session profile: clustered\n"
URLS = "# Readiness: :8080/actuator/health/readiness\n# Actuator: 127.0.0.1:9090/actuator\n"
CHECKSUMS = "# Files: 0123abcd\n# Static files: 4567ef\n"
VARIABLES = 'JAVA_OPTS=""\nKEY="a\\\\b \\"c\\" \\`d\\` $e\n# Actuator: f\nG=\\"h\\"\n"\n'
KEY = 'a\\b "c" `d` $e\n# Actuator: f\nG="h"\n'


@pytest.mark.parametrize(
    "notes", ["", URLS, URLS + CHECKSUMS], ids=["format 1", "formats 2 and 3", "format 4"]
)
def test_stored_file_is_read_whole_and_written_back_unchanged(notes):
    stored = FIRST_LINE + notes + VARIABLES
    environment = parse_environment(stored)
    assert environment.variables == {"JAVA_OPTS": "", "KEY": KEY}
    assert environment.profile == "clustered"
    assert environment.note(ACTUATOR) == ("127.0.0.1:9090/actuator" if notes else "")
    assert environment_text(environment) == stored


def test_file_that_a_release_has_merged_from_two_profiles_is_read_as_by_systemd():
    merged = parse_environment(f'{FIRST_LINE}PASSWORD="old"\n{URLS}PASSWORD="new"\n')
    assert merged.variables == {"PASSWORD": "new"}
    assert merged.note(ACTUATOR) == "127.0.0.1:9090/actuator"


@given(st.lists(st.text("a \t\r\n\\\"'`$#=그") | st.text(), max_size=3))
def test_any_value_survives(values):
    variables = {f"NAME_{number}": value for number, value in enumerate(values)}
    environment = Environment(variables, {PROFILE: "sticky"})
    assert parse_environment(environment_text(environment)) == environment


@pytest.mark.parametrize(
    ("line", "value"),
    [
        ("A=plain text  ", "plain text"),
        ("  A = spaced\r", "spaced"),
        ("A='it \\ \"is\"\nB=literal'", 'it \\ "is"\nB=literal'),
        ("A=con\\\ntinued\\ ", "continued "),
        ('A="\\$ \\n" \'b\'c"', '$ \\nbc"'),
        ('# A="1\n;A=2\nA=', ""),
    ],
)
def test_line_added_by_hand_is_read_as_by_systemd(line, value):
    assert parse_environment(f'{line}\nLAST="z"\n').variables == {"A": value, "LAST": "z"}


def test_values_stay_out_of_tracebacks():
    assert repr(Environment({"PASSWORD": "s3cret"})) == "Environment(PASSWORD)"
