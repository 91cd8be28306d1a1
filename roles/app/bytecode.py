"""Reads the names of caches from the annotations in a class file (JVM specification, chapter 4)."""

import re
from collections.abc import Iterator
from io import BytesIO

CACHE_ANNOTATION = re.compile(
    r"Lorg/springframework/cache/annotation/Cache(able|Put|Evict|Config);"
)
TEXT, LONG, DOUBLE = 1, 5, 6
# The sizes of the constants that don't have four bytes, by their tag.
SIZES = {LONG: 8, DOUBLE: 8, 7: 2, 8: 2, 15: 3, 16: 2, 19: 2, 20: 2}


def _number(stream: BytesIO, size: int = 2) -> int:
    return int.from_bytes(stream.read(size), "big")


def _read_constants(stream: BytesIO) -> dict[int, str]:
    texts, indexes = {}, iter(range(1, _number(stream)))
    for index in indexes:
        tag = _number(stream, 1)
        if tag == TEXT:
            texts[index] = stream.read(_number(stream)).decode(errors="replace")
        else:
            stream.read(SIZES.get(tag, 4))
        if tag in (LONG, DOUBLE):
            next(indexes, None)
    return texts


def cache_names(code: bytes) -> Iterator[str]:
    """Yield the caches that a class names in @Cacheable and its relatives."""
    stream = BytesIO(code[8:])
    texts = _read_constants(stream)
    members = stream.read()
    for index, text in texts.items():
        if CACHE_ANNOTATION.fullmatch(text):
            # An annotation starts with its type, and the number of its elements.
            for start in re.finditer(re.escape(index.to_bytes(2, "big")) + b"(?=\0)", members):
                yield from _names(BytesIO(members[start.end() :]), texts)


def _names(annotation: BytesIO, texts: dict[int, str]) -> Iterator[str]:
    for _ in range(_number(annotation)):
        element, tag = texts.get(_number(annotation)), annotation.read(1)
        if tag in (b"s", b"Z"):
            annotation.read(2)
        elif tag == b"[" and element in ("value", "cacheNames"):
            values = [(annotation.read(1), _number(annotation)) for _ in range(_number(annotation))]
            yield from (texts[index] for kind, index in values if kind == b"s" and index in texts)
        else:
            # Other bytes that look like the start of an annotation.
            return
