"""Reads text files with any usual encoding, byte order mark and line ends."""

import unicodedata
from codecs import BOM_UTF8, BOM_UTF16_BE, BOM_UTF16_LE
from pathlib import Path

# Windows editors write each of these byte order marks.
ENCODINGS = {BOM_UTF8: "utf-8-sig", BOM_UTF16_LE: "utf-16", BOM_UTF16_BE: "utf-16"}
# Unicode categories: control characters, line and paragraph separators, surrogates.
NOT_IN_LINES = ("Cc", "Zl", "Zp", "Cs")
# Called ANSI on Western Windows.
ANSI = "cp1252"


def read_text(path: Path) -> str:
    """Read a text file in any usual encoding, and normalize its line ends."""
    return decoded(path.read_bytes())


def decoded(content: bytes) -> str:
    """Decode the content of a text file, and normalize its line ends."""
    marked = (name for mark, name in ENCODINGS.items() if content.startswith(mark))
    try:
        text = content.decode(next(marked, "utf-8"))
    except UnicodeDecodeError:
        text = content.decode(ANSI, errors="replace")
    return text.replace("\r\n", "\n").replace("\r", "\n")


def is_one_line(text: str) -> bool:
    """Return whether a text has no line breaks and no other control characters."""
    return not any(unicodedata.category(character) in NOT_IN_LINES for character in text)
