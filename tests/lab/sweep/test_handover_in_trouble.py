"""Handovers that are killed or can't happen, and JVMs that hang."""

import httpx
import pytest

from lab.counting import User, counter_data, counter_jar
from tests.lab import releases
from tests.lab.browsers import browsing
from tests.lab.counters import COPIES, assert_all_have_moved, assert_unharmed, counting, edition
from tests.lab.interrupting import killed_at
from tests.lab.rig import ACTIVE_UNIT, APP, Rig, wait_until
from tests.lab.summaries import sessions_in
from tests.lab.twin_sites import CLUSTERED

pytestmark = pytest.mark.sweep

COUNTER = counter_data("2.7")
# Nobody logs in there: it only makes Spring Boot set up its store of tokens.
OAUTH2 = {"SPRING_SECURITY_OAUTH2_CLIENT_REGISTRATION_GITHUB_CLIENTID": "unused"}


def assert_next_login_displaces(user):
    assert user.is_logged_in()
    again = User(user.address, user.name).log_in()
    assert again.is_logged_in() and not user.is_logged_in()


def cause(rig, fault):
    httpx.get(f"{rig.app_url('app1')}/fault/{fault}", timeout=30).raise_for_status()


class TestHandovers:
    """Spring Boot 2.7 allows one session per user. Its visitors count up with parallel requests."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-handover", "bookworm", servers=1).running() as rig:
            yield rig

    def test_site_opens(self, rig):
        rig.deploy_well(*COUNTER)
        rig.verify_well(*COUNTER, only="sessions")

    def test_killed_run_a_crash_and_a_reboot_of_the_load_balancer_lose_nothing(self, rig):
        address = rig.address("lb1")
        leaving, displaced, idle = (User(address).log_in() for _ in range(3))
        with counting(address, users=8) as visitors:
            assert killed_at(rig, "Watch the release", *COUNTER, *edition("b"), "watch_seconds=120")
            assert rig.run("app1", f"stat -c %a {COPIES}/*") == "700\n"
            leaving.ask("POST", "/logout")
            User(address, displaced.name).log_in()

        process = rig.slots()["active"]["process"]
        rig.run("app1", f"kill -KILL {process}; tail --pid={process} -f /dev/null")
        assert not leaving.is_logged_in() and not displaced.is_logged_in()
        for user in visitors.users:
            user.count_up()

        rig.container("lb1").restart()
        wait_until(lambda: not rig.run("app1", f"ls -A {COPIES}"))
        wait_until(lambda: User(address).ask("GET", "/"))
        for user in visitors.users:
            user.count_up()
        assert_unharmed(visitors)
        assert_all_have_moved(rig, visitors, "b")
        assert not leaving.is_logged_in() and not displaced.is_logged_in()
        assert_next_login_displaces(idle)

    def test_release_that_lacks_a_class_of_the_sessions_gets_none_of_them(self, rig, tmp_path):
        jar = releases.with_renamed_class(
            tmp_path / "a.jar", counter_jar("2.7"), "counter/Tally", "Total"
        )
        with counting(rig.address("lb1"), users=4) as visitors:
            output = rig.deploy_well(*COUNTER, jar, *edition("c"), "watch_seconds=2").output
            assert "kit.counter.Tally" in output and "draining" in rig.slots()
            assert {user.edition for user in visitors.users} == {"b"}
            rig.deploy_well(*COUNTER, script="rollback.py")
            assert_all_have_moved(rig, visitors, "b")
        assert_unharmed(visitors)

    def test_unserializable_session_outlasts_linger_and_drain_until_it_may_end(self, rig):
        unfit = User(rig.address("lb1")).log_in()
        lock = unfit.ask("GET", "/note?text=lock")
        app = (*COUNTER, *edition("d"))
        rig.deploy_well(*app, "linger=15s")
        wait_until(lambda: rig.slots()["draining"]["is_past"])
        rig.run("app1", f"flock /var/lib/session-cluster/{APP}/step true")
        rig.deploy_well(*app, script="drain.py")
        assert unfit.ask("GET", "/note") == lock

        output = rig.deploy_well(*app, "allow_session_loss=true", script="drain.py").output
        assert sessions_in(output).ended > 0 and unfit.ask("GET", "/note") == "null"

    def test_swaps_during_linger_and_a_restart_in_place_end_no_session(self, rig):
        app, idle = (*COUNTER, "linger=1h", "firewall=on"), User(rig.address("lb1")).log_in()
        with counting(idle.address, users=4) as visitors:
            for change in (edition("e"), [CLUSTERED], edition("e")):
                assert sessions_in(rig.deploy_well(*app, *change).output).ended == 0
                assert "draining" in rig.slots()
                visitors.join(users=2, parallel=1)
            in_place = (*app, *edition("f"), "restarts=in_place")
            rig.deploy_well(*in_place)
            rig.verify_well(*in_place, only="firewall")
        assert_unharmed(visitors)
        assert_next_login_displaces(idle)
        rig.stop_draining(*app)

    def test_app_with_oauth2_tokens_in_memory_drains(self, rig):
        with counting(rig.address("lb1"), users=2) as visitors:
            output = rig.deploy_well(*COUNTER, *edition("g", **OAUTH2)).output
        assert "OAuth2" in output and {user.edition for user in visitors.users} == {"f"}
        assert_unharmed(visitors)


class TestHungJvm:
    """One of two JVMs in `clustered` stops answering. Its host restarts it only if it hangs."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-hung-jvm", "bookworm").running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def jar(cls, tmp_path_factory):
        return releases.with_fault(tmp_path_factory.mktemp("jar") / "app.jar", "none")

    @pytest.fixture
    def visitors(self, rig, target):
        readiness = f"{rig.app_url('app1')}/actuator/health/readiness"
        wait_until(lambda: httpx.get(readiness).is_success)
        with browsing(target, ["/image"], patience=10, count=8) as visitors:
            yield visitors
        assert not visitors.sessions_lost

    def test_site_opens(self, rig, jar):
        rig.deploy_well(*jar)
        rig.serves()

    def test_jvm_that_waits_for_its_database_stays(self, rig, visitors):
        before = rig.started()
        cause(rig, "database")
        # Twice as many looks as a restart would take.
        looks = f"sed -n 's/^looks //p' /run/session-cluster-{APP}@*/threads"
        first = int(rig.run("app1", looks))
        wait_until(lambda: rig.started() != before or int(rig.run("app1", looks)) > first + 25)
        assert rig.started() == before and visitors.errors
        cause(rig, "none")

    def test_deadlocked_jvm_restarts_after_a_thread_dump(self, rig, visitors):
        before = rig.started()
        cause(rig, "deadlocked")
        wait_until(lambda: rig.started()["app1"] not in ("0", before["app1"]), 120)
        errors, requests = len(visitors.errors), visitors.requests
        wait_until(lambda: visitors.requests > requests + 20)
        assert len(visitors.errors) == errors and rig.started()["app2"] == before["app2"]
        journal = rig.run("app1", f"journalctl -u {ACTIVE_UNIT} _PID={before['app1']}")
        assert "Full thread dump" in journal
        assert "deadlocked" in rig.status("--json").output

    def test_hung_jvm_is_left_alone_if_its_restart_is_turned_off(self, rig, jar):
        wait_until(lambda: httpx.get(f"{rig.app_url('app1')}/actuator/health/readiness").is_success)
        before = rig.started()
        rig.deploy_well(*jar, "restart_hung_jvm=false")
        rig.run("app1", f"kill -STOP {before['app1']}")
        # Twice as long as a restart would take.
        with pytest.raises(httpx.ReadTimeout):
            httpx.get(rig.app_url("app1"), timeout=45)
        assert rig.started() == before
        rig.run("app1", f"kill -CONT {before['app1']}")
