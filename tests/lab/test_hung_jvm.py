"""One of two real JVMs stops answering: its host restarts it, but only if it hangs."""

from time import monotonic

import httpx
import pytest

from lab import commands
from session_cluster.verify.target import open_target
from tests.lab import releases
from tests.lab.browsers import browsing
from tests.lab.rig import ACTIVE_UNIT, APP, WORKER, Rig, wait_until


@pytest.fixture(scope="module")
def jar(tmp_path_factory):
    return releases.with_fault(tmp_path_factory.mktemp("jar") / "app.jar", "none")


@pytest.fixture(scope="module")
def rig(jar):
    with Rig.of(f"session-hung{WORKER}", "bookworm").running() as rig:
        rig.deploy_well(*jar)
        yield rig


@pytest.fixture
def noted(rig):
    wait_until(lambda: httpx.get(f"{rig.app_url('app1')}/actuator/health/readiness").is_success)
    with (
        open_target(
            str(commands.LAB_INVENTORY), (), commands.lab_environment(rig.topology)
        ) as site,
        browsing(site, ["/image"], patience=10, count=8) as noted,
    ):
        yield noted
    assert not noted.sessions_lost


def cause(rig, fault):
    httpx.get(f"{rig.app_url('app1')}/fault/{fault}", timeout=30).raise_for_status()


@pytest.mark.parametrize("fault", ["database", "queue"])
def test_jvm_that_waits_for_its_database_or_is_overloaded_stays(rig, noted, fault):
    before = rig.started()
    cause(rig, fault)
    # Twice as many looks as a restart would take.
    looks = f"sed -n 's/^looks //p' /run/session-cluster-{APP}@*/threads"
    first = int(rig.run("app1", looks))
    wait_until(lambda: rig.started() != before or int(rig.run("app1", looks)) > first + 25)
    assert rig.started() == before and noted.errors
    cause(rig, "none")


@pytest.mark.parametrize("fault", ["stopped", "deadlocked", "stuck"])
def test_hung_jvm_restarts_after_a_thread_dump(rig, noted, fault):
    before, began = rig.started(), monotonic()
    if fault == "stopped":
        rig.run("app1", f"kill -STOP {before['app1']}")
    else:
        cause(rig, fault)
    wait_until(lambda: rig.started()["app1"] not in ("0", before["app1"]), 120)
    print(f"{fault}: the last request failed after {max(noted.errors) - began:.1f} s")
    errors, requests = len(noted.errors), noted.requests
    wait_until(lambda: noted.requests > requests + 20)
    assert len(noted.errors) == errors and rig.started()["app2"] == before["app2"]
    rig.run("app1", f"journalctl -u {ACTIVE_UNIT} _PID={before['app1']} | grep 'Full thread dump'")
    assert f"was {fault}, and was restarted" in rig.status("--json").output


def test_hung_jvm_is_left_alone_if_its_restart_is_turned_off(rig, jar):
    before = rig.started()
    rig.deploy_well(*jar, "restart_hung_jvm=false")
    assert rig.started() == before
    rig.run("app1", f"kill -STOP {before['app1']}")
    # Twice as long as a restart would take.
    with pytest.raises(httpx.ReadTimeout):
        httpx.get(rig.app_url("app1"), timeout=45)
    assert rig.started() == before
    rig.run("app1", f"kill -CONT {before['app1']}")
    rig.deploy_well(*jar)
    assert rig.started() == before
