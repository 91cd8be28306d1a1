"""Reads the facts of a host: a line `name value` for each.

The facts of a role are a dataclass. Each field defines how it is read, by default from the lines
with its own name.
"""

from base64 import b64decode
from collections.abc import Callable, Iterable, Sequence
from dataclasses import field, fields
from typing import Any, TypeVar

from roles.agent.facts import Found

Facts = TypeVar("Facts")


def lines_after(word: str, lines: Iterable[str]) -> list[str]:
    """Return the rest of each line that starts with `word`."""
    return [line.removeprefix(word) for line in lines if line.startswith(word)]


def read_facts(kind: type[Facts], found: Found) -> Facts:
    readers = {each.name: each.metadata["read"] for each in fields(kind)}  # type: ignore[arg-type]
    return kind(**{name: read(name, found) for name, read in readers.items()})


def fact(read: Callable[[Sequence[str]], Any], name: str = "") -> Any:
    """Declare a field that is read from the values of `name`, by default its own name."""
    return field(
        default=read(()), metadata={"read": lambda own, found: read(found.get(name or own, ()))}
    )


def facts(read: Callable[[Found], Any]) -> Any:
    """Declare a field that is read from several names."""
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
    """Declare bytes, which the host prints in base64; None if there are none."""
    return fact(lambda values: b64decode(values[0]) if values else None, name)


def all_of(name: str = "", read: Callable[[str], Any] = str) -> Any:
    """Declare a tuple of all values."""
    return fact(lambda values: tuple(map(read, values)), name)


def by_name(name: str = "", read: Callable[[str], Any] = str) -> Any:
    """Declare a mapping; each value is a key, a space and the rest."""

    def pairs(values: Sequence[str]) -> dict[str, Any]:
        split = (value.partition(" ") for value in values)
        return {key: read(rest) for key, _, rest in split}

    # Dataclasses allow no mutable defaults.
    return field(
        default_factory=dict,
        metadata={"read": lambda own, found: pairs(found.get(name or own, ()))},
    )
