"""A swap is undone without a start, stops at an unsafe Redis, and names what has gone wrong."""

import json
from unittest.mock import Mock

import pytest

from roles.agent.queries.observe_redis import RedisReading
from roles.agent.slots.fingerprint import sum_of
from roles.agent.steps.slot import Actions
from roles.engine.errors import RefusedError
from roles.profile import Profile
from session_cluster.commands.deploy import failed_rollout, session_check
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.plan import model
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Goal, Problem, Step, StepError
from session_cluster.shared.reports import measuring
from session_cluster.shared.reports.requests import ClassifiedRequests
from session_cluster.shared.run import hosts as cluster_hosts
from session_cluster.shared.run.record import HealthCheckResult
from session_cluster.shared.run.redis_history import (
    EMPTIED,
    EVICTED,
    RESTARTED,
)
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.mocked_rollout import rollout_for
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.workflows.rollout.model import PORTS, Model

WELL = RedisReading("PONG", "master", run_id="1", evictions=0)
ANOTHER_PROCESS = WELL._replace(run_id="2")
IN_REDIS = [
    *(line.replace("sticky", "clustered") for line in RUNNING),
    "blue_session_store spring:session plain 192.0.2.21:6379",
    "blue_jvm 7",
    "boot 1",
]


def site_with(profile, servers=1):
    site = Model({f"app{number + 1}": {} for number in range(servers)})
    site.deploy(profile)
    site.arrive()
    return site


@pytest.mark.parametrize("servers", [1, 3])
@pytest.mark.parametrize(("old", "new"), [("sticky", "clustered"), ("clustered", "sticky")])
def test_swap_that_fails_with_the_moved_sessions_returns_to_the_old_jvms(old, new, servers):
    site = site_with(old, servers)
    jvms, visitors = [unit.jvm for _, unit in site.units() if unit.jvm], set(site.visitors)
    bad = site.deploy(new, ["moved sessions"], watches=True)
    assert {slot.revision for slot in site.started} == {bad}
    assert [unit.jvm for _, unit in site.units() if unit.jvm] == jvms
    assert set(site.visitors) == visitors and not site.unknown


@pytest.mark.parametrize("is_recovery", [False, True])
@pytest.mark.parametrize("sign", ["none", "eviction", "test session"])
def test_no_session_moves_into_a_redis_that_has_lost_keys(sign, is_recovery):
    site, slots = site_with("sticky"), Mock(**{"act.return_value": None})
    goal = Goal("run", PORTS, revisions={"app1": ("new", Profile.CLUSTERED)})
    history = Mock(losses=[EVICTED] if sign == "eviction" else [])
    rollout = rollout_for(goal, site.site, is_recovery=is_recovery, slots=slots, history=history)
    rollout.run.record.returning.has_lost_in_redis = sign == "test session"
    rollout.execute()
    actions = {call.args[0] for call in slots.act.call_args_list}
    is_safe = sign == "none"
    assert (Actions.move in actions, Actions.stop in actions) == (is_safe, is_safe)
    assert (Actions.pause_move in actions) == bool(rollout.run.record.stopped_move) != is_safe


@pytest.fixture
def run(hosts, monkeypatch):
    """Return a run that has begun on a healthy site in `clustered`."""
    monkeypatch.setattr(session_check, "FAILOVER_SECONDS", 0)
    hosts.all_facts["app1"] = [*IN_REDIS, *FRESH_HOST.splitlines()]
    hosts.answers["observe_redis"] = printed(WELL)
    run = hosts.run()
    run.facts(run.members[0])
    for member in run.members:
        run.facts(member)
    run.redis_history.follow_running_slots()
    return run


def explanation(run, monkeypatch, action="start", stays=None):
    monkeypatch.setattr(failed_rollout, "_recover", lambda *_: [])
    error = StepError(
        Step(Action(action)), [Problem("app1", "start: the app did not stay up", stays=stays)]
    )
    return failed_rollout.explain_and_recover(run, Mock(), error).splitlines()[0]


@pytest.mark.parametrize(
    ("facts", "redis", "headline"),
    [
        ({}, WELL, "The app did not become ready on app1."),
        ({"boot 1": "boot 2"}, WELL, "app1 has rebooted during the run."),
        ({"boot 1": "boot 1\nfree_mb /mnt 0"}, WELL, "The disk of /mnt on app1 is full"),
        ({}, RedisReading(""), "Redis does not answer."),
        ({}, RedisReading("MISCONF"), "Redis refuses commands (MISCONF)."),
        ({}, ANOTHER_PROCESS, "Redis has restarted or failed over during the run."),
        ({}, WELL._replace(evictions=9), "The app did not become ready on app1."),
        ({"blue_jvm 7": "blue_jvm 8"}, WELL, "The app did not become ready on app1."),
    ],
)
def test_accident_is_not_blamed_on_the_release(run, hosts, monkeypatch, facts, redis, headline):
    changed = "\n".join(facts.get(line, line) for line in hosts.all_facts["app1"])
    hosts.all_facts["app1"] = changed.splitlines()
    hosts.answers["observe_redis"] = printed(redis)
    assert explanation(run, monkeypatch).startswith(headline)
    assert ("app1" in run.record.full_disks) == ("is full" in headline)


def test_crash_of_the_old_jvm_explains_a_failed_move(run, hosts, monkeypatch):
    hosts.all_facts["app1"] = ["blue_jvm 8", *hosts.all_facts["app1"]]
    assert "app1 (blue) before the run has crashed" in explanation(run, monkeypatch, "try_move")


@pytest.mark.parametrize("is_back", [True, False])
def test_lost_connection_is_named_and_restored(run, hosts, monkeypatch, is_back):
    reconnected = []
    monkeypatch.setattr(cluster_hosts, "is_disconnected", lambda host: host.name == "app1")
    monkeypatch.setattr(cluster_hosts, "reconnect", reconnected.append)
    hosts.failing = set() if is_back else {"facts"}
    named = "The connection to app1 was lost" if is_back else "app1 could not be read"
    assert named in explanation(run, monkeypatch) and reconnected


def test_run_fails_if_redis_is_down_at_its_end(run, hosts):
    session_check.require_sessions(run)
    hosts.answers["observe_redis"] = printed(RedisReading(""))
    with pytest.raises(RefusedError, match="Redis does not answer"):
        session_check.require_sessions(run)


def test_run_fails_if_redis_has_stopped_the_move(run):
    run.record.stopped_move = "Redis is full"
    with pytest.raises(RefusedError, match="Redis is full"):
        session_check.require_sessions(run)


def test_watch_without_evidence_against_the_release_does_not_blame_it(run, monkeypatch):
    assert explanation(run, monkeypatch, "watch") == "The release failed on app1."
    assert explanation(run, monkeypatch, "watch", "an outage") == "The watch failed on app1."


def test_recovery_finds_the_sessions_in_a_redis_that_the_run_has_set_up(run, hosts):
    hosts.all_facts["redis1"] = ["redis_listens 6379", "sessions_in_redis 21"]
    Observer(run).read_again()
    assert Observer(run).site().sessions_in_redis == 21


@pytest.mark.parametrize(
    ("password", "routed", "is_usable"),
    [("5e55ion", "out", True), ("0ld", "active", True), ("0ld", "out", False)],
)
def test_server_that_has_missed_a_rotation_stays_out(hosts, password, routed, is_usable):
    known = f"blue_redis_password_sum {sum_of(password)}"
    hosts.all_facts["app1"] = [*IN_REDIS, known, *FRESH_HOST.splitlines()]
    backend = f"backend 0123456789 192.0.2.11:8080 clustered {routed} 0"
    hosts.all_facts["192.0.2.1"] = [backend, *FRESH_HOST.splitlines()]
    blue = Observer(hosts.run(), is_recovery=True).site().slots[0]
    assert blue.answers == is_usable


def test_crashed_jvm_is_told_from_a_stopped_one():
    host = site_with("sticky").hosts["app1"]
    host.systemd.slots["blue"].crash()
    assert host.facts().is_restarting
    host.systemd.slots["blue"].stop()
    assert not (host.facts().is_restarting or host.facts().active)


IN_MEMORY = [*RUNNING, "blue_jvm 7", "boot 1"]
FLUSHED, EVICTING = WELL._replace(flushes=1), WELL._replace(evictions=3)


def account(lost):
    return ["blue_jvm 8", f"accounts {json.dumps([1, 'blue', ['7'], lost, '8', 'sticky'])}"]


def harm_of(hosts, before, after=(), redis=WELL, work="deploy", prepare=None, **data):
    """Return why a run fails at its end, or "". The lines of `after` replace those of `before`."""
    hosts.all_facts["app1"] = [*before, *FRESH_HOST.splitlines()]
    hosts.answers["observe_redis"] = printed(WELL)
    run = hosts.run(work, **data)
    for member in run.members:
        run.facts(member)
    run.redis_history.follow_running_slots()
    hosts.all_facts["app1"] = [*after, *hosts.all_facts["app1"]]
    hosts.answers["observe_redis"] = printed(redis)
    if prepare:
        prepare(run.record)
    try:
        session_check.require_sessions(run)
    except RefusedError as error:
        return str(error)
    return ""


@pytest.mark.parametrize(
    ("before", "after", "redis", "harm"),
    [
        (IN_MEMORY, account(2), WELL, "Sessions have ended during the run: 2."),
        (IN_MEMORY, ["blue_jvm 8"], WELL, "the JVM of app1 (blue) has crashed"),
        (IN_MEMORY, ["blue_jvm 8", "boot 2"], WELL, "app1 has rebooted"),
        (IN_REDIS, [], FLUSHED, EMPTIED),
        (IN_REDIS, [], EVICTING, EVICTED),
        (IN_REDIS, [], ANOTHER_PROCESS, RESTARTED),
    ],
)
@pytest.mark.parametrize("is_allowed", [False, True])
def test_run_fails_after_an_unplanned_loss(hosts, before, after, redis, harm, is_allowed):
    assert harm in harm_of(hosts, before, after, redis, allow_session_loss=is_allowed)


@pytest.mark.parametrize(
    ("before", "after", "redis"),
    [
        (IN_MEMORY, account(0), WELL),
        (IN_MEMORY, account(None), WELL),
        (["blue_listens no", "blue_sessions ?", *IN_MEMORY], ["blue_jvm 8"], WELL),
        (["blue_stores_outside yes", *IN_MEMORY], ["blue_jvm 8"], WELL),
        (IN_REDIS, ["blue_jvm 8"], WELL),
        (IN_REDIS, [], RedisReading("PONG", run_id="1")),
    ],
    ids=[
        "no loss",
        "no count",
        "crash loop",
        "crash with JDBC",
        "crash in clustered",
        "no statistics",
    ],
)
def test_run_succeeds_if_nothing_has_hit_sessions(hosts, before, after, redis):
    assert not harm_of(hosts, before, after, redis)


def test_restart_of_redis_is_no_harm_if_the_test_session_has_survived(hosts):
    def survive(record):
        record.returning.survived.add(model.IN_REDIS)

    assert not harm_of(hosts, IN_REDIS, redis=ANOTHER_PROCESS, prepare=survive)


def test_planned_loss_excuses_neither_a_crash_nor_a_loss_in_another_slot(hosts):
    def harm(after, planned):
        return harm_of(hosts, IN_MEMORY, after, prepare=lambda r: r.excused_slots.add(planned))

    assert not harm(account(2), "app1 (blue)")
    assert "has crashed" in harm(["blue_jvm 8"], "app1 (blue)")
    assert "have ended during the run: 2" in harm(account(2), "app1 (green)")


def test_jvm_that_has_crashed_is_not_said_to_drain(caplog):
    site = site_with("sticky")
    observer = Mock(site=site.site, has_crashed=lambda slot: True)
    goal = Goal("run", PORTS, revisions={"app1": ("new", Profile.STICKY)})
    rollout = rollout_for(goal, site.site, observer=observer)
    refusal = Problem("app1", "the app does not answer", is_refusal=True)
    rollout.slots.act.side_effect = lambda action, *_, **__: {Actions.offer: refusal}.get(action)
    rollout.execute()
    assert "app1 (blue) has crashed" in caplog.text and "drains instead" not in caplog.text


@pytest.mark.parametrize(
    ("start", "wait", "fails"), [(400, 300, True), (400, 1, False), (9, 300, False)]
)
def test_run_fails_if_held_requests_have_expired_during_a_migration(
    hosts, monkeypatch, start, wait, fails
):
    failed = ClassifiedRequests(failed=[Mock(count=7, longest_wait_seconds=wait)])
    monkeypatch.setattr(measuring, "_read_log", lambda *_: (failed, []))

    def note_start(record):
        record.begin_phase("Start")
        record.checks.append(HealthCheckResult("app1", "readiness", start, passed=True))

    assert ("7 requests have failed" in harm_of(hosts, IN_MEMORY, prepare=note_start)) == fails
