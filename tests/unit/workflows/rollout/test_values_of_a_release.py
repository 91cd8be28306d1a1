"""nginx, the drain and the test visitors follow what the JVMs have reported."""

import re
from unittest.mock import Mock

import pytest

from roles.agent.slots.reply import SlotReply
from roles.agent.slots.reported import ReportedProperties
from roles.agent.steps.slot import Actions
from roles.lb.backends import Backend
from roles.lb.steps import Routing, installed_files
from roles.profile import Profile
from session_cluster.rollout.goals import goal_of
from session_cluster.rollout.observing import slot_of
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Plan, Slot, Step
from session_cluster.rollout.proof.start_pages import start_pages_of
from session_cluster.rollout.rollout import Rollout
from session_cluster.rollout.routing import Router, longest_linger
from session_cluster.rollout.slots import SlotController
from session_cluster.shared.cluster.validation import build_settings
from tests.unit.doubles.examples import defaults, host_facts
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.role import FRESH_HOST

BLUE = ["blue_state active", "blue_id blue", "blue_revision old.1"]
OLD = Backend("blue", "192.0.2.11:8080", Profile.STICKY)
NEW = Backend("green", "192.0.2.11:18080", Profile.STICKY)
DRAINING = Backend("blue", "192.0.2.11:8080", Profile.STICKY, "draining")
GREEN = Slot("app1", "green", state="active", id="green", revision="new.1")
API = ReportedProperties(context_path="/api", start_page="/api/", actuator="/api/manage")


@pytest.fixture
def site(hosts, tmp_path):
    """Return a run on a site whose active JVM has reported these lines."""

    def run(*lines, **data):
        reported = (f"blue_reported {line}" for line in lines)
        hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *BLUE, *reported]
        return hosts.run(app_jar=str(write_app(tmp_path / "site.jar")), **data)

    return run


def reply(run, action, reported):
    slots = SlotController(run)
    slots._run = Mock(return_value=SlotReply(reported=reported))
    assert slots.act(action, GREEN) is None


def body_limit(run, backends, is_final=True):
    routing = Routing(run.cluster.lb, backends, Router(run).proxied_app(is_final, backends))
    _, site, *_ = installed_files(run, run.cluster.lb[0], routing)
    return int(re.search(r"client_max_body_size (\d+)m;", site.text)[1])


@pytest.mark.parametrize(
    ("lines", "settings", "limit"),
    [
        ([f"upload {50 * 2**20}"], {}, 52),
        ([f"upload {50 * 2**20}"], {"upload_limit_mb": 3}, 5),
        ([f"upload {11 * 2**20}"], {}, 12),
        (["upload 1000"], {}, 12),
        ([], {}, 12),
    ],
)
def test_nginx_has_the_reported_upload_limit_unless_it_is_set(site, lines, settings, limit):
    assert body_limit(site(*lines, **settings), [OLD]) == limit


@pytest.mark.parametrize(("old", "new"), [(50, 20), (20, 50)])
def test_larger_upload_limit_holds_while_two_releases_serve(site, old, new):
    run = site(f"upload {old * 2**20}")
    # The plan knows nothing of the new JVM yet.
    assert body_limit(run, [NEW]) == old + 2
    reply(run, Actions.accept, ReportedProperties(upload_mb=new))
    assert body_limit(run, [NEW, DRAINING]) == body_limit(run, [NEW], is_final=False) == 52
    assert body_limit(run, [NEW]) == new + 2


def test_nginx_blocks_actuator_of_each_release_that_serves(site):
    run = site("actuator :8080/old")
    reply(run, Actions.accept, API)
    router = Router(run)
    assert router.proxied_app(True, [NEW]).actuators == {"/actuator", "/api/manage"}
    assert router.proxied_app(True, [NEW, DRAINING]).actuators == {
        "/actuator",
        "/api/manage",
        "/old",
    }


@pytest.mark.parametrize(
    ("held_by", "actuator", "reloads"), [("run", "/new", 1), ("run", "/old", 0), ("", "/new", 0)]
)
def test_actuator_that_moves_in_place_is_blocked_before_the_jvm_is_accepted(
    site, held_by, actuator, reloads
):
    run = site("actuator :8080/old")
    runner, calls = Rollout(run, goal_of(run)).runner, Mock()
    calls.load.return_value = calls.accept.return_value = []
    runner.lbs.load, runner._act = calls.load, calls.accept
    held = Backend("blue", OLD.address, Profile.STICKY, held_by=held_by)
    runner.take(Step(Action.ROUTE, backends=(held,)))
    reply(run, Actions.start, ReportedProperties(actuator=actuator))
    assert not runner.take(Step(Action.ACCEPT, (GREEN,)))
    assert [name for name, *_ in calls.mock_calls] == [*["load"] * (1 + reloads), "accept"]
    assert (actuator in calls.load.call_args.args[0].app.actuators) == bool(held_by)


def test_nginx_has_the_reported_cookie(site):
    cookie = ("cookieattribute max-age 7d", "cookieattribute domain shop.example")
    run = site("contextpath /shop/", "startpage /shop/web/", *cookie)
    app = Router(run).proxied_app(is_final=True)
    assert app.has_lasting_cookie and app.cookie_scope == "Path=/shop; Domain=shop.example"


def test_default_journey_and_start_page_follow_the_context_path_of_each_release(site):
    run = site("contextpath /shop/", "startpage /shop/")
    (pages,), server = start_pages_of(run), run.cluster.app[0]
    assert [page.name for page in pages._pages] == ["/shop/"]
    reply(run, Actions.start, API)
    for revision, path in (("old.1", "/shop/"), ("new.1", "/api/")):
        run.journeys.use_configured_journey(revision)
        assert [step.path for step in run.journeys.of(server, revision)[0]] == [path]
    reply(run, Actions.accept, API)
    assert [page.name for page in pages._pages] == ["/api/"]


def test_configured_journey_keeps_its_paths(site):
    run = site("contextpath /shop/", "startpage /shop/", journey=[{"get": "/"}])
    assert [step.path for step in run.reports.settings.journey] == ["/"]


def test_slot_lingers_for_its_own_timeout():
    facts = host_facts([*BLUE, "blue_reported timeout 28800"])
    plan = Plan([Step(Action.DRAIN, (slot_of("app1", facts, facts.slot("active"), "old.1", 0),))])
    assert longest_linger(build_settings(defaults()), plan) == "8h"
    assert longest_linger(build_settings(defaults(session_timeout="5m")), plan) == "5m"
