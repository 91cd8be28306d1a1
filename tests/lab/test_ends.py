"""Services that end: an app that stops slowly or fails to start, and a killed worker of nginx."""

import pytest

from roles.app.spring import SHUTDOWN_SECONDS, SPARE_SECONDS
from tests.lab.host_faults import wait_until_ready
from tests.lab.rig import ACTIVE_UNIT, APP, Rig, wait_until

pytestmark = [pytest.mark.light, pytest.mark.one_server]

DROP_IN = f"/etc/systemd/system/{APP}.service.d/slow.conf"
ONE_PHASE_SECONDS = SHUTDOWN_SECONDS + SPARE_SECONDS
# The start fails before Java runs, and systemd tries again at once to keep the test fast.
NEED = f"/etc/systemd/system/{APP}.service.d/need.conf"
NEEDED_FILE = "/run/what-the-app-needs"
REQUIRE_FILE = (
    f"mkdir -p $(dirname {NEED}) && printf "
    f"'[Service]\\nRestartSec=50ms\\nExecStartPre=/usr/bin/test -e {NEEDED_FILE}\\n' >{NEED} && "
    f"systemctl daemon-reload && systemctl kill --signal=KILL {ACTIVE_UNIT}"
)
FAILURES = 12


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


def test_app_starts_by_itself_as_soon_as_its_dependency_is_available(cluster: Rig) -> None:
    try:
        cluster.run("app1", REQUIRE_FILE)
        failed = f"test $(systemctl show -p NRestarts --value {ACTIVE_UNIT}) -ge {FAILURES}"
        wait_until(lambda: cluster.run("app1", f"{failed} && echo failed"), 60)
        cluster.run("app1", f"touch {NEEDED_FILE}")
        wait_until_ready(cluster, "app1")
    finally:
        cluster.run("app1", f"rm -f {NEED} {NEEDED_FILE} && systemctl daemon-reload")
        # A later test's verification would report these crashes for ten minutes.
        cluster.run("app1", "journalctl --rotate && journalctl --quiet --vacuum-size=1")
