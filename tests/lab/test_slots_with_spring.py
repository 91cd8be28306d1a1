"""Crashes, killed runs, restarts in place, and sessions that Tomcat can't save or load."""

import re

import httpx
import pytest

from tests.apps.test_check import FAULTS, NOTES
from tests.lab import releases
from tests.lab.interrupting import killed_at
from tests.lab.regulars import regulars
from tests.lab.rig import APP, wait_until

STICKY, ALONE = "session_profile=sticky", "without=app2"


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


def test_crash_of_the_draining_slot_leaves_the_active_one_alone(sticky):
    sticky.deploy_well(STICKY, "release_label=next")
    before, process = sticky.started(), sticky.slots()["draining"]["process"]
    with regulars(sticky):
        sticky.run("app1", f"kill -KILL {process}")
        wait_until(lambda: sticky.slots()["draining"]["process"] not in (process, "0"))
    assert sticky.started() == before


def test_single_server_with_files_holds_requests_also_if_the_run_dies(sticky, tmp_path):
    sticky.deploy_well(STICKY, ALONE)
    sticky.run("app1", f"touch /var/lib/{APP}/upload")
    try:
        with regulars(sticky) as visitors:
            output = sticky.deploy_well(STICKY, ALONE, "release_label=files").output
            assert "app1 restarts in place: the app has files" in output
            assert "wait for one restart" in output
            bad = releases.that_answers_500(tmp_path / "bad.jar")
            assert killed_at(sticky, "Run the health checks", STICKY, ALONE, bad)
            # They are served when the hosts have given up on the run.
            visitors.join()
    finally:
        sticky.run("app1", f"rm /var/lib/{APP}/upload")
    assert sticky.releases()["app1"].endswith("-files")


@pytest.mark.parametrize("fault", ["unsaveable", "unserializable", "unloadable"])
def test_sessions_that_a_restart_would_end_are_drained_or_counted(sticky, fault, tmp_path):
    profile = "unsaved" if fault == "unloadable" else fault
    app = (
        STICKY,
        ALONE,
        f"app_jar={FAULTS}",
        NOTES,
        f"spring_profiles={profile}",
        "readiness_path=/",
    )
    sticky.deploy_well(*app)
    sticky.stop_draining(*app)
    new = releases.with_renamed_class(tmp_path / "new.jar", FAULTS, "faults/Pad", "Pod")
    with regulars(sticky, *app, lost=4) as visitors:
        sticky.deploy_well(*app, new, "linger=15s")
        wait_until(lambda: sticky.slots()["draining"]["is_past"])
        sticky.run("app1", f"flock /var/lib/session-cluster/{APP}/step true")
        visitors.assert_unharmed()
        output = sticky.deploy_well(*app, script="drain.py").output
        # With the test visitor's. Tomcat gives up at the first session that it can't load.
        assert int(re.search(r"sessions kept: \d+, lost: (\d+)", output)[1]) >= 5, output
        assert ("Sessions that end: 5 on app1" in output) == (fault != "unloadable")


def test_patch_keeps_the_sessions_of_both_slots_over_a_reboot(sticky):
    with regulars(sticky) as visitors:
        sticky.deploy_well(STICKY, "release_label=patched")
        visitors.join()
        sticky.run("app1", "touch /run/reboot-required")
        output = sticky.deploy_well(STICKY, "patch_updates=security", script="patch.py").output
    assert "reboots" in output and "sessions that can't be saved: 0" in output


def test_app_with_a_log_file_runs_twice_only_for_sessions_that_cannot_be_loaded(sticky, tmp_path):
    log = f'spring_properties={{"logging.file.name": "/var/log/{APP}/app.log"}}'
    app = (
        STICKY,
        ALONE,
        f"app_jar={FAULTS}",
        NOTES,
        "spring_profiles=unsaved",
        "readiness_path=/",
        log,
    )
    sticky.deploy_well(*app)
    sticky.stop_draining(*app)
    new = releases.with_renamed_class(tmp_path / "new.jar", FAULTS, "faults/Pad", "Pod")
    with regulars(sticky, *app):
        output = sticky.deploy_well(*app, new).output
    assert "the app writes a log file" in output and "drains its sessions instead" in output


def test_sessions_begun_with_401_survive_with_only_the_session_cookie(sticky):
    app = (STICKY, f"app_jar={FAULTS}", NOTES, "spring_profiles=unsaved", "readiness_path=/")
    cookies = []
    for label in ("first", "second", "hotfix"):
        sticky.deploy_well(*app, f"release_label={label}")
        for _ in range(4):
            challenge = httpx.post(f"{sticky.url}/challenge", trust_env=False, timeout=60)
            assert challenge.status_code == 401
            cookies.append(f"JSESSIONID={challenge.cookies['JSESSIONID']}")
        # A cross-site POST has no affinity cookie if that is SameSite=Lax.
        for cookie in cookies:
            with sticky.client() as client:
                assert client.post("/challenge", headers={"Cookie": cookie}).status_code == 200
