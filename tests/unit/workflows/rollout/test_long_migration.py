"""The run waits for a start that outlasts its usual timeout, because the app is migrating."""

from unittest.mock import MagicMock

import gevent
import pytest

from roles.agent.limits import MIGRATION_SECONDS
from roles.engine.scripts import ScriptResult
from session_cluster.rollout import slots


@pytest.mark.parametrize(("lost_on", "succeeds"), [(None, True), ("app1", False)])
def test_wait_lasts_as_long_as_the_hosts_renew_the_lock(lost_on, succeeds):
    run, limits = MagicMock(), []
    run.lease.lost_on, run.cluster.settings.readiness_timeout = lost_on, 120

    def send(timeout):
        limits.append(timeout)
        gevent.sleep(0.05)
        return ScriptResult(True, [])

    run.migrations.planned.return_value = ["V1", "V2"]
    result = slots.SlotController(run)._allowing_for_migrations(send, 0)
    assert result.succeeded == succeeds and limits == [2 * MIGRATION_SECONDS]
