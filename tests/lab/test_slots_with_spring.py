"""Sessions that only a real Tomcat has: begun by an error, or that it can't save or load."""

import re

import httpx
import pytest

from tests.apps.test_check import FAULTS, NOTES
from tests.lab import releases
from tests.lab.regulars import regulars
from tests.lab.removal import ADMIN
from tests.lab.rig import APP, wait_until

STICKY = "session_profile=sticky"


def faults_with(profile):
    return STICKY, f"app_jar={FAULTS}", NOTES, f"spring_profiles={profile}", "readiness_path=/"


def test_sessions_begun_with_401_survive_with_only_the_session_cookie(settled):
    app = faults_with("unsaved")
    sticky, cookies = settled.after_a_deploy(*app, "release_label=first"), []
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


@pytest.mark.one_server
@pytest.mark.parametrize(
    "fault",
    [
        "unserializable",
        *(pytest.param(each, marks=pytest.mark.sweep) for each in ("unsaveable", "unloadable")),
    ],
)
def test_sessions_that_a_restart_would_end_are_drained_or_counted(settled, fault, tmp_path):
    app = faults_with("unsaved" if fault == "unloadable" else fault)
    # The swap to `sticky` would bring along the sessions of earlier tests, and they would count.
    settled.after_a_deploy().run("redis1", f"{ADMIN} flushall")
    sticky = settled.after_a_deploy(*app)
    new = releases.with_renamed_class(tmp_path / "new.jar", FAULTS, "faults/Pad", "Pod")
    with regulars(sticky, *app, lost=4) as visitors:
        sticky.deploy_well(*app, new, "linger=15s")
        wait_until(lambda: sticky.slots()["draining"]["is_past"])
        sticky.run("app1", f"flock /var/lib/session-cluster/{APP}/step true")
        visitors.assert_unharmed()
        output = sticky.deploy_well(*app, script="drain.py").output
        assert re.search(r"because the (class|release cannot load the class) \w+\.", output), output
        assert sticky.slots()["draining"]["revision"] != sticky.slots()["active"]["revision"]
        visitors.assert_unharmed()
        output = sticky.deploy_well(*app, "allow_session_loss=true", script="drain.py").output
        # Only the attempt shows that the active release can't load them.
        planned = "don't move will end" if fault == "unloadable" else "that end: 4 on app1"
        assert planned in output and ", 4 ended." in output, output
        assert "None will end" not in output


@pytest.mark.one_server
def test_app_with_a_log_file_runs_twice_only_for_sessions_that_cannot_be_loaded(settled, tmp_path):
    log = f'spring_properties={{"logging.file.name": "/var/log/{APP}/app.log"}}'
    app = (*faults_with("unsaved"), log)
    sticky = settled.after_a_deploy(*app)
    new = releases.with_renamed_class(tmp_path / "new.jar", FAULTS, "faults/Pad", "Pod")
    with regulars(sticky, *app):
        output = sticky.deploy_well(*app, new).output
    assert "would share the log file" in output and "drains its sessions instead" in output


@pytest.mark.one_server
def test_only_a_run_that_would_move_sessions_inspects_them(settled):
    app = faults_with("unsaveable")
    sticky = settled.after_a_deploy(*app)
    answers = f"find /run/session-cluster-{APP}@* -name inspection"
    sticky.run("app1", f"{answers} -delete")
    with regulars(sticky, *app):
        sticky.status()
        sticky.deploy_well(*app)
        assert not sticky.run("app1", answers)
        output = sticky.deploy_well(*app, "release_label=next").output
    assert re.search(r"drains, because the class \S+ in .* cannot be serialized", output), output
    assert sticky.run("app1", answers)
