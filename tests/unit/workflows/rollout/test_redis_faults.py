"""Every swap to `clustered` tests the live sessions, and fails if new visitors would fail."""

from dataclasses import replace
from io import BytesIO
from unittest.mock import Mock
from zipfile import ZIP_DEFLATED, ZIP_STORED, ZipFile

import pytest

from roles.agent.slots.counts import Counts
from roles.agent.slots.inspection import RedisFit, redis_fit_in
from roles.app.serializers import may_have_own_serializer
from roles.profile import Profile
from session_cluster.rollout.goals import recovery_goal, with_serializer_known
from session_cluster.rollout.plan.model import Goal, RedisFitness
from session_cluster.rollout.plan.planner import plan_rollout
from session_cluster.rollout.visitor_effects import redis_test
from tests.phrases import NEW_VISITORS_WOULD_FAIL
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.tomcat import App
from tests.unit.workflows.rollout.model import PORTS
from tests.unit.workflows.rollout.test_planner import plan, site_after, with_slots
from tests.unit.workflows.rollout.test_swap_into_redis import actions, jvms

IN_PLACE = {"obstacle": "files"}
METHODS = pytest.mark.parametrize("host", [{}, IN_PLACE], ids=["blue-green", "in place"])
# The behaviour of the running app, and the goal's options.
SWAPS = {
    "moving": ({}, {}),
    "OAuth2": ({"keeps_tokens": True}, {}),
    "saving off": ({"saves_sessions": False}, {}),
    "no handover": ({}, {"hands_over": False}),
    "breaking migration": ({}, {"migrates": "breaking"}),
}


def sticky_site(host=None, servers=1, **behaviour):
    site = site_after(servers=servers, **host or {})
    site.deploy("sticky", **behaviour)
    site.arrive()
    return site


def swap(site, app, **options):
    """Swap to a release whose JAR mentions a serializer; return whether the swap succeeds."""
    for host in site.hosts.values():
        host.systemd.apps["new"] = app
    return site.run(("new", "clustered"), may_have_own_serializer=True, **options)


@METHODS
@pytest.mark.parametrize("kind", SWAPS)
def test_unserializable_class_refuses_every_swap(kind, host):
    behaviour, options = SWAPS[kind]
    site = sticky_site(host, **behaviour)
    assert not plan(site, "clustered", **options).refusal
    site.arrive(is_saveable=False)
    refusal = plan(site, "clustered", **options).refusal
    assert NEW_VISITORS_WOULD_FAIL in refusal and "shop.Cart" in refusal
    assert "handover" not in refusal


@pytest.mark.parametrize("hands_over", [True, False])
@pytest.mark.parametrize("is_second_doubtful", [True, False])
def test_only_a_lost_value_can_be_accepted(is_second_doubtful, hands_over):
    found = sticky_site(servers=2).site()
    faults = RedisFitness("Cart.total", True), RedisFitness("X", is_second_doubtful)
    servers = [with_slots(s, redis_fitness=f) for s, f in zip(found.servers, faults, strict=True)]
    revisions = dict.fromkeys(["app1", "app2"], ("new", Profile.CLUSTERED))
    goal = Goal("run", PORTS, revisions=revisions, hands_over=hands_over)
    planned = plan_rollout(replace(found, servers=servers), goal)
    is_accepted = is_second_doubtful and not hands_over
    assert bool(planned.refusal) != is_accepted
    assert ("handover=false" in planned.refusal) == (is_second_doubtful and hands_over)
    assert not is_accepted or "Cart.total" in next(redis_test(planned))


def test_linger_does_not_skip_the_test():
    site = site_after("sticky", lingers=True)
    site.arrive(is_saveable=False)
    assert "shop.Cart" in plan(site, "clustered").refusal


@pytest.mark.parametrize("hands_over", [True, False])
def test_obstacle_to_moving_only_makes_the_sessions_drain(hands_over):
    site = sticky_site(shares_an_object=True)
    planned = plan(site, "clustered", hands_over=hands_over)
    assert not (planned.refusal or planned.losses or list(redis_test(planned)))
    assert planned.lingering and "move" not in actions(planned)


@pytest.mark.parametrize("uses_java", [True, False])
def test_new_jvm_decides_if_the_jar_may_have_its_own_serializer(uses_java):
    site = sticky_site()
    site.arrive(is_saveable=False)
    visitors = set(site.visitors)
    assert swap(site, App(uses_java_serialization=uses_java)) != uses_java
    assert ("clustered" in [jvm.profile for jvm in jvms(site)]) != uses_java
    assert site.visitors.keys() == visitors


def test_fault_on_the_last_server_is_judged_before_the_first_is_accepted():
    found = sticky_site(servers=2).site()
    first, last = found.servers
    last = with_slots(last, redis_fitness=RedisFitness("shop.Cart"))
    site = replace(found, servers=(first, last))
    goal = Goal("run", PORTS, revisions=dict.fromkeys(["app1", "app2"], ("new", Profile.CLUSTERED)))
    assert "shop.Cart" in plan_rollout(site, goal).refusal
    planned = plan_rollout(site, replace(goal, may_have_own_serializer=True))
    assert actions(planned).startswith("start check try_redis")
    assert planned.slots("try_redis")[0].redis_fitness.fault == "shop.Cart"


@METHODS
@pytest.mark.parametrize("kind", ["moving", "OAuth2", "no handover"])
@pytest.mark.parametrize("suits_redis", [True, False])
def test_own_serializer_is_tried_whether_or_not_the_sessions_move(suits_redis, kind, host):
    behaviour, options = SWAPS[kind]
    site = sticky_site(host, **behaviour)
    app = App(uses_java_serialization=False, suits_redis=suits_redis)
    assert swap(site, app, **options) == suits_redis
    assert suits_redis or [len(jvm.sessions) for jvm in jvms(site)] == [1]


@pytest.mark.parametrize(("restored", "succeeds"), [("running", False), ("other", True)])
def test_rollback_is_refused_only_if_it_restores_the_same_release(restored, succeeds):
    site = sticky_site()
    site.arrive(is_saveable=False)
    run = Mock(facts=lambda _: Mock(release="running"), cluster=Mock(app=["app1"]))
    run.decision = Mock(artifact=None, release=restored)
    goal = with_serializer_known(Goal("run", PORTS), run)
    options = {"draining": "move", "restores_same_release": goal.restores_same_release}
    said = " ".join(redis_test(plan(site, "clustered", may_have_own_serializer=True, **options)))
    assert "shop.Cart" in said and ("The run stops" not in said) == succeeds
    assert swap(site, App(), **options) == succeeds


def test_recovery_is_never_refused():
    site = sticky_site()
    site.arrive(is_saveable=False)
    failed = Goal("run", PORTS, restores_same_release=True)
    assert not site.plan(recovery_goal(failed, {"app1": ("old", Profile.CLUSTERED)})).refusal


@pytest.mark.parametrize(
    "behaviour",
    [{"hides_sessions": True}, {"answers_questions": False}, {"is_of_earlier_kit": True}],
    ids=str,
)
def test_plan_says_that_sessions_were_not_tested(behaviour):
    planned = plan(sticky_site(**behaviour), "clustered")
    (line,) = redis_test(planned)
    assert "app1 (blue)" in line and "not be tested" in line and not planned.refusal


def test_plan_says_that_there_was_nothing_to_test():
    site = site_after()
    site.deploy("sticky")
    (line,) = redis_test(plan(site, "clustered"))
    assert "no session to test" in line


@pytest.mark.parametrize(
    ("answer", "expected"),
    [
        ("", RedisFit()),
        ("tested 2\nkilobytes 0\n", RedisFit("", "", True)),
        ("tested 1\nunfit X\ndoubtful 1\n", RedisFit("X", "X", True, is_fault_doubtful=True)),
    ],
)
def test_answer_of_the_inspection_for_redis(answer, expected):
    assert redis_fit_in(answer, Counts(live=2)) == expected


@pytest.mark.parametrize("compression", [ZIP_STORED, ZIP_DEFLATED])
@pytest.mark.parametrize(
    ("place", "expected"),
    [
        ("classes/Config.class", True),
        ("lib/shop-core-1.0.jar", True),
        ("lib/spring-data-redis-3.5.0.jar", False),
    ],
)
def test_serializer_is_searched_in_the_app_and_its_modules(tmp_path, place, expected, compression):
    content = b"Lorg/springframework/data/redis/serializer/RedisSerializer;"
    if place.endswith(".jar"):
        with ZipFile(buffer := BytesIO(), "w", ZIP_DEFLATED) as library:
            library.writestr("Config.class", content)
        content = buffer.getvalue()
    with ZipFile(jar := write_jar(tmp_path / "app.jar"), "a", compression) as archive:
        archive.writestr(f"BOOT-INF/{place}", content)
    assert may_have_own_serializer(jar) == expected
