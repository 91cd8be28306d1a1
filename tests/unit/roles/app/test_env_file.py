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
        ("# 数据库\n".encode("gbk") + "A=Grüße".encode(), {"A": "Grüße"}),
        ("A='우리' ".encode() + "# 가게".encode("cp949"), {"A": "우리"}),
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
        ("A=Grüße 19 €".encode("cp1252"), "Grüße 19 €"),
    ],
)
def test_value_that_other_programs_read_differently_has_a_warning(line, value):
    found = read(b"\n" + line + b"\nB=1")
    assert found.variables == {"A": value, "B": "1"}
    assert [doubt[:27] for doubt in found.doubts.values()] == ["app.env:2 (app_env_file): A"]


@pytest.mark.parametrize(
    ("value", "encoding"),
    [
        ("우리가게", "cp949"),
        ("pass가", "cp949"),
        ("ab密", "gbk"),
        ("Да", "cp1251"),
        ("テスト", "sjis"),
    ],
)
def test_national_encoding_is_refused(value, encoding):
    with pytest.raises(RefusedError, match=r"app.env:2 .* Save the file as UTF-8"):
        read(f"A=1\nB={value}".encode(encoding))


@pytest.mark.parametrize("line", ["B", "B='a' b", 'B="a', "B: a", "logging.level.shop.Cart=DEBUG"])
def test_no_line_is_skipped(line):
    with pytest.raises(RefusedError, match=r"app\.env:3 "):
        read(f"A='1\n2'\n{line}\nC=1")


def test_file_of_an_earlier_adoption_keeps_its_values_or_is_refused_elsewhere():
    text = r"A='a\\b\'c\\'" + "\nB='1'\n"
    assert read(text, "/shop/private/production/app.env").variables == {"A": "a\\b'c\\", "B": "1"}
    with pytest.raises(RefusedError, match="Use double quotes"):
        read(text)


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
    if is_valid and not any(line.error for line in lines):
        assert read(text).variables == before
