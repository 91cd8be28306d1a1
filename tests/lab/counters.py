"""Users who count up in their sessions, and are compared with the runs meanwhile."""

from contextlib import contextmanager

import lab.counting
from tests.lab.agreement import assert_runs_agree


@contextmanager
def counting(address, users, parallel=2):
    with lab.counting.counting(address, users, parallel) as visitors:
        yield visitors
    assert_runs_agree(visitors.requests, [user.lost_at for user in visitors.users if user.lost_at])
