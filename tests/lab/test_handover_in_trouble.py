"""Handovers that are interrupted or refused, and state outside the sessions; in this order."""

import re

import pytest

from lab.counting import User, counter_data, counter_jar
from tests.lab import releases
from tests.lab.agreement import NO_LOSS
from tests.lab.counters import counting
from tests.lab.interrupting import killed_at
from tests.lab.rig import WORKER, Rig, wait_until
from tests.lab.test_handover import assert_all_have_moved, edition

APP = counter_data("2.7")
# Nobody logs in there: it only makes Spring Boot set up its store of tokens.
OAUTH2 = {"SPRING_SECURITY_OAUTH2_CLIENT_REGISTRATION_GITHUB_CLIENTID": "unused"}


@pytest.fixture(scope="module")
def rig():
    with Rig.of(f"session-handover-trouble{WORKER}", "bookworm", servers=1).running() as rig:
        rig.deploy_well(*APP)
        yield rig


def assert_unharmed(visitors):
    assert not (visitors.failures or visitors.lost_sessions or visitors.lost_updates), str(visitors)


def assert_next_login_displaces(user):
    assert user.is_logged_in()
    again = User(user.address, user.name).log_in()
    assert again.is_logged_in() and not user.is_logged_in()


def test_draining_slot_with_only_test_visitors_is_free_for_the_next_release(rig):
    rig.verify_well(*APP)
    rig.deploy_well(*APP, *edition("first"), "linger=1h")
    output = rig.deploy_well(*APP, *edition("a"), "linger=1h").output
    assert "Requests for " not in output and ", 0 ended." in output, output


def test_killed_run_a_crash_and_a_reboot_of_the_load_balancer_lose_nothing(rig):
    address = rig.address("lb1")
    leaving, displaced, idle = (User(address).log_in() for _ in range(3))
    with counting(address, users=8) as visitors:
        assert killed_at(rig, "Watch the release", *APP, *edition("b"), "watch_seconds=120")
        assert rig.run("app1", "stat -c %a /var/lib/session-cluster-sessions/*@both/*") == "700\n"
        leaving.ask("POST", "/logout")
        User(address, displaced.name).log_in()
    process = rig.slots()["active"]["process"]
    rig.run("app1", f"kill -KILL {process}; tail --pid={process} -f /dev/null")
    assert not leaving.is_logged_in() and not displaced.is_logged_in()
    for user in visitors.users:
        user.count_up()
    rig.container("lb1").restart()
    wait_until(lambda: not rig.run("app1", "ls -A /var/lib/session-cluster-sessions/*@both"))
    wait_until(lambda: User(address).ask("GET", "/"))
    for user in visitors.users:
        user.count_up()
    assert_unharmed(visitors)
    assert_all_have_moved(rig, visitors, "b")
    assert not leaving.is_logged_in() and not displaced.is_logged_in()
    assert_next_login_displaces(idle)


def test_release_that_cannot_load_the_sessions_names_the_class_and_is_watched(rig, tmp_path):
    new = releases.with_renamed_class(
        tmp_path / "a.jar", counter_jar("2.7"), "counter/Tally", "Total"
    )
    with counting(rig.address("lb1"), users=4) as visitors:
        output = rig.deploy_well(*APP, new, *edition("c"), "watch_seconds=2").output
        assert (
            "drains instead, because the release cannot load the class kit.counter.Tally" in output
        )
        assert "Watch the release" in output and "draining" in rig.slots()
        assert {user.edition for user in visitors.users} == {"b"}
        rig.deploy_well(*APP, script="rollback.py")
        assert_all_have_moved(rig, visitors, "b")
    assert_unharmed(visitors)


def test_release_that_fails_on_a_moved_test_session_gets_no_real_one(rig):
    with counting(rig.address("lb1"), users=2) as visitors:
        output = rig.deploy_well(*APP, *edition("strict", OWN_SESSIONS_ONLY="true")).output
        assert "drains instead, because a test visitor's session fails" in output, output
        assert re.search(r"Sessions: 0 moved, [1-9]\d* still on the old release, 0 ended", output)
        assert {user.edition for user in visitors.users} == {"b"}
        rig.deploy_well(*APP, script="rollback.py")
        assert_all_have_moved(rig, visitors, "b")
    assert_unharmed(visitors)


def test_swaps_after_a_release_with_linger_and_a_restart_in_place_end_no_session(rig):
    app, idle = (*APP, "linger=1h", "firewall=on"), User(rig.address("lb1")).log_in()
    with counting(idle.address, users=4) as visitors:
        for more in (edition("d"), ["session_profile=clustered"], edition("d")):
            output = rig.deploy_well(*app, *more).output
            assert NO_LOSS in output and ", 0 ended." in output, output
            assert "draining" in rig.slots()
            visitors.join(users=2, parallel=1)
        in_place = (*app, *edition("e"), "restarts=in_place")
        assert NO_LOSS in rig.deploy_well(*in_place).output
        rig.verify_well(*in_place, only="firewall")
    assert_unharmed(visitors)
    assert_next_login_displaces(idle)
    rig.stop_draining(*app)


def test_app_with_oauth2_tokens_in_memory_drains(rig):
    with counting(rig.address("lb1"), users=2) as visitors:
        output = rig.deploy_well(*APP, *edition("f", **OAUTH2)).output
    assert "keeps OAuth2 tokens in memory" in output and "draining" in rig.slots()
    assert_unharmed(visitors)
