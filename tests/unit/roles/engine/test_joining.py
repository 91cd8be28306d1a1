"""Waiting for greenlets with a time limit."""

import gevent
from gevent.event import Event
from gevent.monkey import get_original

from roles.engine.steps.joining import join_within

LIMIT_SECONDS = 2


def test_job_that_hangs_is_reported_and_left_running():
    hanging, ending = gevent.spawn(Event().wait), gevent.spawn(str)
    assert not join_within([hanging, ending], 0.01)
    assert ending.ready() and not hanging.dead
    hanging.kill()


def test_time_in_blocking_code_before_the_wait_does_not_count():
    # Continue from a timer: in a callback, gevent would read the clock anyway.
    gevent.sleep(0.001)
    get_original("time", "sleep")(LIMIT_SECONDS)
    assert join_within([gevent.spawn(gevent.sleep, 0.01)], LIMIT_SECONDS)
