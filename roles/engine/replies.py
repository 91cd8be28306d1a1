"""Decodes the agent's replies into the types that its entry points return."""

import json
from dataclasses import dataclass
from functools import cache
from typing import Any, TypeVar

from pydantic import TypeAdapter

from roles.agent.replies import PREFIX, reply_line
from roles.engine.facts import lines_after
from roles.engine.scripts import ScriptResult

Reply = TypeVar("Reply", bound=tuple[object, ...])


@dataclass(frozen=True)
class NoReply:
    """The agent has not replied. `reason` never quotes a reply, which may contain secrets."""

    reason: str


@cache
def _adapter(kind: type) -> TypeAdapter[Any]:
    return TypeAdapter(kind)


def reply_in(kind: type[Reply], result: ScriptResult) -> Reply | NoReply:
    texts = lines_after(PREFIX, result.lines)
    if not (result.succeeded and texts):
        others = [line for line in result.lines if not line.startswith(PREFIX)]
        return NoReply(" / ".join(others[-3:]) or "the agent has not replied")
    try:
        fields = json.loads(texts[-1])
        reply: Reply = _adapter(kind).validate_python(fields)
        # A missing field must not get its default value, which usually means that all is well.
        if json.loads(reply_line(reply).removeprefix(PREFIX)) == fields:
            return reply
    except ValueError:
        pass
    return NoReply(f"the agent's reply is not a complete {kind.__name__}")
