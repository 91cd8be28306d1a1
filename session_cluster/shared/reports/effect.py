"""Stores a run's effect on visitors on the hosts, for `session-cluster history`.

The effect is measured after the run has released its locks and written the audit log. It has a
file of its own, so that the audit log keeps one line for each run.
"""

import json

from gevent import spawn

from roles.engine.steps.held_locks import lock_script
from roles.engine.steps.joining import join_within
from roles.engine.steps.lock import LockAction
from roles.engine.steps.run import Outcome
from session_cluster.shared.run.run import Run

STORE_SECONDS = 3


def store_effect(run: Run, outcome: Outcome) -> None:
    """Store the run's last line on each host that responds. An interrupted run has no time."""
    lock, effect = outcome.lock, run.record.summary
    if outcome.is_interrupted or not effect:
        return
    line = json.dumps({"began": lock.since, "who": lock.holder, "effect": effect})
    hosts = (run.host(member) for member in run.members if member not in run.unreadable)
    jobs = [spawn(lock_script, host, run.paths, lock, LockAction.NOTE, line) for host in hosts]
    join_within(jobs, STORE_SECONDS)
