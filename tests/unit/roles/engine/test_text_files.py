"""Reading text files in any encoding, and recognising single lines."""

import pytest

from roles.engine.text_files import decoded, garbled_line, is_one_line

TEXT = "a = 'ü 19 €'\nb = 1\n"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
def test_text_is_decoded_from_any_encoding_and_line_ending(encoding: str, end: str) -> None:
    assert decoded(TEXT.replace("\n", end).encode(encoding)) == TEXT


@pytest.mark.parametrize(
    ("text", "expected"),
    [("👩‍💻 그림 \\", True), ("a\nb", False), ("a\u2028b", False), ("\x1b[0m", False)],
)
def test_one_line_excludes_line_breaks_and_control_characters(text: str, expected: bool) -> None:
    assert is_one_line(text) is expected


@pytest.mark.parametrize(
    ("text", "encoding", "line"),
    [
        ("로그아웃", "cp949", 2),
        ("退出", "gbk", 2),
        ("Выход", "cp1251", 2),
        ("Größe", "cp1252", None),
        ("退出", "utf-8", None),
    ],
)
def test_national_encoding_is_noticed_outside_of_comments(text, encoding, line):
    assert garbled_line(f'# {text}\nshows = "{text}"'.encode(encoding)) == line


def test_comment_in_another_encoding_garbles_no_value():
    assert decoded("a = 'Grüße' ".encode() + "# 数据库".encode("gbk")).startswith("a = 'Grüße' #")
