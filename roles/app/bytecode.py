"""Reads a class file's annotations, supertypes and calls (JVM specification, chapter 4)."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from io import BytesIO

from roles.app.limits import CLASS_SIZE, LimitError, SizeBudget

TEXT, INTEGER, LONG, DOUBLE, CLASS, STRING, METHOD, NAME = 1, 3, 5, 6, 7, 8, 10, 12
# The size in bytes of a constant pool entry, by tag. Other fixed-size entries have four bytes.
SIZES = {LONG: 8, DOUBLE: 8, CLASS: 2, STRING: 2, 15: 3, 16: 2, 19: 2, 20: 2}
# The instructions that load a constant by an index of one or two bytes, and that call a method.
LDC, LDC_W, INVOKEVIRTUAL = b"\x12", b"\x13", b"\xb6"
# The flags of an interface and of an abstract class.
ABSTRACT = 0x0600
DAMAGED = (EOFError, KeyError, RecursionError, LimitError)


@dataclass(frozen=True)
class Annotation:
    """An annotation of the method or field named `member`, or of the class if `member` is "".

    `values` maps the name of each explicit argument of the annotation to a list of strings. For
    example, @Scheduled(fixedRate = 500) gives {"fixedRate": ["500"]}. An enum constant is stored as
    its name. `signature` has the member's types, such as "(J)Ljava/util/List<Lshop/Item;>;".
    """

    type: str
    member: str
    values: Mapping[str, list[str]]
    signature: str = field(default="", compare=False)

    def value(self, element: str) -> str:
        return "".join(self.values.get(element, []))


def read_annotations(code: bytes) -> list[Annotation]:
    """Return a class's annotations, including nested ones; [] if the class file is damaged."""
    try:
        return list(_ClassFile(code).annotations())
    except DAMAGED:
        return []


@dataclass(frozen=True)
class Ancestry:
    """A class's superclass and interfaces, with names such as "java/io/Serializable"."""

    is_abstract: bool
    supertypes: tuple[str, ...]


def read_ancestry(code: bytes) -> Ancestry | None:
    """Return None if the class file is damaged."""
    try:
        return _ClassFile(code).ancestry()
    except DAMAGED:
        return None


def read_arguments(code: bytes, method: str) -> list[str | None]:
    """Return the last argument of each call of `method`; None where it is no string constant."""
    try:
        return list(_ClassFile(code).arguments(method))
    except DAMAGED:
        return [None]


class _ClassFile:
    def __init__(self, code: bytes) -> None:
        self._stream = BytesIO(code[8:])
        # The tag of each constant that isn't a text, and the constant that has its name or value.
        self._references: dict[int, tuple[int, int]] = {}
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
                self._references[index] = tag, (number >> 16 if tag == NAME else number) & 0xFFFF
            if tag in (LONG, DOUBLE):
                next(indexes, None)

    def ancestry(self) -> Ancestry:
        flags, _own_class, superclass = self._number(), self._number(), self._number()
        indexes = [superclass, *(self._number() for _ in range(self._number()))]
        names = (self._constants[self._references[index][1]] for index in indexes)
        return Ancestry(bool(flags & ABSTRACT), tuple(names))

    def arguments(self, method: str) -> Iterator[str | None]:
        rest = self._stream.read()
        for index, (tag, name_and_type) in self._references.items():
            if tag == METHOD and self._constants[self._references[name_and_type][1]] == method:
                for call in re.finditer(re.escape(INVOKEVIRTUAL + index.to_bytes(2)), rest):
                    yield self._string_loaded_by(rest[: call.start()][-3:])

    def _string_loaded_by(self, instruction: bytes) -> str | None:
        index = 0
        if instruction[:1] == LDC_W:
            index = int.from_bytes(instruction[1:])
        elif instruction[1:2] == LDC:
            index = instruction[2]
        tag, text = self._references.get(index, (0, 0))
        return self._constants[text] if tag == STRING else None

    def annotations(self) -> Iterator[Annotation]:
        # Skip the access flags, the class, its superclass, and its interfaces.
        self._read(6)
        self._read(2 * self._number())
        for _ in ("fields", "methods"):
            for _ in range(self._number()):
                _flags, name, descriptor = self._number(), self._constant(), self._number()
                yield from self._attributes(name, descriptor)
        yield from self._attributes("")

    def _attributes(self, member: str, signature: int = 0) -> list[Annotation]:
        found: list[Annotation] = []
        for _ in range(self._number()):
            name, size = self._constant(), self._number(4)
            if name == "RuntimeVisibleAnnotations":
                for _ in range(self._number()):
                    self._annotation(member, found)
            elif name == "Signature":
                signature = self._number()
            else:
                self._read(size)
        return [replace(each, signature=self._constants.get(signature, "")) for each in found]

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
