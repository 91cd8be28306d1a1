"""The kit decides by a reason's code, and never by its wording."""

import pytest

from roles.agent.slots.move_order import code_in
from roles.agent.slots.reasons import Code


@pytest.mark.parametrize(
    ("report", "code"),
    [
        ("stays the store is away\ncode REDIS_FAILURE\n", Code.REDIS_FAILURE),
        ("unfit it is odd\ncode CLASS_OBSTACLE\n", Code.CLASS_OBSTACLE),
        ("stays Redis and Serializable\ncode OBSTACLE\n", Code.OTHER),
        ("moved 3\n", Code.OTHER),
    ],
)
def test_code_of_a_report(report, code):
    assert code_in(report) is code
