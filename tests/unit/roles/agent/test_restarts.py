"""A slot's restart with a candidate: its sessions, and what follows if it or the run fails."""

import pytest

from roles.agent.deploy_lock import try_step_lock
from roles.agent.limits import SAVED_SESSIONS_SECONDS, SILENCE_SECONDS
from roles.agent.slots import into_redis
from roles.agent.slots.slot import read_slot
from tests.unit.doubles.lone_server import LoneServer
from tests.unit.doubles.tomcat import NOT_LOADED, App

HIDING, EARLIER = App(hides_sessions=True), App(is_of_earlier_kit=True)


def serving(app=None):
    """Return a server whose blue slot has two sessions in the release "old"."""
    server = LoneServer()
    server.release("blue", "old", app=app)
    server.visit("blue", 2)
    return server


@pytest.mark.parametrize(
    ("old", "new", "store", "said"),
    [
        (App(), App(), "sticky", (2, 1)),
        (EARLIER, App(), "sticky", (2, 1)),
        (App(saves_sessions=False), App(), "sticky", (0, 3)),
        (App(), App(loads_sessions=False), "sticky", (0, 3)),
        (App(), App(), "clustered", (0, 3)),
        (HIDING, App(), "sticky", None),
        (App(), HIDING, "sticky", None),
    ],
)
def test_start_reports_kept_and_lost_sessions_if_they_are_known(old, new, store, said):
    server = serving(old)
    server.visit("blue", is_saveable=False)
    assert server.start("blue", "new", store, new) and server.reply.sessions == said


@pytest.mark.parametrize(("app", "said"), [(App(), (0, 2)), (HIDING, None)])
def test_stop_and_facts_never_take_hidden_sessions_for_none(app, said):
    server = serving(app)
    server.release("green", "new")
    assert server.slot("blue").sessions == (2 if said else None)
    assert server.do("stop", "blue") and server.reply.sessions == said


def test_stop_reports_no_loss_for_sessions_that_have_left_since_the_last_report():
    server = serving()
    server.release("green", "new")
    server.jvm("blue").sessions = set()
    assert server.slot("blue").sessions == 2
    assert server.do("stop", "blue") and server.reply.sessions == (0, 0)


def test_start_fails_for_unloadable_sessions_if_the_slot_can_drain_instead():
    server = serving()
    sessions = server.jvm("blue").sessions
    assert not server.start("blue", "new", app=App(loads_sessions=False), must_keep_sessions=True)
    assert server.reply.failure.cannot_load
    assert server.do("revert", "blue") and server.reply.sessions == (2, 0)
    assert server.jvm("blue").sessions == sessions


@pytest.mark.parametrize("real", [0, 1])
def test_only_real_saved_sessions_can_fail_a_swap_in_place(real):
    server = LoneServer()
    server.release("blue", "old")
    server.visit("blue", real)
    assert server.start("blue", "new", "clustered")
    slot = read_slot(server.files, server.layout, "blue", "candidate")
    # The file has a test visitor's session, and the release can't take any.
    server.files.write(f"{slot.sessions_folder}/saved.ser", "")
    server.files.remove(slot.runtime("/app"))
    moved = into_redis.load(server.machine, slot, ends_unmovable=False)
    assert moved.reason == (into_redis.CANNOT_TAKE if real else "")


@pytest.mark.parametrize(
    ("release", "is_edited", "reloads"), [("old", False, 0), ("old", True, 1), ("new", False, 1)]
)
def test_systemd_reads_its_units_again_only_if_they_have_changed(release, is_edited, reloads):
    server = serving()
    server.systemd.reloads, server.systemd.has_unread_files = 0, is_edited
    assert server.start("blue", release)
    assert server.systemd.reloads == reloads


def test_candidate_that_has_crashed_is_neither_started_again_nor_accepted():
    server = serving()
    assert server.start("blue", "new")
    server.systemd.slots["blue"].crash()
    server.wait(20)
    assert not server.jvm("blue") and not server.do("accept", "blue")


def test_accepted_release_starts_again_after_a_crash():
    server = serving()
    server.systemd.slots["blue"].crash()
    server.wait(20)
    assert server.jvm("blue").listens


def test_candidate_does_not_start_after_a_reboot():
    server = serving()
    assert server.start("blue", "new")
    server.reboot()
    server.wait(20)
    assert not server.jvm("blue")


@pytest.mark.parametrize(("app", "lost"), [(App(), None), (EARLIER, None), (HIDING, "unknown")])
def test_host_returns_to_the_checked_release_when_the_run_has_died(app, lost):
    server = serving(app)
    sessions = server.jvm("blue").sessions
    assert server.start("blue", "new")
    server.wait(2 * SILENCE_SECONDS)
    server.has_live_run = False
    server.wait(SILENCE_SECONDS - 1)
    assert server.jvm("blue").release == "new"
    server.wait(1)
    assert (server.jvm("blue").release, server.jvm("blue").sessions) == ("old", sessions)
    assert (server.slot("blue").is_suspended, server.slot("blue").lost) == (False, lost)


def test_host_empties_the_second_slot_when_the_run_has_died():
    server = serving()
    active = server.jvm("blue")
    assert server.start("green", "new")
    server.end_run()
    server.wait(1)
    slot = server.slot("green")
    assert server.systemd.jvms() == [active]
    assert (slot.state, slot.is_suspended, slot.candidate, slot.lost) == (
        "empty",
        False,
        None,
        None,
    )


def test_candidate_of_a_dead_run_is_killed_at_once_and_reverted_after_the_last_step():
    server = serving()
    assert server.start("blue", "new")
    server.end_run()
    with try_step_lock(server.machine, server.layout.state):
        server.wait(20)
        assert not server.jvm("blue")
    server.wait(1)
    assert server.jvm("blue").release == "old"


def test_sessions_that_were_saved_long_ago_are_not_loaded():
    server = serving()
    assert server.do("suspend", "blue")
    server.end_run()
    server.clock.sleep(SAVED_SESSIONS_SECONDS)
    assert not server.jvm("blue").sessions and server.slot("blue").lost == "2"


def test_second_jvm_is_killed_if_the_host_runs_short_of_memory():
    server = serving()
    active, server.kernel.free_mb = server.jvm("blue"), 0
    assert not server.start("green", "new")
    assert server.reply.failure.conflict == "the host ran short of memory"
    assert server.systemd.jvms() == [active]
    assert server.start("blue", "new")


@pytest.mark.parametrize(
    ("environment", "drop_in"),
    [
        ('JDK_JAVA_OPTIONS="-Da=1 -Db=2"\n', ""),
        ("", 'Environment="JDK_JAVA_OPTIONS=-Da=1 -Db=2"'),
        ("", 'Environment=TZ=UTC JDK_JAVA_OPTIONS="-Da=1 -Db=2"'),
        ('JDK_JAVA_OPTIONS="-Da=1 -Db=2"\n', "Environment=JDK_JAVA_OPTIONS=-Doverridden"),
    ],
)
def test_operators_own_java_options_are_kept(environment, drop_in):
    server = LoneServer()
    server.files.write(f"{server.layout.unit_file}.d/override.conf", f"[Service]\n{drop_in}\n")
    server.release("blue", "old", environment=environment)
    options = server.jvm("blue").environment["JDK_JAVA_OPTIONS"]
    assert options == f"-javaagent:{server.layout.loader_jar} -Da=1 -Db=2"


@pytest.mark.parametrize("must_keep_sessions", [False, True])
def test_start_names_the_class_that_it_cannot_load(must_keep_sessions):
    server = LoneServer()
    server.release("blue", "old")
    server.visit("blue")
    server.start(
        "blue", "new", app=App(loads_sessions=False), must_keep_sessions=must_keep_sessions
    )
    assert server.reply.warnings == (NOT_LOADED,)


def test_cookie_name_outlasts_the_jvm():
    name = "__Host-desk.id"
    server = serving(App(cookie=name))
    assert server.reply.cookie == name
    assert server.do("suspend", "blue") and server.slot("blue").cookie == name
    assert server.facts().cookie_of["old"] == name


def test_restored_release_passes_on_no_cookie_name_that_could_break_nginx():
    server = serving(App())
    assert server.start("blue", "old", app=App(cookie='a" $host; #'), how="rollback")
    assert server.reply.cookie == ""
