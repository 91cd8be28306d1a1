"""Describes the files that the kit installs on a host, and masks their secrets for `--diff`."""

import re
from base64 import b64encode
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from hashlib import sha256

import yaml

MASK = "********"
CHANGED = " (changed)"
ASSIGNMENT = re.compile(r"^([A-Za-z_][A-Za-z0-9_]*)=.*$")
# For quoted values that span lines: `OPEN_VALUE` matches the first line, and `CLOSING` the last.
OPEN_VALUE = re.compile(r'\w+="([^"\\]|\\.)*\\?')
CLOSING = re.compile(r'([^"\\]|\\.)*"')


@dataclass(frozen=True)
class Line:
    """A line of a file, and the same line with its secrets masked."""

    text: str
    shown: str


Mask = Callable[[str], list[Line]]


@dataclass(frozen=True)
class InstalledFile:
    """A file to install on a host, with the function that masks the file's secrets."""

    path: str
    text: str
    mask: Mask


def plain(text: str) -> list[Line]:
    """Return all lines unmasked. This is the mask for files that contain no secrets."""
    return [Line(line, line) for line in text.splitlines()]


def plain_files(texts: Mapping[str, str]) -> list[InstalledFile]:
    return [InstalledFile(path, text, plain) for path, text in texts.items()]


def environment(is_plain: Callable[[str], bool]) -> Mask:
    """Return a mask for environment files that shows a value only if `is_plain(name)` is true.

    Values are masked by default, because a diff also shows the host's previous file. That file may
    contain secrets under names that the current settings no longer mention.
    """

    def mask(text: str) -> list[Line]:
        lines, is_inside = [], False
        for line in text.splitlines():
            lines.append(Line(line, MASK if is_inside else shown(line)))
            is_inside = not CLOSING.match(line) if is_inside else bool(OPEN_VALUE.fullmatch(line))
        return lines

    def shown(line: str) -> str:
        name = ASSIGNMENT.match(line)
        return line if name is None or is_plain(name[1]) else f"{name[1]}={MASK}"

    return mask


def properties(text: str) -> list[Line]:
    """Return the lines of a YAML file with all values masked: any of them may be a secret.

    If a manual edit has made the YAML invalid, every line is masked completely.
    """
    lines = text.splitlines()
    try:
        values = list(_values(yaml.compose(text)))
    except yaml.YAMLError:
        return [Line(line, MASK) for line in lines]
    shown = list(lines)
    # Mask the last value first, so that the column numbers of earlier values remain valid.
    for value in reversed(values):
        start, end = value.start_mark, value.end_mark
        for number in range(start.line, min(end.line + 1, len(lines))):
            if number == end.line and number > start.line and end.column == 0:
                continue
            head = shown[number][: start.column] if number == start.line else ""
            tail = shown[number][end.column :] if number == end.line else ""
            shown[number] = f"{head}{MASK}{tail}"
    return [Line(line, masked) for line, masked in zip(lines, shown, strict=True)]


def _values(node: yaml.Node | None) -> Iterator[yaml.ScalarNode]:
    if isinstance(node, yaml.MappingNode):
        for _, value in node.value:
            yield from _values(value)
    elif isinstance(node, yaml.SequenceNode):
        for value in node.value:
            yield from _values(value)
    elif isinstance(node, yaml.ScalarNode):
        yield node


def compared(before: Sequence[Line], after: Sequence[Line]) -> tuple[list[str], list[str]]:
    """Return the masked lines of both versions of a file.

    If only a secret has changed, the masked old and new lines are equal, and a diff would show
    nothing. So such a line gets the suffix " (changed)" in the new version.
    """
    texts = {line.text for line in before}
    shown = {line.shown for line in before}
    return [line.shown for line in before], [
        line.shown + (CHANGED if line.text not in texts and line.shown in shown else "")
        for line in after
    ]


def checksum(*texts: str) -> str:
    """Return the checksum that a host's scripts compute for files with these texts."""
    return sha256("".join(texts).encode()).hexdigest()


def in_base64(text: str) -> str:
    return b64encode(text.encode()).decode()


def encoded(texts: Mapping[str, str]) -> str:
    """Serialize files for a script, with one line `PATH BASE64_CONTENT` per file."""
    return "\n".join(f"{path} {in_base64(text)}" for path, text in texts.items())
