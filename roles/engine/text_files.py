"""Turns the bytes of the operator's files into text. No encoding is ever guessed."""

import re
import unicodedata
from codecs import BOM_UTF8, BOM_UTF16_BE, BOM_UTF16_LE

from roles.engine.errors import RefusedError

# Windows editors write each of these byte order marks.
MARKS = {BOM_UTF8: "utf-8-sig", BOM_UTF16_LE: "utf-16", BOM_UTF16_BE: "utf-16"}
LINE_END = re.compile(r"\r\n?|\n")
# Unicode categories: control characters, line and paragraph separators, surrogates.
NOT_IN_LINES = ("Cc", "Zl", "Zp", "Cs")


def marked_encoding(content: bytes) -> str | None:
    """Return the encoding that a byte order mark names; None if there is no mark."""
    return next((name for mark, name in MARKS.items() if content.startswith(mark)), None)


def decoded(content: bytes, file: str, declared: str | None = None) -> str:
    """Decode a file by its byte order mark, or else as `declared`, or else as UTF-8.

    Normalizes the line ends. Raises RefusedError, which names `file` but quotes nothing from it.
    """
    encoding = marked_encoding(content) or declared or "utf-8"
    try:
        return LINE_END.sub("\n", content.decode(encoding))
    except UnicodeDecodeError as error:
        before = error.object[: error.start].decode(encoding, errors="replace")
        raise RefusedError(
            f"{file} is not valid {encoding.upper().removesuffix('-SIG')} in line "
            f"{len(LINE_END.split(before))}: save it as UTF-8."
        ) from None
    except (LookupError, UnicodeError):
        raise RefusedError(
            f"{file} declares the unknown encoding {declared}: save it as UTF-8, and declare that."
        ) from None


def ascii_text(content: bytes) -> str:
    """Decode a format that has only ASCII outside of its comments, such as PEM or known_hosts."""
    return LINE_END.sub("\n", content.decode(marked_encoding(content) or "utf-8", errors="replace"))


def is_one_line(text: str) -> bool:
    """Return whether a text has no line breaks and no other control characters."""
    return not any(unicodedata.category(character) in NOT_IN_LINES for character in text)
