"""The dialect of app_env_file: a value arrives as it is meant, or the kit says something."""

from io import StringIO

import pytest
from dotenv.parser import parse_stream
from hypothesis import given, settings
from hypothesis import strategies as st

from roles.app.env_file import parse_env_file
from roles.engine.errors import RefusedError


def read(text, path="app.env"):
    return parse_env_file(path, text if isinstance(text, bytes) else text.encode())


@pytest.mark.parametrize(
    ("text", "variables"),
    [
        (r'A="\$2a\$10\`\\\d"', {"A": r"$2a$10`\\d"}),
        ("A='C:\\data\\'\nB=1", {"A": "C:\\data\\", "B": "1"}),
        ("; a note\nA=a;b#c", {"A": "a;b#c"}),
        ("A=-Xss1m \\\n  -Da=b \\\nc=d\nB=1", {"A": "-Xss1m   -Da=b c=d", "B": "1"}),
        ('A="one\\\ntwo"', {"A": "onetwo"}),
        ("spring.datasource.password=a", {"SPRING_DATASOURCE_PASSWORD": "a"}),
        ("A=Grüße".encode("utf-16"), {"A": "Grüße"}),
        ('A=db\nB=//${A}/x\nC="${B} \\${A}"', {"A": "db", "B": "//db/x", "C": "//db/x ${A}"}),
        ("A=-Da\nA=${A} -Db", {"A": "-Da -Db"}),
        ("A='a\\n${B}'\nB=1\nC=\"${A}\"", {"A": "a\\n${B}", "B": "1", "C": "a\\n${B}"}),
        ("A='${B:-b} $B $(id) `id` ~'", {"A": "${B:-b} $B $(id) `id` ~"}),
        (r'A="\${B:-b} \$B \$(id) \`id\`"', {"A": "${B:-b} $B $(id) `id`"}),
        ("A=${PORT:80} ${my-app.url} ${HOME}", {"A": "${PORT:80} ${my-app.url} ${HOME}"}),
        ("A=5$ $1 $( a`b", {"A": "5$ $1 $( a`b"}),
    ],
)
def test_clear_value_arrives_without_a_warning(text, variables):
    assert (read(text).variables, read(text).doubts) == (variables, {})


@pytest.mark.parametrize(
    ("line", "value"),
    [
        (rb"A='a\\b'", r"a\\b"),
        (rb'A="a\nb"', "a\nb"),
        (rb"A=a\$b", r"a\$b"),
        (b"A=C:\\data\\", "C:\\data\\"),
        (b"A=a #b", "a"),
        (b"A=Pa$$W0RD", "Pa$$W0RD"),
        (b"A=$2a$10$N9qo8uLO", "$2a$10$N9qo8uLO"),
    ],
)
def test_value_that_other_programs_read_differently_has_a_warning(line, value):
    found = read(b"\n" + line + b"\nB=1")
    assert found.variables == {"A": value, "B": "1"}
    assert [doubt[:27] for doubt in found.doubts.values()] == ["app.env:2 (app_env_file): A"]


@pytest.mark.parametrize(("value", "encoding"), [("우리가게", "cp949"), ("Grüße", "cp1252")])
def test_other_encoding_than_utf8_is_refused(value, encoding):
    with pytest.raises(RefusedError, match=r"app.env \(app_env_file\) .* line 2: save it as UTF-8"):
        read(f"A=1\nB={value}".encode(encoding))


@pytest.mark.parametrize("quote", ["", '"'])
@pytest.mark.parametrize(
    ("value", "fix"),
    [
        *(
            (f"${{X{sign}hunter}}", "${NAME:default}")
            for sign in (":-", "-", ":=", ":?", ":+", "%")
        ),
        *((text, "Write ${NAME}") for text in ("hunter$a", "//$HOST/hunter", "hunter$DB_NAME")),
        ("$(cat hunter)", "Write the value itself"),
        ("$((1 + hunter))", "Write the value itself"),
        ("`cat hunter`", "Write the value itself"),
        ("${B}:/hunter", "Write the whole value"),
    ],
)
def test_shell_syntax_is_refused_with_its_line_and_a_fix(value, fix, quote):
    with pytest.raises(RefusedError, match=r"^app\.env:2 .*: B .* single quotes") as refused:
        read(f"a=1\nB={quote}{value}{quote}")
    assert fix in str(refused.value) and "hunter" not in str(refused.value)
    assert read(f"a=1\nB='{value}'").variables["B"] == value


def test_tilde_is_refused_where_a_shell_would_replace_it():
    with pytest.raises(RefusedError, match="Write the whole path"):
        read("A=~/keys")


def test_reference_that_nothing_sets_is_reported():
    found = read("A=${LATER}${HOME}${shop.url}${X:x}\nLATER=1\nB=${DB_PASSWORD}")
    assert found.unset_error({"DB_PASSWORD"}) is None
    assert found.unset_error(()).startswith("app.env:3 (app_env_file): B refers to ${DB_PASSWORD}")


def test_expansions_are_limited():
    with pytest.raises(RefusedError, match="exceed 4 MB"):
        read("A=x\n" + "A=${A}${A}\n" * 40)


@pytest.mark.parametrize("line", ["B", "B='a' b", 'B="a', "B: a", "logging.level.shop.Cart=DEBUG"])
def test_no_line_is_skipped(line):
    with pytest.raises(RefusedError, match=r"app\.env:3 "):
        read(f"A='1\n2'\n{line}\nC=1")


def test_doubled_backslashes_are_refused_if_a_program_may_have_escaped_them():
    with pytest.raises(RefusedError, match="Use double quotes"):
        read(r"A='a\\b\'c\\'" + "\nB='1'\n", "/shop/private/production/app.env")


PIECES = [
    "x",
    "ü",
    " ",
    "\t",
    "#",
    "=",
    "$",
    ";",
    "'",
    '"',
    "\n",
    r"\n",
    r"\"",
    r"\'",
    "\nexport B =",
]


@settings(max_examples=300, deadline=None)
@given(st.lists(st.sampled_from(PIECES), max_size=8), st.sampled_from(["", "'", '"']))
def test_file_keeps_the_values_that_python_dotenv_gave_earlier_versions(pieces, quote):
    text = f"A={quote}{''.join(pieces)}{quote}"
    lines = list(parse_stream(StringIO(text)))
    before = {line.key: line.value for line in lines if line.key}
    is_valid = before.keys() <= {"A", "B", "x"} and None not in before.values()
    refers_to_a_line = "x" in before and "$x" in text
    if is_valid and not refers_to_a_line and not any(line.error for line in lines):
        assert read(text).variables == before
