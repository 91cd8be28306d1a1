"""Parses a host's facts: the state of the host, which a script prints as `name value` lines.

Each role declares its facts as a dataclass, with fields made by the functions in this module. By
default, a field is parsed from the lines that start with the field's name. For example, the line
`worker_connections 768` sets a field declared as `worker_connections = number()` to 768.

The dataclass may also inherit from the type of a query's reply, which then fills those fields.
"""

from base64 import b64decode
from collections.abc import Callable, Iterable, Sequence
from dataclasses import field, fields
from typing import Any, TypeVar

from roles.agent.decoding import decoded
from roles.agent.facts import Found
from roles.agent.replies import reply_name

Facts = TypeVar("Facts")


def lines_after(word: str, lines: Iterable[str]) -> list[str]:
    """Return the rest of each line that starts with `word`."""
    return [line.removeprefix(word) for line in lines if line.startswith(word)]


def read_facts(kind: type[Facts], found: Found) -> Facts:
    declared = [each for each in fields(kind) if each.metadata]  # type: ignore[arg-type]
    values = {each.name: each.metadata["read"](each.name, found) for each in declared}
    for base in kind.__mro__:
        for text in found.get(reply_name(base), ()):
            values |= vars(decoded(base, text))
    return kind(**values)


def fact(read: Callable[[Sequence[str]], Any], name: str = "") -> Any:
    """Declare a field that `read` parses from the fact `name` (default: the field's name)."""
    return field(
        default=read(()), metadata={"read": lambda own, found: read(found.get(name or own, ()))}
    )


def facts(read: Callable[[Found], Any]) -> Any:
    """Declare a field that `read` computes from several facts."""
    return field(default_factory=lambda: read({}), metadata={"read": lambda _, found: read(found)})


def part(kind: type) -> Any:
    """Declare a field that is itself a dataclass of facts."""
    return facts(lambda found: read_facts(kind, found))


def text(default: str | None = None, name: str = "") -> Any:
    return fact(lambda values: (values[0] if values else "") or default, name)


def number(default: int | None = None, name: str = "") -> Any:
    return fact(lambda found: int(found[0]) if found and found[0].isdecimal() else default, name)


def flag(name: str = "", word: str = "yes") -> Any:
    """Declare a boolean: true if the value is `word`."""
    return fact(lambda values: list(values[:1]) == [word], name)


def content(name: str = "") -> Any:
    """Declare a bytes field, which the host prints in base64. A missing fact becomes None."""
    return fact(lambda values: b64decode(values[0]) if values else None, name)


def all_of(name: str = "", read: Callable[[str], Any] = str) -> Any:
    """Declare a tuple with one item for each line of the fact."""
    return fact(lambda values: tuple(map(read, values)), name)


def by_name(name: str = "", read: Callable[[str], Any] = str) -> Any:
    """Declare a dictionary that is parsed from lines of the form `name key value`."""

    def pairs(values: Sequence[str]) -> dict[str, Any]:
        split = (value.partition(" ") for value in values)
        return {key: read(rest) for key, _, rest in split}

    # `fact` can't be used, because dataclasses reject a dictionary as a field's `default`.
    return field(
        default_factory=dict,
        metadata={"read": lambda own, found: pairs(found.get(name or own, ()))},
    )
