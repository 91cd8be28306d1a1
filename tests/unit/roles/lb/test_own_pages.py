"""The operator's error pages reach visitors with the text that a browser shows for the file."""

import pytest

from roles.engine.errors import RefusedError
from roles.lb.own_pages import read_own_page

META = '<meta charset="{}">'
HTTP_EQUIV = '<META http-equiv="Content-Type" content="text/html; charset={}">'


def read(folder, content):
    (folder / "503.html").write_bytes(content)
    return read_own_page(str(folder / "503.html"))


@pytest.mark.parametrize("head", [META, HTTP_EQUIV, '<?xml version="1.0" encoding="{}"?>'])
@pytest.mark.parametrize(
    ("label", "encoding", "text"),
    [
        ("EUC-KR", "cp949", "점검 중입니다 똠"),
        ("ISO-8859-1", "cp1252", "Grüße, 19 €"),
        ("windows-1250", "cp1250", "Łódź"),
        ("utf-8", "utf-8", "점검"),
    ],
)
def test_declared_page_becomes_utf8_and_says_so(tmp_path, head, label, encoding, text):
    body = f"<p>{text}</p><script>alert('{text}')</script>"
    page = read(tmp_path, (head.format(label) + body).encode(encoding))
    assert page == head.format("utf-8") + body


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_page_keeps_its_byte_order_mark(tmp_path, encoding):
    assert read(tmp_path, "<p>점검".encode(encoding)) == "\ufeff<p>점검"


@pytest.mark.parametrize("head", ["", META.format("utf-8")])
def test_undeclared_encoding_is_refused(tmp_path, head):
    with pytest.raises(RefusedError, match=r"503.html \(error_pages\) .* UTF-8 in line 2"):
        read(tmp_path, f"{head}\n<p>점검".encode("euc-kr"))
