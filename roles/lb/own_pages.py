"""Reads the operator's error pages (the setting `error_pages`), which the hosts store as UTF-8."""

import re
from pathlib import Path

from roles.engine.text_files import decoded, marked_encoding

# Browsers read these labels as another encoding than Python does (WHATWG Encoding Standard, 4.2).
AS_IN_BROWSERS = {
    "iso-8859-1": "cp1252",
    "latin1": "cp1252",
    "us-ascii": "cp1252",
    "iso-8859-9": "cp1254",
    "euc-kr": "cp949",
    "ks_c_5601-1987": "cp949",
    "gb2312": "gb18030",
    "shift_jis": "cp932",
    "utf-16": "utf-8",
}


def read_own_page(path: str) -> str:
    """Return a page that a browser shows alike when it is sent as UTF-8; raises RefusedError."""
    content, file = Path(path).read_bytes(), f"{path} (error_pages)"
    if marked_encoding(content):
        # Browsers prefer a byte order mark to any declaration.
        return "\ufeff" + decoded(content, file)
    if not (label := _declared_encoding(content)):
        return decoded(content, file)
    text = decoded(content, file, AS_IN_BROWSERS.get(label, label))
    declaration = (
        rf"""(?i)(<(?:meta|\?xml)\b[^>]*(?:charset|encoding)\s*=\s*["']?){re.escape(label)}"""
    )
    return text if label == "utf-8" else re.sub(declaration, r"\1utf-8", text)


def _declared_encoding(content: bytes) -> str | None:
    # Imported lazily, because bs4 loads slowly and most sites have no pages of their own.
    from bs4.dammit import EncodingDetector

    return EncodingDetector.find_declared_encoding(content, is_html=True)
