"""Reading text files in their stated encoding, and recognising single lines."""

import pytest

from roles.engine.errors import RefusedError
from roles.engine.text_files import decoded, is_one_line

TEXT = "a = 'ü 19 €'\nb = 1\n"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
def test_text_is_decoded_by_its_mark_with_any_line_ending(encoding: str, end: str) -> None:
    assert decoded(TEXT.replace("\n", end).encode(encoding), "a.txt") == TEXT


@pytest.mark.parametrize(
    ("text", "expected"),
    [("👩‍💻 그림 \\", True), ("a\nb", False), ("a\u2028b", False), ("\x1b[0m", False)],
)
def test_one_line_excludes_line_breaks_and_control_characters(text: str, expected: bool) -> None:
    assert is_one_line(text) is expected


@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize("mark", [b"", b"\xef\xbb\xbf"])
@pytest.mark.parametrize(
    ("text", "encoding"), [("로그아웃", "cp949"), ("Łódź", "cp1250"), ("# Größe", "cp1252")]
)
def test_undeclared_encoding_is_refused_with_its_line(text, encoding, mark, end):
    with pytest.raises(RefusedError) as refused:
        decoded(mark + f"a{end}{end}{text}{end}".encode(encoding), "a.txt")
    assert str(refused.value) == "a.txt is not valid UTF-8 in line 3: save it as UTF-8."


def test_mark_takes_precedence_over_a_declaration():
    assert decoded("Łódź".encode("cp1250"), "a.txt", "cp1250") == "Łódź"
    assert decoded("Łódź".encode("utf-8-sig"), "a.txt", "cp1250") == "Łódź"


@pytest.mark.parametrize("declared", ["klingon", "hex"])
def test_unknown_declaration_is_refused(declared):
    with pytest.raises(RefusedError, match=f"a.txt declares the unknown encoding {declared}"):
        decoded(b"a", "a.txt", declared)
