"""Reads YAML into dictionaries, lists, strings and None.

Scalars remain strings, because Spring converts types by its own rules. This module uses PyYAML's
event parser directly. PyYAML's loader has no size limits, and fails on some keys that Spring
accepts.
"""

from collections.abc import Iterator
from typing import Any

import yaml

from roles.app.limits import SizeBudget, check_depth
from roles.engine.value_limits import MOST_LEVELS

# Try libyaml first, which is ten times as fast. The Python parser is the fallback, because libyaml
# rejects some input that Spring accepts, such as "\ud83d\ude00".
PARSERS: tuple[Any, ...] = (*([yaml.CSafeLoader] if yaml.__with_libyaml__ else []), yaml.SafeLoader)
NULLS = ("", "~", "null", "Null", "NULL")
MERGE = "<<"


def read_yaml(content: bytes | str, allowance: SizeBudget) -> list[Any] | None:
    """Return a file's documents, or None if it is invalid; raises LimitError."""
    for parser in PARSERS:
        try:
            return _Builder(yaml.parse(content, parser), allowance).documents()
        except (yaml.YAMLError, ValueError, OverflowError) as error:
            # libyaml has its own nesting limit. Because libyaml reads ahead, it can fail before
            # `_Builder` notices the deep nesting.
            if "maximum nesting depth" in str(error):
                # Raise the same LimitError that `_Builder` would have raised.
                check_depth(MOST_LEVELS + 1)
    return None


class _Builder:
    def __init__(self, events: Iterator[yaml.Event], allowance: SizeBudget) -> None:
        self._events, self._allowance = events, allowance
        self._anchors: dict[str | None, Any] = {}

    def documents(self) -> list[Any]:
        nodes = (event for event in self._events if isinstance(event, yaml.NodeEvent))
        return [self._value(event, 0, 0) for event in nodes]

    def _children(self) -> Iterator[yaml.NodeEvent]:
        while isinstance(event := next(self._events), yaml.NodeEvent):
            yield event

    def _value(self, event: yaml.NodeEvent, depth: int, key_length: int) -> Any:
        """Build the value that starts at `event`.

        `key_length` is the total length of the keys that lead to the value. That length counts
        towards the size limit.
        """
        check_depth(depth)
        if isinstance(event, yaml.AliasEvent):
            if event.anchor not in self._anchors:
                raise ValueError(event.anchor)
            self._allowance.measure(self._anchors[event.anchor], depth, key_length)
            return self._anchors[event.anchor]
        if isinstance(event, yaml.ScalarEvent):
            self._allowance.spend(1, key_length + len(event.value))
            return self._scalar(event)
        self._allowance.spend(1, key_length)
        # Reject a value that contains an alias to itself, such as `&a [*a]`. While the value is
        # being built, its anchor points to an endlessly nested list. An alias inside the value
        # resolves to that list, and measuring the list raises LimitError at the depth limit.
        self._anchors[event.anchor] = endless = list[Any]()
        endless.append(endless)
        value: Any
        if isinstance(event, yaml.SequenceStartEvent):
            value = [self._value(each, depth + 1, key_length) for each in self._children()]
        else:
            value = self._mapping(depth + 1, key_length)
        self._anchors[event.anchor] = value
        return value

    def _scalar(self, event: yaml.ScalarEvent) -> str | None:
        is_null = event.implicit[0] and event.value in NULLS
        value = self._anchors[event.anchor] = None if is_null else event.value
        return value

    def _mapping(self, depth: int, key_length: int) -> dict[str, Any]:
        merged: dict[str, Any] = {}
        own = {}
        for event in self._children():
            if isinstance(event, yaml.ScalarEvent):
                key = str(self._scalar(event))
            else:
                key = str(self._value(event, depth, key_length))
            value = self._value(next(self._children()), depth, key_length + len(key))
            if key != MERGE:
                own[key] = value
                continue
            for source in reversed(value) if isinstance(value, list) else [value]:
                merged |= source if isinstance(source, dict) else {}
        return merged | own
