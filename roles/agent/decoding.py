"""Decodes a reply of the agent into its type. The metrics need that on the hosts too."""

import json
from collections.abc import Sequence
from dataclasses import fields, is_dataclass
from enum import EnumMeta
from types import UnionType
from typing import Any, TypeVar, Union, get_args, get_origin

Reply = TypeVar("Reply")


def decoded(kind: type[Reply], text: str) -> Reply:
    """Raises ValueError, which never quotes the reply, because that may contain secrets."""
    try:
        reply: Reply = _converted(kind, json.loads(text))
    except (ValueError, TypeError):
        raise ValueError(f"the agent's reply is not a complete {kind.__name__}") from None
    return reply


def _converted(kind: Any, value: Any) -> Any:
    origin, parts = get_origin(kind), get_args(kind)
    if origin in (Union, UnionType):
        # The only unions in replies are of the form `X | None`.
        return None if value is None else _converted(parts[0], value)
    if origin is dict:
        return {key: _converted(parts[1], each) for key, each in dict(value).items()}
    if origin in (list, Sequence):
        return [_converted(parts[0], each) for each in value]
    if origin is tuple:
        return tuple(_each([parts[0]] * len(value) if ... in parts else parts, value))
    if is_dataclass(kind):
        return _record(kind, {each.name: each.type for each in fields(kind)}, value)
    if hasattr(kind, "_fields"):
        return _record(kind, kind.__annotations__, value)
    if kind is bytes:
        return bytes.fromhex(value)
    return kind(value) if isinstance(kind, EnumMeta) else value


def _record(kind: Any, types: dict[str, Any], values: list[Any]) -> Any:
    return kind(**dict(zip(types, _each(list(types.values()), values), strict=True)))


def _each(kinds: Sequence[Any], values: list[Any]) -> list[Any]:
    # A missing field must not get its default value, which usually means that all is well.
    return [_converted(kind, each) for kind, each in zip(kinds, values, strict=True)]
