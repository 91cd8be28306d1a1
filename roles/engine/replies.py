"""Decodes the agent's replies into the types that its entry points return."""

from dataclasses import dataclass

from roles.agent.decoding import Reply, decoded
from roles.agent.replies import PREFIX, reply_name
from roles.engine.facts import lines_after
from roles.engine.scripts import ScriptResult


@dataclass(frozen=True)
class NoReply:
    """The agent has not replied. `reason` never quotes a reply, which may contain secrets."""

    reason: str


def reply_in(kind: type[Reply], result: ScriptResult) -> Reply | NoReply:
    texts = lines_after(f"{reply_name(kind)} ", result.lines)
    if not (result.succeeded and texts):
        return NoReply(last_messages(result) or "the agent has not replied")
    try:
        return decoded(kind, texts[-1])
    except ValueError as error:
        return NoReply(str(error))


def last_messages(result: ScriptResult) -> str:
    """Return the end of a script's output, without the replies."""
    return " / ".join([line for line in result.lines if not line.startswith(PREFIX)][-3:])
