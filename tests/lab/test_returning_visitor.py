"""A run fails if a session doesn't survive it, and its test visitors don't lock their user out."""

import json
from contextlib import ExitStack

import pytest

from lab.counting import User, counter_data
from lab.topology import Topology
from tests.lab.agreement import KEPT
from tests.lab.polling import polling
from tests.lab.rig import WORKER, Rig
from tests.lab.updates import offer_kernel, without_debians_updates

NAME = f"session-returning{WORKER}"
ONE_VM = Topology(NAME, "bookworm", {"app": 1})
CLUSTERED = "session_profile=clustered"
LOST = "A returning visitor has lost its session."
ONE_USER = [
    {"post": "/login", "form": {"username": "smoke", "password": "secret"}},
    {"get": "/", "shows": "Hello smoke"},
]
# This session works only in the JVM that has made it.
TICKET = [{"get": "/ticket"}, {"get": "/ticket", "shows": "valid"}]


def environment(**variables):
    return f"app_environment={json.dumps(variables)}"


def failed_output(rig, *data, **options):
    outcome = rig.deploy(*data, **options)
    assert outcome.exit_code == 1, outcome.output
    return outcome.output


def advised_setting(output):
    return output.rpartition("`--data ")[2].partition("`")[0]


def test_restart_that_would_log_visitors_out_is_undone():
    app = (*counter_data("4"), "restarts=in_place")
    renamed = (*app, environment(SERVER_SERVLET_SESSION_COOKIE_NAME="OTHER"))
    with Rig(ONE_VM).running() as rig:
        rig.deploy_well(*app)
        user = User(rig.address("app1")).log_in()
        output = rig.deploy_well(*app, "release_label=second").output
        assert f"1 moved, 0 still on the old release, 0 ended. {KEPT}." in output

        # The new JVM loads every session, so only a visitor notices that it finds none.
        output = failed_output(rig, *renamed)
        assert "an unknown number ended. A returning visitor lost its session." in output
        assert "Rolled back: app1." in output and user.is_logged_in()

        output = rig.deploy_well(*renamed, advised_setting(output)).output
        assert "A returning visitor lost its session." in output and not user.is_logged_in()


def test_swap_stops_before_the_cutover_if_a_session_works_in_one_jvm_only():
    app = (*counter_data("4"), f"journey={json.dumps(TICKET)}")
    with Rig.of(NAME, "bookworm").running() as rig:
        rig.deploy_well(*app)
        user = User(rig.address("lb1"))
        user.ask("GET", "/ticket")
        output = failed_output(rig, *app, CLUSTERED)
        assert "a session from app1 fails on app2" in output and "a ticket of another JVM" in output
        assert "0 ended. 2 returning visitors kept their sessions." in output
        rig.deploy_well(*app, advised_setting(output))
        assert {user.ask("GET", "/ticket") for _ in range(4)} == {"valid"}


def test_swap_stops_before_the_cutover_if_a_moved_session_fails():
    app = (*counter_data("4"), f"journey={json.dumps(TICKET)}")
    with Rig(ONE_VM).running() as rig:
        rig.deploy_well(*app)
        user = User(rig.address("app1"))
        user.ask("GET", "/ticket")
        output = failed_output(rig, *app, CLUSTERED)
        assert "a test session that has moved fails on app1" in output
        assert KEPT in rig.deploy_well(*app, CLUSTERED, advised_setting(output)).output
        assert user.ask("GET", "/ticket") == "valid"


@pytest.mark.sweep
def test_second_watch_finds_a_page_that_fails_with_moved_sessions():
    app = (*counter_data("4"), 'trusted_proxies=["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"]')
    with Rig(ONE_VM).running() as rig:
        rig.deploy_well(*app)
        address = rig.address("app1")
        with ExitStack() as visitors:
            # The watch leaves out the client with the most errors.
            for number in (1, 2, 3):
                cookie = User(address).log_in().cookie
                headers = {"Cookie": cookie, "X-Forwarded-For": f"192.0.2.{number}"}
                visitors.enter_context(polling(f"http://{address}/ticket", headers=headers))
            output = failed_output(rig, *app, CLUSTERED, "watch_seconds=15")
        assert "/ticket" in output.partition("Watch the moved sessions")[2], output
        assert "Rolled back: app1." in output and "sessions moved out of Redis: 3" in output
        user = User(address)
        assert {user.ask("GET", "/ticket") for _ in "12"} == {"valid"}
        assert user.cookie.startswith("JSESSIONID=")


@pytest.mark.sweep
def test_drain_fails_if_it_logs_visitors_out():
    app = (*counter_data("4"), "linger=1h")
    renamed = (*app, environment(SERVER_SERVLET_SESSION_COOKIE_NAME="OTHER"), "handover=false")
    with Rig(ONE_VM).running() as rig:
        rig.deploy_well(*app)
        # The host stops the old slot as soon as its only visitor, the returning one, has left.
        assert f", 0 ended. {KEPT}" in rig.deploy_well(*app, "release_label=second").output
        user = User(rig.address("app1")).log_in()
        assert KEPT in rig.deploy_well(*renamed).output and user.is_logged_in()
        assert LOST in failed_output(rig, *renamed, script="drain.py")
        assert not user.is_logged_in()


@pytest.mark.light
def test_rotate_and_patch_fail_if_redis_comes_back_empty():
    folder = "/etc/systemd/system/redis-server.service.d"
    forgetful = "[Service]\nExecStartPre=+/usr/bin/find /var/lib/redis -mindepth 1 -delete"
    with Rig.of(NAME, "bookworm", servers=1, light=True).running() as rig:
        rig.deploy_well()
        rig.run("redis1", f"echo '{forgetful}' >{folder}/forgets.conf && systemctl daemon-reload")
        restart = f"docker exec {rig.container('redis1').name} systemctl restart redis-server"
        assert LOST in failed_output(rig, f"before_roll={restart}", script="rotate.py")
        assert KEPT in rig.deploy_well(script="rotate.py").output
        with without_debians_updates(rig):
            offer_kernel(rig, "redis1")
            assert LOST in failed_output(rig, "allow_downtime=true", script="patch.py")


@pytest.mark.parametrize("refuses", ["true", pytest.param("false", marks=pytest.mark.sweep)])
def test_app_with_one_session_per_user_passes_every_command(refuses):
    journey = f"journey={json.dumps(ONE_USER)}"
    app = (*counter_data("4"), journey, environment(LOGINS_REFUSE=refuses), "watch_seconds=2")
    with Rig(ONE_VM).running() as rig:
        rig.deploy_well(*app)
        user = User(rig.address("app1")).log_in()
        for script, *data in (
            ("deploy.py", "release_label=second"),
            ("rollback.py",),
            ("deploy.py", CLUSTERED),
            ("rotate.py", CLUSTERED),
            ("deploy.py",),
        ):
            output = rig.deploy_well(*app, *data, script=script).output
            assert f"0 ended. {KEPT}" in output and user.is_logged_in(), output
            rig.verify_well(*app, *data, only="sessions")
