"""The plan says what happens to visitors, with the default watch and without it."""

import re

import pytest

from roles.agent.queries.inspect_slots import Inspections, SlotInspection
from roles.agent.slots.inspection import RedisFit
from roles.app.jobs import Job
from session_cluster.commands.deploy.rollout import new_rollout
from session_cluster.rollout import announcement
from session_cluster.rollout.announcement import Announcer
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.model import SessionList
from session_cluster.rollout.visitor_effects import NONE_ENDS
from session_cluster.shared.output.plan import plan_lines
from tests.phrases import UNLOADABLE_SESSIONS
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST

BOTH = "app1 (blue), app2 (blue)"
MOVE = "will stay in Redis."
STANDBY = "while the previous release keeps running"
KEEP = f"Visitors with a session on {BOTH} keep their release for up to"
WATCH = "Watch     60 s"


@pytest.fixture
def plan(hosts, tmp_path, monkeypatch):
    monkeypatch.setattr(
        announcement, "unlocked_jobs", lambda *_: [Job("Loans.remind", "every 1 h")]
    )

    def text(before, after, facts=(), running_on=("app1", "app2"), **data):
        running = [*facts, *(line.replace("sticky", before) for line in RUNNING)]
        running += [
            "revision 0ld.1",
            "history 0ld.1",
            "installed 0ld",
            f"revisions 0ld.1 0ld sum1 {before}",
        ]
        for server in running_on:
            hosts.all_facts[server] = ["available_mb 9000", *FRESH_HOST.splitlines(), *running]
        jar = write_app(tmp_path / "app.jar")
        run = hosts.run(app_jar=str(jar), session_profile=after, **data)
        rollout = new_rollout(run)
        return "\n".join(
            plan_lines(Announcer(run).sections(rollout.site, rollout.goal, rollout.plan))
        )

    return text


def test_release_names_the_port_to_which_actuator_moves(plan):
    release = plan("sticky", "sticky", readiness_port=9090).splitlines()[0]
    assert re.findall(r"port (\d+)", release) == ["18080", "19090"]


def test_ordinary_release_names_each_topic_once(plan):
    facts = ["blue_sessions 3", "blue_unsaveable 0", "blue_can_share yes", "versions 0ld 1.4.0"]
    release, *others = plan("sticky", "sticky", [*facts, "runs_side_by_side yes"]).splitlines()
    assert re.fullmatch(
        r"Release   \S+ 1.4.0 \(0ld\) → \w{12}, blue-green on app1, app2, port 18080", release
    )
    assert others == [
        "Sessions  6 will move to the new release, unless one would not work there. None will end.",
        f"{WATCH}, {STANDBY}. If the new release is worse, the run rolls it back.",
    ]


def test_watched_release_in_clustered_moves_everybody_at_the_cutover(plan):
    said = plan("clustered", "clustered")
    assert "keep their release" not in said and "30m" not in said
    assert MOVE in said and f"{WATCH}, {STANDBY}." in said and "rolls it back" in said


def test_job_that_cannot_be_locked_is_named_if_two_releases_overlap(plan):
    facts = ["blue_unlocked_jobs shop.Export"]
    assert "shop.Export" in plan("clustered", "clustered", facts)
    assert "shop.Export" not in plan("clustered", "clustered", facts, restarts="in_place")


def test_jobs_are_named_only_if_a_further_server_will_run_them(plan):
    said = plan("clustered", "clustered", running_on=["app1"])
    assert "(Loans.remind) run on each of the 2 servers." in said
    assert "Loans.remind" not in plan("clustered", "clustered")


@pytest.mark.parametrize(
    "data", [{"watch_seconds": 0}, {"restarts": "in_place"}, {"migrations": "breaking"}], ids=str
)
def test_no_release_is_said_to_keep_running_if_it_stops(plan, data):
    said = plan("clustered", "clustered", **data)
    assert "keep their release" not in said and STANDBY not in said


@pytest.mark.parametrize(
    "profiles", [("sticky", "sticky"), ("sticky", "clustered"), ("clustered", "sticky")], ids=str
)
@pytest.mark.parametrize(
    ("data", "linger"),
    [({}, "30m"), ({"linger": "0s"}, "135s"), ({"linger": "0s", "watch_seconds": 0}, "15s")],
)
def test_visitors_of_a_draining_slot_keep_their_release(plan, profiles, data, linger):
    said = plan(*profiles, **data)
    assert f"{KEEP} {linger}," in said
    assert MOVE not in said


@pytest.mark.parametrize(
    ("after", "facts", "limit"),
    [
        ("sticky", ["blue_unsaveable 2", "blue_reason_to_stay a class"], Limit.STAY),
        ("sticky", ["blue_unsaveable ?"], Limit.UNKNOWN),
        ("clustered", ["blue_unsaveable ?"], Limit.DRAIN_AFTER_SWAP),
    ],
)
def test_plan_names_the_limit_that_keeps_sessions_on_the_old_jvm(plan, after, facts, limit):
    assert f"until they end. {limit}" in plan("sticky", after, facts)


def test_maintenance_mode_starts_before_a_release_and_ends_after_it(plan, hosts):
    assert "Maintenance mode starts before the release." in plan(
        "sticky", "sticky", maintenance=True
    )
    hosts.all_facts["192.0.2.1"] = ["maintenance yes", *FRESH_HOST.splitlines()]
    assert "Maintenance mode ends after the release." in plan("sticky", "sticky")


@pytest.mark.parametrize(("step", "rolls_back"), [({}, False), ({"shows": "Cart"}, True)])
def test_watch_promises_a_rollback_only_if_it_would_make_one(plan, step, rolls_back):
    said = plan("clustered", "clustered", migrations="breaking", journey=[{"get": "/", **step}])
    assert WATCH in said and ("rolls it back" in said) == rolls_back


@pytest.mark.parametrize("is_allowed", [True, False])
@pytest.mark.parametrize("restarts", ["in_place", "auto"])
def test_restart_that_cannot_be_avoided_may_end_sessions_if_allowed(plan, restarts, is_allowed):
    facts = ["blue_sessions 3", "blue_unsaveable 0"]
    said = plan("sticky", "sticky", facts, restarts=restarts, allow_session_loss=is_allowed)
    assert (f"{UNLOADABLE_SESSIONS} {BOTH}" in said) == (restarts == "in_place" and is_allowed)


def test_swap_announces_the_move_into_redis(plan, hosts):
    hosts.answers["inspect_slots"] = printed(Inspections(SlotInspection(unsaveable=0)))
    facts = ["blue_can_give yes", "blue_needs_inspection yes"]
    text = plan("sticky", "clustered", facts)
    assert "will move into Redis after the watch." in text


def test_swap_inspects_a_jvm_that_saves_no_sessions(plan, hosts):
    tested = SlotInspection(redis_fit=RedisFit(is_tested_for_redis=True))
    hosts.answers["inspect_slots"] = printed(Inspections(tested))
    assert "tested for Redis" not in plan("sticky", "clustered", ["blue_sessions 3"])
    hosts.answers["inspect_slots"] = []
    assert f"{BOTH} could not be tested for Redis" in plan(
        "sticky", "clustered", ["blue_sessions 3"]
    )


def test_plan_that_skips_a_server_does_not_say_that_no_session_ends(plan, hosts):
    backend = "backend 0123456789 192.0.2.12:8080 sticky active 0"
    hosts.all_facts["192.0.2.1"] = [*FRESH_HOST.splitlines(), backend]
    said = plan("sticky", "sticky", without="app2")
    assert "Sessions in the memory of app2 are lost." in said and "None will end" not in said


@pytest.mark.parametrize(
    ("facts", "data", "warns"),
    [([], {}, True), (["blue_cookie DESK"], {}, False), ([], {"session_cookie": "DESK"}, False)],
)
def test_swap_to_sticky_warns_if_nginx_may_not_recognize_the_sessions(plan, facts, data, warns):
    said = plan("clustered", "sticky", facts, **data)
    assert (f"The name of the session cookie on {BOTH} is unknown" in said) == warns
    assert ("None will end" in said) == (not warns)


@pytest.mark.parametrize("unchecked", [0, 2])
def test_restart_in_place_warns_of_sessions_that_were_not_inspected(plan, unchecked):
    said = plan("sticky", "sticky", [f"blue_unchecked {unchecked}"], restarts="in_place")
    assert ("of the sessions on app1 (blue) could not be inspected" in said) == bool(unchecked)


@pytest.mark.parametrize(
    ("name", "scope", "properties", "is_at_risk"),
    [
        ("SESSION", "Path=/", {}, False),
        ("SESSION", "Path=/; Domain=example.com", {}, True),
        ("SESSION", "Path=/; Domain=example.com", {"domain": "example.com"}, False),
        ("SESSION", "Path=/shop", {"path": "/shop"}, False),
        ("SESSION", "unknown", {}, True),
        ("desk-id", "Path=/", {}, True),
    ],
)
def test_swap_to_sticky_names_a_cookie_that_nginx_cannot_delete(
    plan, monkeypatch, name, scope, properties, is_at_risk
):
    in_redis = SessionList(frozenset([f"{'A' * 32}.0123456789"]))
    monkeypatch.setattr("session_cluster.rollout.rollout.list_sessions", lambda run: in_redis)
    facts = ["blue_can_take yes", f"blue_cookie_scope {scope}", f"cookie_of 0ld.1 {name}"]
    given = {f"server.servlet.session.cookie.{key}": value for key, value in properties.items()}
    said = plan("clustered", "sticky", facts, spring_properties=given)
    assert ("nginx can't delete" in said, NONE_ENDS in said) == (is_at_risk, not is_at_risk)
