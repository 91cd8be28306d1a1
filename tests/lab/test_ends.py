"""Stopping services: the time that an app gets, and nginx after one of its workers was killed."""

import pytest

from roles.app.spring import SHUTDOWN_SECONDS, SPARE_SECONDS
from tests.lab.rig import ACTIVE_UNIT, APP, Rig

pytestmark = pytest.mark.light

DROP_IN = f"/etc/systemd/system/{APP}.service.d/slow.conf"
ONE_PHASE_SECONDS = SHUTDOWN_SECONDS + SPARE_SECONDS


def test_app_may_take_longer_than_one_shutdown_phase(cluster: Rig) -> None:
    slow = f"[Service]\\nExecStop=/bin/sleep {ONE_PHASE_SECONDS + 1}\\n"
    write = f"mkdir -p $(dirname {DROP_IN}) && printf '{slow}' >{DROP_IN}"
    try:
        cluster.run("app1", f"{write} && systemctl daemon-reload && systemctl stop {APP}")
        assert cluster.run("app1", f"systemctl show -p Result --value {ACTIVE_UNIT}") == "success\n"
    finally:
        cluster.run("app1", f"rm {DROP_IN}; systemctl daemon-reload; systemctl start {APP}")


def test_systemd_keeps_nginx_running_after_oom_kill_of_a_worker(cluster: Rig) -> None:
    # By default, systemd would stop all of nginx.
    assert cluster.run("lb1", "systemctl show -p OOMPolicy --value nginx") == "continue\n"
