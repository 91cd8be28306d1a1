"""Swaps that go wrong: the app doesn't fit, Redis is full, a JVM crashes, or the release fails.

Only a crash of the JVM that has them in its memory may end sessions.
"""

import json
import shlex

import pytest

from lab.counting import User, counter_data
from lab.story import ask_redis
from lab.topology import Topology
from session_cluster.shared.cluster.paths import Paths
from tests.apps.redis_beans import UNUSED, Variants
from tests.lab.counters import environment
from tests.lab.interrupting import started_deploy
from tests.lab.rig import STICKY, Rig, wait_until
from tests.lab.summaries import returning_visitors_in, sessions_in
from tests.lab.twin_sites import CLUSTERED, assert_one_jvm_per_server, twin_sites

pytestmark = pytest.mark.sweep

COUNTER = counter_data("4")
WITHOUT_LOGIN = [{"get": "/note?text={unique}"}, {"get": "/note", "shows": "{unique}"}]
# This session works only in the JVM that has made it.
TICKET = [{"get": "/ticket"}, {"get": "/ticket", "shows": "valid"}]


def output_of_failed_deploy(rig, *data):
    outcome = rig.deploy(*COUNTER, *data)
    assert outcome.exit_code == 1, outcome.output
    return outcome.output


def crash_during_the_move(site, profile):
    """Swap, and kill the new JVM when Redis has gained or lost twenty keys.

    Return the run's output, and the visitors whose sessions were in Redis at the crash.
    """
    rig, data = site.rig, (*site.settings, f"session_profile={profile}", "watch_seconds=5")
    keys = f"$(REDISCLI_AUTH=$(cat {Paths.redis_admin_password_file}) redis-cli dbsize)"
    with started_deploy(rig, *data, until="Watch") as deploy:
        (slot,) = (each for each in rig.slots().values() if each["store"] == profile)
        script = f"""
            before={keys}
            until moved=$(({keys} - before)); [ ${{moved#-}} -ge 20 ]; do sleep 0.01; done
            kill -9 {slot["process"]}
        """
        rig.run("app1", shlex.join(["timeout", "120", "sh", "-c", script]))
        in_redis = ask_redis(rig, "KEYS spring:session:sessions:*")
        output = "".join(deploy.lines())
    stored = [visitor for visitor in site.logged_in if visitor.session_id in in_redis]
    assert 0 < len(stored) < len(site.logged_in), "the crash has missed the move"
    wait_until(lambda: "not ready" not in rig.status().output)
    return output, stored


class TestAppThatDoesNotFit:
    """One user stays logged in through all attempts."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-unfit-app", "bookworm", servers=1).running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def user(cls, rig):
        return User(rig.address("lb1")).log_in()

    def test_site_opens_in_sticky(self, rig):
        rig.deploy_well(*COUNTER)
        assert_one_jvm_per_server(rig, "sticky")

    def test_unserializable_attribute_stops_even_a_swap_that_moves_no_session(self, rig, user):
        unfit = User(user.address).log_in()
        unfit.ask("GET", "/note?text=lock")
        assert "java.lang.Object" in output_of_failed_deploy(rig, CLUSTERED, "handover=false")
        assert rig.slots()["active"]["store"] == "sticky" and unfit.is_logged_in()
        unfit.ask("POST", "/logout")

    @pytest.mark.parametrize("restarts", ["side_by_side", "in_place"])
    def test_serializer_that_cannot_read_a_login_stops_the_swap(self, rig, user, restarts):
        with_json = environment(JSON="plain"), f"journey={json.dumps(WITHOUT_LOGIN)}"
        output = output_of_failed_deploy(rig, *with_json, CLUSTERED, f"restarts={restarts}")
        assert "SPRING_SECURITY_CONTEXT" in output, output
        assert rig.slots()["active"]["store"] == "sticky" and user.is_logged_in()

    def test_session_that_fails_after_its_move_stops_the_swap(self, rig, user):
        journey = f"journey={json.dumps(TICKET)}"
        # A deploy that changes the journey doesn't test the move.
        rig.deploy_well(*COUNTER, journey)
        assert "/ticket" in output_of_failed_deploy(rig, journey, CLUSTERED)
        assert rig.slots()["active"]["store"] == "sticky" and user.is_logged_in()

    def test_sessions_stay_in_memory_while_redis_is_full(self, rig, user):
        rig.deploy_well(*COUNTER, CLUSTERED, "linger=1h")
        room = ask_redis(rig, "CONFIG GET maxmemory").split('"')[-2]
        ask_redis(rig, "CONFIG SET maxmemory 1")
        outcome = rig.deploy(*COUNTER, CLUSTERED, script="drain.py")
        ask_redis(rig, f"CONFIG SET maxmemory {room}")
        assert outcome.exit_code == 1 and set(returning_visitors_in(outcome.output)) == {True}
        assert rig.slots()["draining"]["store"] == "sticky" and user.is_logged_in()

    def test_next_deploy_moves_them(self, rig, user):
        rig.deploy_well(*COUNTER, CLUSTERED)
        assert_one_jvm_per_server(rig, "clustered")
        assert user.is_logged_in()

    def test_app_with_its_own_data_keeps_redis_in_the_swap_back(self, rig, user, tmp_path):
        jar = Variants(tmp_path, "4").having(*UNUSED, "Stock")
        rig.deploy_well(*COUNTER, f"app_jar={jar}", STICKY)
        assert rig.slots()["active"]["store"] == "sticky" and user.is_logged_in()
        assert "7" in ask_redis(rig, "GET shop:stock")


class TestCrashes:
    """On one VM, the new JVM crashes in the middle of each move. The visitors are twins.py's."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig(Topology("sweep-swap-crashes", "bookworm", {"app": 1})).running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def site(cls, rig, tmp_path_factory):
        with twin_sites(rig, tmp_path_factory.mktemp("shop"), "4") as site:
            yield site

    def test_shop_opens_in_sticky(self, site):
        site.deploy_well()
        site.log_in(150)
        site.log_out(4)

    def test_crash_during_the_move_into_redis_ends_no_session(self, rig, site):
        crash_during_the_move(site, "clustered")
        site.log_out(4)
        site.deploy_well(CLUSTERED)
        assert_one_jvm_per_server(rig, "clustered")
        site.assert_visitors_notice_nothing()

    def test_crash_during_the_move_out_of_redis_ends_only_sessions_in_memory(self, rig, site):
        output, site.logged_in = crash_during_the_move(site, "sticky")
        assert sessions_in(output).ended != 0
        site.log_out(4)
        site.deploy_well(STICKY)
        assert_one_jvm_per_server(rig, "sticky")
        site.assert_visitors_notice_nothing()


class TestRestartsInPlace:
    """Two servers that can't run two JVMs give up Redis. The visitors are twins.py's."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-swap-in-place", "bookworm").running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def site(cls, rig, tmp_path_factory):
        with twin_sites(rig, tmp_path_factory.mktemp("shop"), "4", restarts="in_place") as site:
            yield site

    def test_shop_opens_in_clustered(self, site):
        site.deploy_well(CLUSTERED)
        site.log_in(13)
        site.log_out(1)

    def test_sessions_return_to_redis_if_the_release_does_not_start(self, rig, site):
        with site.busy_shoppers():
            outcome = site.failed_deploy(STICKY, environment(LOGINS_MOST="many"))
        assert sessions_in(outcome.output).ended == 0
        assert_one_jvm_per_server(rig, "clustered")
        site.assert_visitors_notice_nothing()

    def test_swap_to_sticky_moves_every_session(self, rig, site):
        with site.busy_shoppers():
            outcome = site.deploy_well(STICKY)
        assert sessions_in(outcome.output).moved == len(site.logged_in)
        assert_one_jvm_per_server(rig, "sticky")
        rig.verify_well(*site.settings)
        assert site.deploy_well().changed == {}

    def test_sessions_stay_with_their_server_in_a_release_without_redis(self, rig, site):
        rig.run("redis1", "systemctl stop redis-server")
        with site.busy_shoppers():
            site.deploy_well("release_label=next", "restarts=side_by_side")
        site.assert_visitors_notice_nothing()
