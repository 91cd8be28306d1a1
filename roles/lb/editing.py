"""Changes an nginx file, and keeps its comments and layout."""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from roles.lb.syntax import Directive

INDENT = "    "
REST_OF_LINE = re.compile(r"[ \t]*(#.*)?$", re.MULTILINE)


@dataclass(frozen=True)
class Edit:
    """The replacement of the characters from offset `start` to `end` with `text`."""

    start: int
    end: int
    text: str = ""


def replacing(directive: Directive, text: str = "") -> Edit:
    return Edit(directive.start, directive.end, text)


def adding(text: str, block: Directive, lines: Sequence[str]) -> Edit:
    """Return the edit that puts lines at the beginning of a block."""
    first_line = text[text.rfind("\n", 0, block.start) + 1 : block.start]
    indent = first_line.removesuffix(first_line.lstrip()) + INDENT
    added = "".join(f"\n{indent}{line}" for line in lines)
    if rest := REST_OF_LINE.match(text, block.inside):
        return Edit(rest.end(), rest.end(), added)
    return Edit(block.inside, block.inside, added and f"{added}\n{indent[1:]}")


def edited(text: str, edits: Sequence[Edit]) -> tuple[str, list[int]]:
    """Apply the edits. Return the new text, and the original line number of each new line."""
    pieces, origins, done, line = [], [1], 0, 1
    for edit in [*sorted(edits, key=lambda each: (each.start, each.end)), Edit(len(text), 0)]:
        kept = text[done : edit.start]
        origins += range(line + 1, line + kept.count("\n") + 1)
        line += kept.count("\n")
        origins += [line] * edit.text.count("\n")
        line += text.count("\n", edit.start, edit.end)
        pieces += [kept, edit.text]
        done = edit.end
    return "".join(pieces), origins
