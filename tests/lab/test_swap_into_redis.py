"""The swap to `clustered` takes the sessions along."""

import json

import httpx
import pytest

from lab.counting import User, counter_data
from lab.story import ask_redis
from lab.topology import Topology
from tests.lab.agreement import KEPT, NO_LOSS
from tests.lab.conftest import SEEN
from tests.lab.counters import counting
from tests.lab.following import follow, refusal_of
from tests.lab.rig import WORKER, Rig, wait_until

CLUSTERED = "session_profile=clustered"
NAME = f"session-swap{WORKER}"
TWO_SERVERS = Topology(NAME, "bookworm", {"lb": 1, "app": 2, "redis": 1})
ONE_SMALL_VM = Topology(NAME, "bookworm", {"app": 1}, memory_gb=1)
WITHOUT_LOGIN = [{"get": "/note?text={unique}"}, {"get": "/note", "shows": "{unique}"}]
SWEEP = pytest.mark.sweep


def app_data(boot, **environment):
    return *counter_data(boot), f"app_environment={json.dumps({'CSRF': 'true', **environment})}"


def accepts_token(user, token):
    headers = {"Cookie": user.cookie, "X-CSRF-TOKEN": token}
    return httpx.put(f"http://{user.address}/note", headers=headers, timeout=60).status_code == 200


def assert_one_jvm_per_server(rig):
    for server in rig.members("app"):
        assert list(rig.slots(server)) == ["active"]
        assert rig.run(server, "pgrep -c java") == "1\n"


def kill_each_jvm(rig):
    for server in rig.members("app"):
        slot = rig.slots(server)["active"]
        rig.run(server, f"kill -9 {slot['process']}")
        url = f"http://{rig.address(server)}:{slot['port']}/"
        wait_until(lambda url=url: httpx.get(url).text == "nobody")


@pytest.mark.parametrize(
    ("boot", "topology", "restarts"),
    [
        pytest.param("4", TWO_SERVERS, "auto", id="4, two servers"),
        pytest.param("2.7", ONE_SMALL_VM, "in_place", id="2.7, 1 GB, in place"),
        pytest.param("2.7", TWO_SERVERS, "auto", id="2.7, two servers", marks=SWEEP),
        pytest.param("4", TWO_SERVERS, "in_place", id="4, two servers, in place", marks=SWEEP),
        pytest.param("4", ONE_SMALL_VM, "auto", id="4, 1 GB", marks=SWEEP),
    ],
)
def test_forty_visitors_go_through_the_swap_and_a_kill_of_each_jvm(
    boot, topology, restarts, request
):
    app = (*app_data(boot), f"restarts={restarts}")
    with Rig(topology).running() as rig:
        rig.deploy_well(*app)
        address = rig.address(topology.hosts[0].name)
        idle = [User(address).log_in() for _ in range(20)]
        tokens = [user.ask("GET", "/token") for user in idle]
        # Spring Session itself loses the updates of parallel requests.
        with counting(address, users=20, parallel=1) as busy:
            output = rig.deploy_well(*app, CLUSTERED, "watch_seconds=3").output
        request.node.user_properties.append((SEEN, f"{request.node.callspec.id}: {busy}"))
        assert NO_LOSS in output and ", 0 ended." in output
        assert "returning visitor" in output and "Sessions were not" not in output, output
        assert ("Watch the moved sessions" in output) == ("blue-green" in output)
        assert "may change these attributes in place: tally." in output
        assert not busy.failures and (busy.lost_sessions, busy.lost_updates) == (0, 0), str(busy)
        assert_one_jvm_per_server(rig)

        kill_each_jvm(rig)
        # Twice, because the servers take turns.
        assert all(accepts_token(*pair) for pair in zip(idle, tokens, strict=True) for _ in "12")
        assert all(user.is_logged_in() for user in idle)
        for user in busy.users:
            user.count_up()
            assert user.counts == list(range(1, len(user.counts) + 1)) and not user.lost_at
        assert rig.deploy_well(*app, CLUSTERED).changed == {}


def test_swap_in_trouble_loses_no_session():
    app = app_data("4")
    with Rig.of(NAME, "bookworm", servers=1).running() as rig:
        rig.deploy_well(*app)
        user, unfit = (User(rig.address("lb1")).log_in() for _ in "12")

        unfit.ask("GET", "/note?text=lock")
        refused = rig.deploy(*app, CLUSTERED)
        assert refused.exit_code == 1 and "--data handover=false" in refused.output
        assert "java.lang.Object in the attribute note cannot be serialized" in refused.output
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
        advice = refusal_of(rig, *fixed, CLUSTERED)
        follow(rig, advice, "deploy", *fixed, CLUSTERED)
        user = User(rig.address("lb1")).log_in()
        assert unfit.is_logged_in()
        unfit.ask("POST", "/logout")
        wait_until(lambda: "draining" not in rig.slots())
        rig.deploy_well(*fixed, CLUSTERED)
        assert_one_jvm_per_server(rig)
        assert user.is_logged_in()
