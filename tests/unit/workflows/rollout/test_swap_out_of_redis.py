"""The swap to `sticky`: which server gets a session, and what happens if it can't move."""

import re
from base64 import b64encode
from itertools import product
from unittest.mock import MagicMock, Mock
from uuid import uuid4

import pytest

from roles.agent.hold.backends import backends_in
from roles.agent.hold.choosing import RoutingQuery, address_for
from roles.agent.hold.holds import HoldContext
from roles.agent.steps.slot import Actions
from roles.lb.cookies import CookieNames, SessionCookies
from roles.lb.routes import routes_to_slots
from roles.profile import Profile
from session_cluster.rollout.plan.id_prefixes import ALL_PREFIXES, owner_of, reason_against_routing
from session_cluster.rollout.plan.model import Goal, SessionList
from tests.unit.doubles.mocked_rollout import rollout_for
from tests.unit.workflows.rollout.model import LINGER, PORTS, Model
from tests.unit.workflows.rollout.test_planner import plan, site_after

HOSTS = pytest.mark.parametrize("host", [{}, {"obstacle": "memory"}], ids=["two JVMs", "in place"])


def busy_site(servers=2, **host):
    site = site_after("clustered", servers=servers, **host)
    for _ in range(4):
        site.arrive()
    return site


def profiles(site):
    return sorted(slot.profile for slot in site.slots() if slot.runs)


@HOSTS
def test_sessions_are_spread_and_survive_further_releases_and_swaps(host):
    site = busy_site(servers=3, **host)
    for profile in ("sticky", "sticky", "clustered", "sticky"):
        site.arrive()
        visitors = set(site.visitors)
        site.deploy(profile)
        assert set(site.visitors) == visitors and profiles(site) == [profile] * 3
        places = {server for server, _ in site.in_memory().values()}
        assert profile == "clustered" or (len(places) == 3 and not site.in_redis)


@HOSTS
@pytest.mark.parametrize("steps", range(0, 22, 3))
def test_next_deploy_finishes_a_killed_swap(host, steps):
    site = busy_site(**host)
    visitors, site.fuse = set(site.visitors), (steps, site.kill)
    site.deploy("sticky")
    site.wait()
    site.arrive()
    site.deploy("sticky")
    assert visitors <= site.visitors.keys() & site.in_memory().keys() and not site.in_redis


def test_hold_service_finds_a_slot_by_its_old_id_until_nginx_has_reloaded():
    site = site_after("clustered", servers=2, obstacle="memory")
    old_backends, moment = (
        site.lbs[0].backends,
        HoldContext(0, lambda address: True, lambda run: True),
    )
    for step in filter(lambda step: step.backends, plan(site, "sticky").steps):
        backends = backends_in("".join(f"# Backend: {each}\n" for each in step.backends))
        for old in old_backends:
            assert address_for(RoutingQuery(old.id), backends, (), moment) == old.address


def test_restart_in_place_returns_to_redis_if_the_release_cannot_load_the_sessions():
    site = busy_site(obstacle="memory")
    sessions = set(site.in_redis)
    site.deploy("sticky", loads_sessions=False)
    assert profiles(site) == ["clustered"] * 2 and site.in_redis == sessions


@pytest.mark.parametrize("hands_over", [True, False])
def test_sessions_that_stay_after_a_rollback_keep_a_release_with_spring_session(hands_over):
    site = Model({"app1": {}})
    old = site.deploy("sticky", takes_sessions=False, loads_sessions=False)
    new = site.deploy("clustered")
    site.arrive()
    assert site.run((old, "sticky"), draining="move", hands_over=hands_over)
    site.wait(LINGER + 60)
    assert {s.state: s.revision for s in site.slots()} == {"active": old, "draining": new}
    assert site.in_redis == set(site.visitors) != set()


@pytest.mark.parametrize("names", [{}, {Profile.CLUSTERED: "SESSION"}])
def test_nginx_sends_each_cookie_to_the_server_that_has_taken_its_session(names):
    site = site_after("clustered", "sticky", servers=3)
    backends, slots = site.lbs[0].backends, [slot for slot in site.slots() if slot.runs]
    cookies = SessionCookies(backends, CookieNames(of_profiles=names))
    routes = list(routes_to_slots(backends, [], cookies, "shop_server"))
    for first, second in product(ALL_PREFIXES, repeat=2):
        uuid, of_tomcat = first + second + str(uuid4())[2:], (first + second * 31).upper()
        for name, value, session_id in (
            ("SESSION", b64encode(uuid.encode()).decode(), uuid),
            ("SESSION", uuid, uuid),
            ("JSESSIONID", *[f"{of_tomcat}.0000000000"] * 2),
            ("JSESSIONID", *[f"{of_tomcat}.{slots[1].id}"] * 2),
        ):
            header = f"XSRF-TOKEN={uuid4()}; shop_server={slots[0].id}; {name}={value}"
            target = next(each.target for each in routes if re.search(each.pattern, header))
            assert [s.server for s in slots if s.id == target] == [owner_of(session_id, slots)]


@pytest.mark.parametrize(
    ("session_id", "servers", "moves"),
    [
        ("0b1e2c3d-1111-4222-8333-444455556666", 2, True),
        ("0b1e2c3d-1111-c222-1333-444455556666", 1, True),
        ("0b1e2c3d-1111-c222-1333-444455556666", 2, False),
        ("shop-17", 1, False),
    ],
)
def test_only_sessions_that_nginx_can_find_move(session_id, servers, moves):
    assert bool(reason_against_routing([session_id], servers)) != moves


def swap_with_lists(*lists):
    """Run a swap in which Redis answers with these lists, the first one for the plan."""
    goal = Goal("run", PORTS, revisions={"app1": ("new", Profile.STICKY)})
    site = site_after("clustered")
    rollout = rollout_for(
        goal, site.site, list_sessions=Mock(side_effect=lists), progress=MagicMock()
    )
    rollout.execute()
    return [
        (call.args[0], call.kwargs.get("id_lines")) for call in rollout.slots.act.call_args_list
    ]


def test_session_that_gets_a_new_id_during_the_move_follows_before_the_old_slot_stops():
    old, new = str(uuid4()), str(uuid4())
    lists = (SessionList({old}), SessionList({old}), SessionList({new}, {new}), SessionList())
    assert swap_with_lists(*lists)[-3:] == [
        (Actions.move_out, f"{old}\n"),
        (Actions.move_out, f"{new} test\n"),
        (Actions.stop, None),
    ]


@pytest.mark.parametrize("answers", range(3))
def test_old_slot_keeps_running_if_redis_stops_answering(answers):
    lists = [SessionList({str(uuid4())})] * answers + [SessionList(failure="Redis is down")]
    actions = dict(swap_with_lists(*lists))
    assert Actions.assign in actions and Actions.stop not in actions
