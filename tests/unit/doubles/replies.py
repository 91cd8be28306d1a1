"""The agent's replies, as a script prints them and as the control machine reads them."""

from roles.agent.replies import reply_line
from roles.engine.replies import NoReply, reply_in
from roles.engine.scripts import ScriptResult


def printed(reply):
    return [reply_line(reply)]


def read(kind, lines):
    reply = reply_in(kind, ScriptResult(True, list(lines)))
    assert not isinstance(reply, NoReply), lines
    return reply
