"""A run fails if a session doesn't survive it, and its test visitors don't lock their user out."""

import json

import pytest

from lab.counting import User, counter_data
from lab.topology import Topology
from tests.lab.agreement import KEPT
from tests.lab.rig import WORKER, Rig

NAME = f"session-returning{WORKER}"
ONE_VM = Topology(NAME, "bookworm", {"app": 1})
CLUSTERED = "session_profile=clustered"
ONE_USER = [
    {"post": "/login", "form": {"username": "smoke", "password": "secret"}},
    {"get": "/", "shows": "Hello smoke"},
]
# This session works only in the JVM that has made it.
TICKET = [{"get": "/ticket"}, {"get": "/ticket", "shows": "valid"}]


def environment(**variables):
    return f"app_environment={json.dumps(variables)}"


def failed_output(rig, *data):
    outcome = rig.deploy(*data)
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
