"""Redis gets new passwords without visitors noticing, even if a run is killed halfway."""

import signal

import pytest

from lab.ledger.traffic import Traffic
from tests.lab.interrupting import converge, deploying
from tests.lab.redis_logins import passwords, refused
from tests.lab.rig import Rig

pytestmark = pytest.mark.light

HALF_WAY = "Check that the others respond: app1"
INTERRUPTED = "An interrupted run has started to change Redis's passwords"


def test_password_rotation_goes_unnoticed_and_revokes_old_passwords(
    cluster: Rig, traffic: Traffic
) -> None:
    old = passwords(cluster)
    assert len(old) == 2 and not refused(cluster, old)
    with traffic:
        rotated = cluster.deploy_well(script="rotate.py", flags=["-y", "--diff", "-vvv", "--debug"])
    assert traffic.totals.clean, str(traffic.totals)
    new = passwords(cluster)
    assert new.keys() == old.keys() and not set(new.values()) & set(old.values())
    assert refused(cluster, old)
    assert not [secret for secret in (*old.values(), *new.values()) if secret in rotated.output]
    assert cluster.deploy_well().changed == {}
    cluster.verify_well(only="sessions or modes")


@pytest.mark.in_place
def test_deploy_completes_an_interrupted_password_rotation(cluster: Rig, traffic: Traffic) -> None:
    old = passwords(cluster)
    with traffic:
        with deploying(cluster, script="rotate.py") as rotation:
            assert any(step.startswith(HALF_WAY) for step in rotation.operations())
            rotation.send(signal.SIGKILL)
        # One app server has the new password, the other one the old password.
        assert not refused(cluster, old) and passwords(cluster) != old
        assert INTERRUPTED in cluster.deploy_well(flags=["--dry"]).output
        converge(cluster)
    assert traffic.totals.clean, str(traffic.totals)
    assert refused(cluster, old)
