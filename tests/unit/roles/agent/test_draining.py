"""What the supervisor does with a draining slot."""

import pytest

from roles.agent.limits import EARLIEST_RESTART, MIN_AVAILABLE_MB, NO_STOP_SECONDS, SILENCE_SECONDS
from roles.agent.slots import move_order
from roles.agent.slots.names import families_of
from tests.unit.doubles.app_machine import SESSION_SECONDS
from tests.unit.doubles.lone_server import LINGER, LoneServer
from tests.unit.doubles.tomcat import App

HIDING, EARLIER = App(hides_sessions=True), App(is_of_earlier_kit=True)


def draining(old=None, new=None, stores=("sticky", "sticky"), visitors=2, linger=LINGER):
    """Return a server whose blue slot drains with the release "old"."""
    server = LoneServer()
    server.release("blue", "old", stores[0], old)
    server.visit("blue", visitors)
    server.release("green", "new", stores[1], new)
    # The supervisor ends here, because it has nothing to watch yet.
    server.wait(1)
    server.drain("blue", linger)
    server.end_run()
    return server


def test_slot_continues_with_the_active_release_at_the_end_of_linger():
    server = draining()
    before, active = server.jvm("blue"), server.jvm("green")
    server.wait(LINGER + EARLIEST_RESTART - 1)
    assert server.jvm("blue") is before
    server.wait(1)
    after, slot = server.jvm("blue"), server.slot("blue")
    assert (after.release, after.id, after.sessions) == ("new", before.id, before.sessions)
    assert (slot.state, slot.revision, slot.is_fresh, slot.lost) == ("draining", "new", True, None)
    assert server.jvm("green") is active and after.oom_score > active.oom_score


@pytest.mark.parametrize("stores", [("sticky", "clustered"), ("clustered", "sticky")])
def test_slot_keeps_its_session_store_with_the_active_release(stores):
    server = draining(stores=stores, visitors=0)
    server.wait(LINGER + 10)
    assert (server.jvm("blue").release, server.jvm("blue").profile) == ("new", stores[0])
    assert server.slot("blue").lost is None


@pytest.mark.parametrize(
    ("old", "is_saveable", "reason"),
    [
        (App(), False, "the class shop.Cart cannot be serialized"),
        (App(keeps_tokens=True), True, "of its state"),
        (EARLIER, True, "an earlier version of the kit has started its JVM"),
        (App(saves_sessions=False), True, "its sessions can't be saved"),
        (EARLIER._replace(saves_sessions=False), True, "its sessions can't be saved"),
        (HIDING, True, "the app has its own session repository"),
    ],
)
def test_slot_is_not_restarted_unless_all_its_sessions_can_be_saved(old, is_saveable, reason):
    server = draining(old)
    before = server.jvm("blue")
    server.visit("blue", is_saveable=is_saveable)
    server.wait(2 * LINGER)
    assert server.jvm("blue") is before and server.slot("blue").is_past
    assert server.journal == [f"blue keeps its release, because {reason}"]
    assert server.slot("blue").reason_to_keep_release == reason


def test_facts_foresee_whether_the_slot_gets_the_active_release():
    server = draining()
    server.inspected_facts()
    assert not server.slot("blue").reason_to_keep_release
    server.visit("blue", is_saveable=False)
    server.inspected_facts()
    assert "cannot be serialized" in server.slot("blue").reason_to_keep_release
    assert draining(HIDING).slot("blue").reason_to_keep_release


@pytest.mark.parametrize("new", [App(loads_sessions=False), HIDING])
def test_slot_returns_to_its_release_if_the_active_one_cannot_load_the_sessions(new):
    server = draining(new=new)
    sessions = server.jvm("blue").sessions
    server.wait(2 * LINGER)
    assert (server.jvm("blue").release, server.jvm("blue").sessions) == ("old", sessions)
    assert len(server.journal) == 1 and server.slot("blue").lost is None


def test_slot_is_not_restarted_late_when_no_requests_are_held():
    server = draining()
    before = server.jvm("blue")
    server.clock.sleep(LINGER + 4)
    server.wait(10)
    assert server.jvm("blue") is before


def test_slot_stops_after_its_last_session_and_then_the_supervisor_rests():
    server = draining()
    server.wait(10)
    server.jvm("blue").expire_sessions()
    server.wait(2)
    assert not server.jvm("blue") and server.jvm("green")
    assert (server.slot("blue").state, server.slot("blue").lost) == ("empty", None)
    assert server.layout.supervisor_unit not in server.systemd.busy
    server.reboot()
    assert not server.jvm("blue") and server.jvm("green")


def test_slot_is_vacant_only_by_a_report_from_after_the_cutover():
    server = LoneServer()
    server.release("blue", "old")
    server.visit("blue")
    server.jvm("blue").expire_sessions()
    server.release("green", "new")
    server.drain("blue")
    # A visitor may have logged in since the JVM's last report.
    assert not server.slot("blue").is_vacant
    server.wait(2)
    assert server.slot("blue").is_vacant


def test_slot_without_sessions_stays_while_a_run_may_want_it_back():
    server = draining()
    server.has_live_run = True
    server.jvm("blue").expire_sessions()
    server.wait(10)
    assert server.jvm("blue")


def test_slot_does_not_stop_while_load_balancers_would_take_that_for_a_restart():
    server = draining(App(saves_sessions=False))
    server.wait(LINGER - NO_STOP_SECONDS)
    server.jvm("blue").expire_sessions()
    server.wait(2 * NO_STOP_SECONDS)
    assert server.jvm("blue")
    server.wait(1)
    assert not server.jvm("blue")


@pytest.mark.parametrize(
    ("old", "store", "visitors"),
    [(HIDING, "sticky", 2), (App(), "sticky", 0), (App(), "clustered", 0)],
    ids=["hidden", "never had one", "in Redis"],
)
def test_slot_whose_sessions_may_be_elsewhere_stops_only_when_it_is_idle(old, store, visitors):
    server = draining(old, stores=(store, "sticky"), visitors=visitors, linger=9 * SESSION_SECONDS)
    server.wait(10)
    server.kernel.note_request(8080)
    server.clock.sleep(SESSION_SECONDS - 1)
    assert server.jvm("blue")
    server.wait(1)
    assert not server.jvm("blue")


def test_idle_slot_stays_while_it_has_sessions():
    server = draining(linger=9 * SESSION_SECONDS)
    server.wait(1)
    server.clock.sleep(2 * SESSION_SECONDS)
    assert server.jvm("blue")


@pytest.mark.parametrize(
    ("old", "store", "lost"),
    [(App(), "sticky", "2"), (HIDING, "sticky", "unknown"), (App(), "clustered", None)],
)
def test_slot_stops_if_the_host_is_short_of_memory(old, store, lost):
    server = draining(old, stores=(store, store))
    server.has_live_run, server.kernel.free_mb = True, MIN_AVAILABLE_MB
    server.wait(5)
    assert server.jvm("blue")
    server.kernel.free_mb -= 1
    server.wait(1)
    assert not server.jvm("blue") and server.jvm("green") and server.slot("blue").lost == lost


def test_slot_stays_despite_a_shortage_while_the_other_one_restarts():
    server = draining()
    assert server.start("green", "next")
    server.kernel.free_mb = 0
    server.wait(5)
    assert server.jvm("blue") and server.jvm("green")


def test_standby_runs_as_long_as_its_run():
    server = draining(stores=("clustered", "clustered"))
    server.has_live_run, before = True, server.jvm("blue")
    server.wait(2 * LINGER)
    server.has_live_run = False
    server.wait(SILENCE_SECONDS - 1)
    assert server.jvm("blue") is before
    server.wait(1)
    assert not server.jvm("blue") and server.slot("blue").lost is None


def test_slot_that_takes_the_sessions_over_inherits_the_id_in_their_cookies():
    server = draining()
    (family,) = families_of([server.jvm("blue").id])
    assert all(server.do(action, "blue") for action in ("offer", "share", "stop"))
    assert family in server.slot("green").families and len(server.jvm("green").sessions) == 2


def test_unfinished_move_into_redis_pauses_while_the_slot_restarts():
    # A revert would load the saved sessions again, although Redis has some of them by then.
    server = draining(stores=("sticky", "clustered"))
    server.systemd.redis.room = 1
    assert not server.do("move", "blue") and server.do("suspend", "blue")
    assert move_order.read(server.files, server.layout).phase == "follow"


def test_draining_goes_on_after_a_reboot():
    server = draining()
    server.reboot()
    server.wait(LINGER + 10)
    assert server.jvm("blue").release == "new"


def test_candidate_of_a_dead_run_ends_before_the_other_slot_restarts():
    server = draining()
    assert server.do("suspend", "blue") and server.start("green", "unchecked")
    running = []
    server.end_run()
    server.clock.listeners.insert(0, lambda: running.append(server.jvm("green")))
    server.wait(10)
    assert [jvm.release for jvm in running if jvm].count("unchecked") == 1
    assert (server.jvm("blue").release, server.jvm("green").release) == ("old", "new")


@pytest.mark.parametrize(("run", "release"), [("run", "new"), ("later run", "old")])
def test_slot_is_not_restarted_behind_the_back_of_a_later_run(run, release):
    server = draining()
    server.clock.listeners.insert(0, lambda: server.renew_lock(run))
    server.wait(2 * LINGER)
    assert server.jvm("blue").release == release


def test_sessions_are_inspected_only_for_the_restart_at_the_end_of_linger():
    server = draining()
    old, active = server.jvm("blue"), server.jvm("green")
    server.facts()
    server.wait(LINGER)
    assert old.inspections == 0
    server.wait(LINGER)
    assert (old.inspections, active.inspections) == (1, 0)


def test_sessions_of_a_jvm_that_does_not_answer_count_as_unchecked():
    server = draining(App(answers_questions=False))
    assert server.inspected_facts().slot("draining").unchecked == 2
    server.wait(2 * LINGER)
    assert server.jvm("blue").release == "old"
    assert "could not be inspected in time" in server.journal[0]
