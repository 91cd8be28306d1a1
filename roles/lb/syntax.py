"""Parses nginx's configuration into a tree of directives, with their offsets in the text."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property

# Matches one token: whitespace, a comment, a quoted string, punctuation or a word.
TOKEN = re.compile(
    r"""\s+|#[^\n]*|"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|([{};])|((?:\$\{[^}]*\}|\\.|[^\s{};])+)""",
    re.DOTALL,
)
# The line before each file in the output of `nginx -T`.
FILE = re.compile(r"^# configuration file (\S+):$", re.MULTILINE)
SIZES = {"": 1, "k": 2**10, "m": 2**20}
UNITS = {"ms": 0, "s": 1, "m": 60, "h": 3600, "d": 86_400, "w": 604_800, "": 1}


@dataclass(eq=False)
class Directive:
    """A directive or block of an nginx configuration file.

    `source` is the text of the whole file, and `start` and `end` are the directive's offsets in
    that text. A block's content begins at offset `inside`. If a block is never closed, `end` is 0.
    The root of the tree is a block without `words`, which represents the whole file.

    includes.py can add the directives of included files to the tree. For such a directive, `file`
    is the path of the included file, and `include` is the `include` directive that names the file.
    """

    words: list[str]
    start: int = 0
    end: int = 0
    inside: int = 0
    parent: "Directive | None" = field(default=None, repr=False)
    children: list["Directive"] = field(default_factory=list)
    source: str = field(default="", repr=False)
    file: str = ""
    include: "Directive | None" = field(default=None, repr=False)

    @property
    def name(self) -> str:
        return "".join(self.words[:1])

    @property
    def values(self) -> list[str]:
        return self.words[1:]

    @property
    def value(self) -> str:
        return "".join(self.words[1:2])

    @property
    def written(self) -> str:
        return self.source[self.start : self.end]

    @cached_property
    def _places(self) -> dict[str, list[int]]:
        """Maps each directive name to the positions in `children` at which the name occurs.

        The map keeps `named` fast. A server block can have a thousand locations, and `inherited`
        searches the server block several times for each location.
        """
        places: dict[str, list[int]] = {}
        for place, child in enumerate(self.children):
            places.setdefault(child.name, []).append(place)
        return places

    def named(self, *names: str) -> list["Directive"]:
        """Return the block's direct children that have one of the names."""
        places = sorted(place for name in names for place in self._places.get(name, ()))
        return [self.children[place] for place in places]

    def below(self, *names: str) -> Iterator["Directive"]:
        """Yield the directives at any depth that have one of the names, in the file's order."""
        waiting = self.children[::-1]
        while waiting:
            child = waiting.pop()
            waiting += child.children[::-1]
            if child.name in names:
                yield child

    def outward(self) -> Iterator["Directive"]:
        """Yield the directive, and then the blocks around it."""
        each: Directive | None = self
        while each:
            yield each
            each = each.parent

    def around(self, name: str) -> "Directive | None":
        return next((each for each in self.outward() if each.name == name), None)

    def inherited(self, *names: str) -> list["Directive"]:
        """Return the directives with these names from the innermost block that sets any of them."""
        return next(filter(None, (each.named(*names) for each in self.outward())), [])


def parse(text: str, file: str = "") -> Directive:
    """Return a file's directives. Mistakes are left for nginx to report."""
    block = top = Directive([], end=len(text), source=text, file=file)
    words, start = list[str](), 0
    for token in TOKEN.finditer(text):
        sign = token[3]
        if sign is None:
            start = start if words else token.start()
            words += [each for each in (token[1], token[2], token[4]) if each is not None]
            continue
        if sign != "}":
            directive = Directive(words, start, parent=block, source=text, file=file)
            block.children.append(directive)
            if sign == "{":
                directive.inside, block = token.end(), directive
            else:
                directive.end = token.end()
        elif block.parent:
            block.end, block = token.end(), block.parent
        words = []
    return top


def word(text: str) -> str:
    """Format `text` as one argument of a directive, adding quotes if necessary."""
    if re.fullmatch(r"""[^\s;{}"'#]+""", text):
        return text
    return '"' + re.sub(r'\\.|"', lambda part: r"\"" if part[0] == '"' else part[0], text) + '"'


def files_in(printed: str) -> dict[str, str]:
    """Return the text of each file in the output of `nginx -T`."""
    _, *parts = FILE.split(printed)
    return {file: text[1:] for file, text in zip(parts[::2], parts[1::2], strict=True)}


def seconds_in(time: str) -> int:
    """Return the whole seconds of a time such as 1h30m."""
    parts = re.findall(r"(\d{1,9})(ms|[smhdw]?)", time)
    return sum(int(number) * UNITS[unit] for number, unit in parts)


def kilobytes_in(size: str) -> int:
    """Return a size such as 128k in kilobytes, rounded up; 0 if the size is invalid."""
    found = re.fullmatch(r"(\d{1,9})([km]?)", size.lower())
    return -(-int(found[1]) * SIZES[found[2]] // 1024) if found else 0
