"""Reads the annotations in a class file (JVM specification, chapter 4)."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from io import BytesIO

from roles.app.limits import CLASS_SIZE, LimitError, SizeBudget

TEXT, INTEGER, LONG, DOUBLE = 1, 3, 5, 6
# The size in bytes of a constant pool entry, by tag. Other fixed-size entries have four bytes.
SIZES = {LONG: 8, DOUBLE: 8, 7: 2, 8: 2, 15: 3, 16: 2, 19: 2, 20: 2}


@dataclass(frozen=True)
class Annotation:
    """An annotation of the method or field named `member`, or of the class if `member` is "".

    `values` maps the name of each explicit argument of the annotation to a list of strings. For
    example, @Scheduled(fixedRate = 500) gives {"fixedRate": ["500"]}. An enum constant is stored as
    its name.
    """

    type: str
    member: str
    values: Mapping[str, list[str]]

    def value(self, element: str) -> str:
        return "".join(self.values.get(element, []))


def read_annotations(code: bytes) -> list[Annotation]:
    """Return a class's annotations, including nested ones; [] if the class file is damaged."""
    try:
        return list(_ClassFile(code).annotations())
    except (EOFError, KeyError, RecursionError, LimitError):
        return []


class _ClassFile:
    def __init__(self, code: bytes) -> None:
        self._stream = BytesIO(code[8:])
        # Limit the total length of the strings that are looked up in the constant pool. A small
        # class file could otherwise yield huge results, by referring to one long string many times.
        self._allowance = SizeBudget(CLASS_SIZE)
        self._constants: dict[int, str] = {}
        indexes = iter(range(1, self._number()))
        for index in indexes:
            tag = self._number(1)
            if tag == TEXT:
                self._constants[index] = self._read(self._number()).decode(errors="replace")
            else:
                number = int.from_bytes(self._read(SIZES.get(tag, 4)), "big", signed=True)
                self._constants[index] = str(number) if tag in (INTEGER, LONG) else ""
            if tag in (LONG, DOUBLE):
                next(indexes, None)

    def annotations(self) -> Iterator[Annotation]:
        # Skip the access flags, the class, its superclass, and its interfaces.
        self._read(6)
        self._read(2 * self._number())
        for _ in ("fields", "methods"):
            for _ in range(self._number()):
                _flags, name, _type = self._number(), self._constant(), self._number()
                yield from self._attributes(name)
        yield from self._attributes("")

    def _attributes(self, member: str) -> list[Annotation]:
        found: list[Annotation] = []
        for _ in range(self._number()):
            name, size = self._constant(), self._number(4)
            if name == "RuntimeVisibleAnnotations":
                for _ in range(self._number()):
                    self._annotation(member, found)
            else:
                self._read(size)
        return found

    def _annotation(self, member: str, found: list[Annotation]) -> None:
        name = self._constant()[1:-1].replace("/", ".")
        values = {self._constant(): self._values(member, found) for _ in range(self._number())}
        found.append(Annotation(name, member, values))

    def _values(self, member: str, found: list[Annotation]) -> list[str]:
        tag = self._read(1)
        if tag == b"[":
            return [each for _ in range(self._number()) for each in self._values(member, found)]
        if tag == b"@":
            self._annotation(member, found)
            return []
        if tag == b"e":
            # Skip the enum's type.
            self._read(2)
        return [self._constant()]

    def _constant(self) -> str:
        text = self._constants[self._number()]
        self._allowance.spend(1, len(text))
        return text

    def _number(self, size: int = 2) -> int:
        return int.from_bytes(self._read(size), "big")

    def _read(self, size: int) -> bytes:
        content = self._stream.read(size)
        if len(content) < size:
            raise EOFError
        return content
