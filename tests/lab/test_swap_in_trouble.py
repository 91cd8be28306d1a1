"""A swap to `clustered` that is refused or can't finish loses no session."""

import json

import pytest

from lab.counting import User, counter_data
from lab.story import ask_redis
from tests.lab.agreement import KEPT
from tests.lab.following import follow
from tests.lab.rig import WORKER, Rig, wait_until

CLUSTERED = "session_profile=clustered"
NAME = f"session-swap{WORKER}"
WITHOUT_LOGIN = [{"get": "/note?text={unique}"}, {"get": "/note", "shows": "{unique}"}]
SWEEP = pytest.mark.sweep


def app_data(boot, **environment):
    return *counter_data(boot), f"app_environment={json.dumps({'CSRF': 'true', **environment})}"


def assert_one_jvm_per_server(rig):
    for server in rig.members("app"):
        assert list(rig.slots(server)) == ["active"]
        assert rig.run(server, "pgrep -c java") == "1\n"


def test_swap_in_trouble_loses_no_session():
    app = app_data("4")
    with Rig.of(NAME, "bookworm", servers=1).running() as rig:
        rig.deploy_well(*app)
        user, unfit = (User(rig.address("lb1")).log_in() for _ in "12")

        unfit.ask("GET", "/note?text=lock")
        refused = rig.deploy(*app, CLUSTERED, "handover=false")
        assert refused.exit_code == 1 and "new visitors would fail" in refused.output
        assert "java.lang.Object in the attribute note cannot be stored in Redis" in refused.output
        unfit.ask("POST", "/logout")

        # Only the new JVM knows that its serializer can't read a login.
        for restarts in ("side_by_side", "in_place"):
            with_json = (*app_data("4", JSON="plain"), f"journey={json.dumps(WITHOUT_LOGIN)}")
            failed = rig.deploy(*with_json, CLUSTERED, f"restarts={restarts}")
            print(failed.output)
            assert failed.exit_code == 1 and "SPRING_SECURITY_CONTEXT" in failed.output
            assert rig.slots()["active"]["store"] == "sticky" and user.is_logged_in()

        rig.deploy_well(*app, CLUSTERED, "linger=1h")
        assert rig.slots()["draining"]["store"] == "sticky" and user.is_logged_in()
        room = ask_redis(rig, "CONFIG GET maxmemory").split('"')[-2]
        ask_redis(rig, "CONFIG SET maxmemory 1")
        output = rig.deploy_well(*app, CLUSTERED, script="drain.py").output
        assert "Redis is full" in output and KEPT in output, output
        assert user.is_logged_in()
        ask_redis(rig, f"CONFIG SET maxmemory {room}")
        assert "sessions moved into Redis: 1" in rig.deploy_well(*app, CLUSTERED).output
        assert_one_jvm_per_server(rig)

        rig.deploy_well(*app, CLUSTERED, script="rollback.py")
        assert rig.slots()["active"]["store"] == "sticky"
        assert user.is_logged_in() and not unfit.is_logged_in()


@SWEEP
def test_swap_works_once_the_fix_of_an_unserializable_attribute_is_released():
    app, fixed = app_data("2.7"), app_data("2.7", EDITION="fixed")
    with Rig.of(NAME, "bookworm", servers=1).running() as rig:
        rig.deploy_well(*app)
        unfit = User(rig.address("lb1")).log_in()
        unfit.ask("GET", "/note?text=lock")
        refused = rig.deploy(*fixed, CLUSTERED)
        assert refused.exit_code == 1, refused.output
        follow(rig, refused.output, "deploy", *fixed, CLUSTERED)
        user = User(rig.address("lb1")).log_in()
        assert unfit.is_logged_in()
        unfit.ask("POST", "/logout")
        wait_until(lambda: "draining" not in rig.slots())
        rig.deploy_well(*fixed, CLUSTERED)
        assert_one_jvm_per_server(rig)
        assert user.is_logged_in()
