"""Sessions in memory survive releases, rollbacks, restarts and a release that crashes.

The first site's app has the habits that make sessions hard to move: session-scoped beans, locks,
listeners, long polls. Its visitors do everything also on a copy that nobody touches. They must get
the same responses and cause the same side effects, unless a run has counted their session as ended.
The second site's visitors count up with parallel requests, which shows any lost update.
"""

from contextlib import closing

import pytest

from lab.counting import User, counter_data
from session_cluster.rollout.plan.losses import ENDS_SESSIONS
from tests.apps.job_runs import counter_with_jobs, overlaps, runs_in
from tests.lab.counters import assert_all_have_moved, assert_unharmed, counting, edition
from tests.lab.habit_sites import SETTINGS, browse, editions_of, habit_sites, log_out
from tests.lab.rig import APP, Rig
from tests.lab.summaries import Sessions, sessions_in

pytestmark = pytest.mark.thorough

# The pages that keep a session from moving, and the class or field that is to blame.
OBSTACLES = {
    "note": "kit.habits.Note.text",
    "upload": "kit.habits.Upload.rows",
    "product": "kit.habits.Product",
    "customer": "kit.habits.Customer.addresses",
}
FIVE_MB = 5 * 2**20
# The requests that were open at a crash fail at about the same time.
SAME_CRASH_SECONDS = 0.5


def visitors_with(site, obstacle, prefix):
    # A product is an obstacle only if two sessions share it.
    numbers = range(2 if obstacle == "product" else 1)
    return [site.visitor(f"{prefix}-{obstacle}{number}", obstacle) for number in numbers]


def assert_all_go_on(site, name, visitors):
    """Check that the visitors carry on with this release, and that the other JVM stops."""
    site.wait_for_one_jvm()
    assert editions_of(*visitors) == {name}
    browse(*visitors)
    for visitor in visitors:
        visitor.ask("GET /account")
    site.assert_same_as_untouched()


class TestSameSessions:
    """Spring Boot 4. The releases are named a to f."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("story-handover", "bookworm", servers=1).running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def site(cls, rig, tmp_path_factory):
        with habit_sites(rig, tmp_path_factory.mktemp("habits")) as site:
            yield site

    @pytest.fixture(scope="class")
    @classmethod
    def regulars(cls, site):
        return [site.visitor("ann"), site.visitor("ben")]

    @pytest.fixture(scope="class")
    @classmethod
    def busy(cls, site):
        return [site.visitor(name) for name in ("payer", "poller", "listener")]

    @pytest.fixture(scope="class")
    @classmethod
    def stuck(cls, site):
        return [each for obstacle in OBSTACLES for each in visitors_with(site, obstacle, "stuck")]

    def test_site_opens(self, rig, site):
        site.release("a")
        assert rig.slots()["active"]["store"] == "sticky"

    def test_release_moves_visitors_whose_requests_end_during_the_watch(self, site, regulars, busy):
        requests = site.open_requests("tea", busy)
        with site.releasing("b", "watch_seconds=10", until_moved=regulars[0]) as run:
            requests.use_other_tabs()
            browse(*regulars)
            requests.finish()
            browse(*regulars, *busy)
        # On a busy machine, the requests end after the watch.
        assert sessions_in(run.result()) in [Sessions(5 - late, late) for late in range(4)]
        assert_all_go_on(site, "b", regulars + busy)

    def test_rollback_moves_visitors_once_their_requests_have_ended(self, site, regulars, busy):
        requests = site.open_requests("cake", busy)
        requests.wait_until_stream_seems_endless()
        idle = regulars[1].deployed.open_stream("idle")
        with closing(idle), site.rolling_back("a", until_moved=regulars[0]) as run:
            # This raises an error unless the old JVM has ended the stream properly.
            idle.read()
            requests.use_other_tabs()
            requests.finish()
        assert sessions_in(run.result()) == Sessions(moved=5)
        assert_all_go_on(site, "a", regulars + busy)

    def test_restart_in_place_keeps_every_session(self, site, regulars, busy):
        assert sessions_in(site.release("c", "restarts=in_place")) == Sessions(moved=5)
        assert_all_go_on(site, "c", regulars + busy)
        log_out(*busy)

    @pytest.mark.parametrize("obstacle", OBSTACLES)
    def test_dry_run_names_what_keeps_a_session_from_moving(self, site, obstacle):
        visitors = visitors_with(site, obstacle, "planned")
        assert OBSTACLES[obstacle] in site.release("d", flags=["--dry"])
        browse(*visitors)
        log_out(*visitors)
        site.assert_same_as_untouched()

    def test_release_and_its_rollback_leave_such_sessions_alone(self, site, regulars, stuck):
        assert sessions_in(site.release("d")) == Sessions(staying=7)
        newcomer = site.visitor("newcomer")
        assert (editions_of(*regulars, *stuck), editions_of(newcomer)) == ({"c"}, {"d"})
        browse(*regulars, *stuck)

        assert sessions_in(site.roll_back()) == Sessions(moved=1)
        assert editions_of(*regulars, *stuck, newcomer) == {"c"}
        browse(*regulars, *stuck, newcomer)
        log_out(newcomer)
        site.assert_same_as_untouched()

    def test_restart_in_place_ends_those_sessions_only_if_allowed(self, site, regulars, stuck):
        refused = site.rig.deploy(*SETTINGS, "restarts=in_place", "release_label=refused")
        assert refused.exit_code == 1 and ENDS_SESSIONS in refused.output, refused.output
        allowed = site.release("e", "restarts=in_place", "allow_session_loss=true")
        assert sessions_in(allowed) == Sessions(moved=2, ended=5)
        site.assert_fresh_start(stuck)
        assert_all_go_on(site, "e", regulars)

    def test_changed_class_drains_in_a_release_and_ends_in_its_rollback(self, site, regulars):
        early = site.visitor("early", "coupon")
        output = site.release("f", site.jar_with_changed_coupon())
        assert sessions_in(output) == Sessions(staying=3) and "kit.habits.Coupon" in output
        late = site.visitor("late", "coupon")
        assert (editions_of(*regulars, early), editions_of(late)) == ({"e"}, {"f"})
        browse(*regulars, early, late)

        output = site.roll_back()
        assert sessions_in(output) == Sessions(ended=1) and "kit.habits.Coupon" in output
        site.assert_fresh_start([late])
        assert_all_go_on(site, "e", [*regulars, early])
        log_out(early)
        site.assert_same_as_untouched()

    def test_listeners_hear_of_each_logout_once_even_if_the_jvms_stop(self, rig, site, regulars):
        log_out(*regulars)
        rig.run("app1", f"systemctl stop {APP}@blue {APP}@green")
        site.assert_same_as_untouched()

        # Two equally broken sites would prove nothing.
        seen = [line for visitor in site.visitors for line in visitor.deployed.seen if "/" in line]
        assert {line.partition(": ")[2][:3] for line in seen} == {"200", "302", "403"}
        effects = site.deployed.effects()
        assert sum("is charged" in each for each in effects) == 2
        callbacks = [each.split()[2] for each in effects if each.startswith("ann ends: ")]
        assert set(callbacks) == {"@PreDestroy", "sessionDestroyed", "valueUnbound"}


class TestParallelRequests:
    """Spring Boot 2.7. Each visitor sends two requests at the same moment, every second."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("story-handover-counting", "bookworm", servers=1).running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def counter(cls, tmp_path_factory):
        jar = counter_with_jobs(tmp_path_factory.mktemp("jobs"), "2.7")
        return *counter_data("2.7"), f"app_jar={jar}"

    def test_site_opens(self, rig, counter):
        rig.deploy_well(*counter)
        assert User(rig.address("lb1")).log_in().is_logged_in()

    def test_release_loses_no_update_and_moves_a_large_session(self, rig, counter):
        large = User(rig.address("lb1")).log_in()
        large.ask("GET", f"/ballast?bytes={FIVE_MB}")
        with counting(large.address, users=20) as visitors:
            output = rig.deploy_well(*counter, *edition("good"), "watch_seconds=3").output
            assert_all_have_moved(rig, visitors, "good")
        assert_unharmed(visitors)
        assert sessions_in(output).ended == 0
        assert large.ask("GET", "/ballast?bytes=1") == str(FIVE_MB)

    def test_that_release_has_run_no_job_twice_and_missed_no_due_time(self, rig):
        logs = [rig.run("app1", f"journalctl -o cat -u {APP}@{slot}") for slot in ("blue", "green")]
        old, new = (runs_in(log, "rate") for log in logs)
        assert new[0].start < old[-1].start and not overlaps(old, new)
        old, new = ([run.due for run in runs_in(log, "cron")] for log in logs)
        assert old[-1] + 1 == new[0]

    def test_crash_of_the_next_release_fails_only_the_requests_that_it_had_open(self, rig, counter):
        crashing = edition("bad", CRASH_AFTER="200")
        with counting(rig.address("lb1"), users=20) as visitors:
            outcome = rig.deploy(*counter, *crashing, "watch_seconds=120")
            assert outcome.exit_code == 1, outcome.output
            assert_all_have_moved(rig, visitors, "good")
        assert (visitors.lost_sessions, visitors.lost_updates) == (0, 0), str(visitors)
        starts, ends, _ = zip(*visitors.failures, strict=True)
        assert max(starts) <= min(ends) + SAME_CRASH_SECONDS, visitors.failures
