"""A reply of the agent arrives with its type, and anything else is no reply."""

import pytest

from roles.agent.replies import reply_line
from roles.agent.slots.reasons import Code
from roles.agent.slots.reply import ActionFailure, SlotReply
from roles.engine.replies import NoReply, reply_in
from roles.engine.scripts import ScriptResult

REPLY = SlotReply(ActionFailure("Redis is full", Code.REDIS_FAILURE), log=("s3cret\n한글",))
LINE = reply_line(REPLY)


def test_reply_is_found_among_other_lines():
    lines = ["sudo: unable to resolve host app1", LINE]
    assert reply_in(SlotReply, ScriptResult(True, lines)) == REPLY


@pytest.mark.parametrize(
    ("succeeded", "lines"),
    [
        (True, []),
        (False, []),
        (False, [LINE]),
        (True, [LINE[:-9]]),
        (True, ["reply:SlotReply [null]"]),
        (
            True,
            ['reply:SlotReply [["Redis is full"], null, "", null, 0, null, [], [], ["s3cret"]]'],
        ),
        (True, [LINE.replace("REDIS_FAILURE", "UNKNOWN")]),
    ],
    ids=["silent", "killed", "failed", "cut off", "short", "short part", "wrong value"],
)
def test_incomplete_reply_has_a_reason_that_quotes_no_reply(succeeded, lines):
    reply = reply_in(SlotReply, ScriptResult(succeeded, lines))
    assert isinstance(reply, NoReply) and reply.reason and "s3cret" not in reply.reason
