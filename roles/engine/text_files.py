"""Reads text files with any usual encoding, byte order mark and line ends."""

import re
import unicodedata
from codecs import BOM_UTF8, BOM_UTF16_BE, BOM_UTF16_LE
from pathlib import Path

# Windows editors write each of these byte order marks.
ENCODINGS = {BOM_UTF8: "utf-8-sig", BOM_UTF16_LE: "utf-16", BOM_UTF16_BE: "utf-16"}
# Unicode categories: control characters, line and paragraph separators, surrogates.
NOT_IN_LINES = ("Cc", "Zl", "Zp", "Cs")
# The encoding that Western versions of Windows call ANSI.
ANSI = "cp1252"
UNDECODED = re.compile(r"[\udc80-\udcff]+")
NOT_WESTERN = re.compile(
    rb"[^#]*?([\x80-\xff]{4}|[\x81\x83\x8d\x8f\x90\x9d]|[\"'][\x80-\xff]{2,}[\"'])"
)


def read_text(path: Path) -> str:
    """Read a text file in any usual encoding, and normalize its line ends."""
    return decoded(path.read_bytes())


def decoded(content: bytes) -> str:
    """Decode the content of a text file, and normalize its line ends.

    A UTF-8 file may contain a comment in ANSI, and decoding the whole file as ANSI would garble the
    rest. So the text is split at each line break and "#". Only the pieces that aren't valid UTF-8
    are decoded as ANSI.
    """
    parts = re.split("([\n#])", with_undecoded_bytes(content))
    return "".join(as_ansi(part) if UNDECODED.search(part) else part for part in parts)


def with_undecoded_bytes(content: bytes) -> str:
    """Like `decoded`, but keep invalid UTF-8 bytes as surrogates, which `UNDECODED` matches."""
    bom_encodings = (name for mark, name in ENCODINGS.items() if content.startswith(mark))
    try:
        text = content.decode(next(bom_encodings, "utf-8"), errors="surrogateescape")
    except UnicodeDecodeError:
        text = content.decode(errors="surrogateescape")
    return text.replace("\r\n", "\n").replace("\r", "\n")


def as_ansi(text: str) -> str:
    return text.encode(errors="surrogateescape").decode(ANSI, errors="replace")


def is_one_line(text: str) -> bool:
    """Return whether a text has no line breaks and no other control characters."""
    return not any(unicodedata.category(character) in NOT_IN_LINES for character in text)


def garbled_line(content: bytes) -> int | None:
    """Return the number of the first line that seems to be in an unsupported encoding, or None.

    The supported encodings are UTF-8, UTF-16 and ANSI (cp1252). Other encodings are detected by a
    heuristic. Western words have isolated non-ASCII bytes, whereas Korean, Chinese or Cyrillic
    words have several in a row. Comments in the file are ignored.
    """
    if content.startswith(tuple(ENCODINGS)) or content.decode(errors="ignore").encode() == content:
        return None
    lines = enumerate(content.splitlines(), 1)
    return next((number for number, line in lines if NOT_WESTERN.match(line)), None)
