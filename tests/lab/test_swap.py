"""The flag works in both directions, and visitors can't tell.

Two shops begin in `sticky`, with a JAR that lacks Spring Session. Their visitors log in, fill a
cart and send CSRF tokens. They send each request also to a copy of the shop that nobody touches,
and must get the same response from both. A visitor who has logged out must stay logged out.
"""

import signal
from contextlib import ExitStack

import httpx
import pytest

from lab.topology import Topology
from tests.lab.counters import assert_unharmed, counting, environment
from tests.lab.host_faults import rebooted
from tests.lab.interrupting import started_deploy
from tests.lab.reports import report_in
from tests.lab.rig import STICKY, Rig, wait_until
from tests.lab.summaries import failed_requests_in, returning_visitors_in, sessions_in
from tests.lab.twin_sites import CLUSTERED, assert_one_jvm_per_server, twin_sites

pytestmark = pytest.mark.thorough

# The visitors who arrive for each killed swap, and count up.
COUNTERS = 6


def kill_deploy_during_the_move(site, profile):
    """Kill the run as soon as a JVM has the order to move sessions into or out of Redis."""
    order = "move" if profile == CLUSTERED else "take"
    has_order = f"grep -qs '^{order} ' /etc/*/move"
    with started_deploy(site.rig, *site.settings, profile, until="Move the sessions") as deploy:
        site.rig.run("app1", f'timeout 60 sh -c "until {has_order}; do sleep 0.02; done"')
        deploy.send(signal.SIGKILL)
    assert "draining" in site.rig.slots()


def assert_run_reports_no_harm(outcome):
    sessions = sessions_in(outcome.output)
    assert (sessions.staying, sessions.ended) == (0, 0)
    assert failed_requests_in(outcome.output) == 0
    assert set(returning_visitors_in(outcome.output)) == {True}


class TestOneVm:
    """Spring Boot 2.7 restarts in place. It has a context path, its own cookie name, and JSON."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig(Topology("story-swap-one-vm", "bookworm", {"app": 1})).running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def site(cls, rig, tmp_path_factory):
        app = ("2.7", "json=with-logins", "server.servlet.session.cookie.name=DESK")
        folder = tmp_path_factory.mktemp("shop")
        with twin_sites(rig, folder, *app, context_path="/shop", restarts="in_place") as site:
            yield site

    def test_shop_opens_on_one_vm(self, rig, site):
        site.deploy_well(site.jar_without_spring_session)
        assert_one_jvm_per_server(rig, "sticky")

    def test_one_deploy_adds_spring_session_and_moves_everybody_into_redis(self, rig, site):
        site.log_in(8)
        site.log_out(1)
        with site.busy_shoppers():
            outcome = site.deploy_well(CLUSTERED)
        assert_run_reports_no_harm(outcome)
        assert sessions_in(outcome.output).moved == len(site.logged_in)
        assert_one_jvm_per_server(rig, "clustered")
        site.assert_visitors_notice_nothing()

    def test_rollback_moves_everybody_back_to_the_jar_without_spring_session(self, rig, site):
        site.log_in(4)
        site.log_out(1)
        with site.busy_shoppers():
            outcome = site.deploy_well(CLUSTERED, script="rollback.py")
        assert_run_reports_no_harm(outcome)
        assert sessions_in(outcome.output).moved == len(site.logged_in)
        assert_one_jvm_per_server(rig, "sticky")
        site.assert_visitors_notice_nothing()

    def test_reboot_keeps_the_logins_and_the_logouts(self, rig, site):
        site.log_out(1)
        with rebooted(rig, "app1", "nginx"):
            pass
        wait_until(lambda: httpx.get(site.urls[0], timeout=60).status_code < 500)
        site.assert_visitors_notice_nothing()

    def test_unplanned_logout_of_everybody_is_undone_though_losses_are_allowed(self, rig, site):
        # The new JVM loads every session, but no visitor's cookie would lead to one.
        other_cookie = environment(SERVER_SERVLET_SESSION_COOKIE_NAME="OTHER")
        revision = rig.slots()["active"]["revision"]
        outcome = site.failed_deploy(
            site.jar_without_spring_session, other_cookie, "allow_session_loss=true"
        )
        assert "reads OTHER" in outcome.output and "accept_differences" in outcome.output
        assert rig.slots()["active"]["revision"] == revision
        site.assert_visitors_notice_nothing()


class TestTwoServers:
    """Spring Boot 4 runs side by side, and names its cookie in a bean. Both swaps get killed.

    Further visitors count up in their sessions, and keep only the first cookie that they get.
    """

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("story-swap", "bookworm").running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def site(cls, rig, tmp_path_factory):
        folder = tmp_path_factory.mktemp("shop")
        with twin_sites(rig, folder, "4", "cookie.bean=DESK_SESSION") as site:
            yield site

    def test_shop_opens_on_two_servers(self, rig, site):
        site.deploy_well(site.jar_without_spring_session)
        assert_one_jvm_per_server(rig, "sticky")

    def test_next_deploy_finishes_a_killed_swap_to_clustered(self, rig, site):
        site.log_in(40)
        with site.busy_shoppers(), counting(rig.address("lb1"), COUNTERS, parallel=1) as counters:
            kill_deploy_during_the_move(site, CLUSTERED)
            site.log_out(4)
            site.log_in(4)
            site.deploy_well(CLUSTERED)
        assert_unharmed(counters)
        assert_one_jvm_per_server(rig, "clustered")
        site.assert_visitors_notice_nothing()

    def test_next_deploy_finishes_a_killed_swap_back_to_sticky(self, rig, site):
        with site.busy_shoppers(), counting(rig.address("lb1"), COUNTERS, parallel=1) as counters:
            kill_deploy_during_the_move(site, STICKY)
            site.log_out(4)
            site.log_in(4)
            site.deploy_well(STICKY)
        assert_unharmed(counters)
        assert_one_jvm_per_server(rig, "sticky")
        assert rig.session_keys() == set()
        for server in rig.members("app"):
            rig.run(server, "grep -q 'live [1-9]' /run/*@*/sessions")
        site.assert_visitors_notice_nothing()

    def test_rollback_returns_to_redis_although_the_settings_say_sticky(self, rig, site):
        with site.busy_shoppers():
            outcome = site.deploy_well(STICKY, script="rollback.py")
        assert_run_reports_no_harm(outcome)
        assert "from sticky to clustered" in report_in(outcome.output)["changes"][0]
        # The count includes the test sessions that the killed runs have left behind.
        assert sessions_in(outcome.output).moved >= len(site.logged_in) + 2 * COUNTERS
        assert_one_jvm_per_server(rig, "clustered")
        site.assert_visitors_notice_nothing()

    def test_uploads_that_outlast_the_move_out_of_redis_find_their_sessions(self, rig, site):
        with ExitStack() as uploads:
            for visitor in site.logged_in[-4:]:
                uploads.enter_context(visitor.slow_upload())
            data = (*site.settings, STICKY, "drain_timeout=10")
            with started_deploy(rig, *data, until="Move the sessions") as deploy:
                assert any("sessions moved out of Redis" in line for line in deploy.lines())
                uploads.close()
                assert deploy.finish() == 0
        assert_one_jvm_per_server(rig, "sticky")
        site.assert_visitors_notice_nothing()
