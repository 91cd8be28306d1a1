"""Sessions in memory survive crashes of the other slot, killed runs and reboots."""

import json

import pytest

from roles.app.paths import AppPaths
from tests.lab import releases
from tests.lab.interrupting import killed_at
from tests.lab.regulars import regulars
from tests.lab.rig import APP, wait_until
from tests.lab.updates import without_debians_updates

pytestmark = pytest.mark.light
STICKY = "session_profile=sticky"
SUPERVISOR = AppPaths(APP).supervisor_unit


@pytest.mark.one_server
def test_rollback_works_while_the_release_keeps_crashing(sticky):
    before = sticky.started()
    with regulars(sticky):
        sticky.deploy_well(STICKY, "release_label=crashes")
        crash = f"while :; do pkill -KILL -u {APP} -f 'crashe[s]/'; sleep 2; done"
        for name in before:
            sticky.run(name, f'systemd-run -q --unit crashing -p RuntimeMaxSec=300 sh -c "{crash}"')
        try:
            sticky.deploy_well(script="rollback.py")
        finally:
            for name in before:
                sticky.run(name, "systemctl stop crashing")
    assert sticky.started() == before
    assert not any("crashes" in str(sticky.slots(name)) for name in before)


@pytest.mark.one_server
def test_crash_of_the_draining_slot_leaves_the_active_one_alone(sticky):
    sticky.deploy_well(STICKY, "release_label=next")
    before, process = sticky.started(), sticky.slots()["draining"]["process"]
    with regulars(sticky):
        sticky.run("app1", f"kill -KILL {process}")
        wait_until(lambda: sticky.slots()["draining"]["process"] not in (process, "0"))
    assert sticky.started() == before


@pytest.mark.one_server
def test_single_server_with_files_holds_requests_also_if_the_run_dies(sticky, tmp_path):
    sticky.run("app1", f"touch /var/lib/{APP}/upload")
    try:
        with regulars(sticky) as visitors:
            output = sticky.deploy_well(STICKY, "release_label=files").output
            assert "app1 restarts in place: two instances would share the app's files" in output
            assert "wait for one restart" in output
            bad = releases.light_that_answers_500(tmp_path / "bad.jar")
            assert killed_at(sticky, "Run the health checks", STICKY, bad)
            # They are served when the hosts have given up on the run.
            visitors.join()
    finally:
        sticky.run("app1", f"rm /var/lib/{APP}/upload")
    assert sticky.releases()["app1"].endswith("-files")


def test_patch_keeps_the_sessions_of_both_slots_over_a_reboot(sticky):
    with regulars(sticky) as visitors, without_debians_updates(sticky):
        sticky.deploy_well(STICKY, "release_label=patched")
        visitors.join()
        sticky.run("app1", "touch /run/reboot-required")
        output = sticky.deploy_well(STICKY, "patch_updates=security", script="patch.py").output
    assert "reboots" in output and "sessions that can't be saved: 0" in output


@pytest.mark.one_server
def test_root_runs_nothing_with_the_environment_of_the_app(sticky, tmp_path):
    # The loader writes a file for each program that starts with these variables.
    traces = f"/var/cache/{APP}/trace"
    variables = json.dumps({"LD_DEBUG": "files", "LD_DEBUG_OUTPUT": traces})
    try:
        sticky.deploy_well(STICKY, f"app_environment={variables}")
        assert set(sticky.run("app1", f"stat -c %U {traces}.*").split()) == {APP}
        assert sticky.deploy_well(STICKY, f"app_environment={variables}").changed == {}
    finally:
        sticky.run("app1", f"rm -f {traces}.*")


@pytest.mark.one_server
def test_slot_with_sessions_that_the_kit_cannot_see_drains(sticky, tmp_path):
    hidden = releases.light_with_fault(tmp_path / "hidden.jar", "hidden")
    sticky.deploy_well(STICKY, hidden, "allow_session_loss=true")
    process = sticky.slots()["active"]["process"]
    with regulars(sticky):
        sticky.deploy_well(STICKY, hidden, "release_label=next", "linger=15s")
        wait_until(lambda: sticky.run("app1", f"journalctl -u {SUPERVISOR} | grep 'keeps its'"))
    assert sticky.slots()["draining"]["process"] == process
