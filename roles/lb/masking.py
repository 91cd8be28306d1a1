"""Hides possible secrets when `--diff` prints the operator's nginx file (nginx_site).

Any value or comment in that file could contain a secret.
"""

import re

from roles.engine.installed_files import MASK, Line
from roles.lb.syntax import TOKEN

# Directives whose values are shown.
PLAIN = re.compile(
    r"listen|server_name|root|index|include|expires|http2|gzip\w*|ssl_certificate\w*"
    r"|\w+_(timeout|size|buffers|buffering)"
)
# The blocks whose lines begin with a directive's name. In other blocks, such as `map`, the first
# word is data and must be masked too.
WITH_DIRECTIVES = {"server", "location", "if", "upstream", "limit_except"}


def masked_site(text: str) -> list[Line]:
    """Return the file's lines, masking the comments and the values of directives not in PLAIN."""
    blocks, words = list[str](), list[str]()

    def shown(token: re.Match[str]) -> str:
        part = token[0]
        if part == "{":
            blocks.append("".join(words[:1]))
        elif part == "}":
            del blocks[-1:]
        if part in ("{", "}", ";"):
            words.clear()
            return part
        if part.isspace():
            return part
        if part.startswith("#"):
            return f"# {MASK}"
        words.append(part)
        if WITH_DIRECTIVES.issuperset(blocks) and (len(words) == 1 or PLAIN.fullmatch(words[0])):
            return part
        return "\n".join(MASK for _ in part.split("\n"))

    text = text.removesuffix("\n")
    return list(map(Line, text.split("\n"), TOKEN.sub(shown, text).split("\n"))) if text else []
