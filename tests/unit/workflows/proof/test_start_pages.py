"""Which start pages a deploy asks, when it fails, and what the status then knows."""

from dataclasses import replace
from functools import partial
from unittest.mock import Mock

import pytest

from roles.agent.entrance.requests import Entrance, ProbeRequest
from roles.agent.entrance.start_pages import (
    IgnoredStatuses,
    ProbedStartPage,
    has_failed,
    record_text,
    recorded_pages,
)
from roles.agent.health.symptoms import Symptoms
from roles.agent.machine.network import NO_RESPONSE, ProbeResponse
from roles.agent.machine.systemd import Systemd
from roles.agent.queries.lb_health import HealthPage
from roles.engine.agent import variables_of
from roles.engine.errors import HostError
from roles.engine.installed_files import checksum
from roles.lb.previous_site import previous_site
from roles.lb.steps import Routing
from roles.lb.upstream import ProxiedApp
from roles.profile import Profile
from session_cluster.rollout import start_page_check as checking
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Goal, Step, StepError
from session_cluster.rollout.proof.asking import ask_site
from session_cluster.rollout.proof.start_pages import StartPages, start_pages
from session_cluster.rollout.start_page_check import StartPageCheck
from tests.unit.doubles.examples import SENDING, host_facts
from tests.unit.doubles.loopback_site import edge
from tests.unit.doubles.mocked_rollout import rollout_for
from tests.unit.doubles.replies import read
from tests.unit.workflows.rollout.model import PORTS
from tests.unit.workflows.rollout.test_planner import site_after

PAGE = ProbedStartPage("/", ProbeRequest(Entrance("shop.example", "127.0.0.1", 80), "/"))
FRONT_END = """server {
    listen PORT;
    location /api/ { proxy_pass http://image-studio/; }
    location / { root $image_studio_static; try_files $uri /index.html; }
}"""


@pytest.mark.parametrize(
    ("before", "after", "fails"),
    [
        (200, 500, True),
        (200, 403, True),
        (302, 404, True),
        (401, 404, True),
        (404, 502, True),
        (200, NO_RESPONSE, True),
        (200, 302, False),
        (401, 403, False),
        (404, 401, False),
        (500, NO_RESPONSE, False),
        (200, 429, False),
    ],
)
def test_page_fails_if_it_works_less_well_than_before(before, after, fails):
    assert (
        has_failed(PAGE._replace(status=before), ProbeResponse(after), IgnoredStatuses(False, ()))
        == fails
    )


def test_redirect_to_the_page_itself_fails_unless_it_sets_a_cookie():
    page, loop = PAGE._replace(status=200), ProbeResponse(301, "http://shop.example/")
    assert has_failed(page, loop, IgnoredStatuses(False, ()))
    assert not has_failed(page, loop._replace(cookies=["seen=1"]), IgnoredStatuses(False, ()))


def test_maintenance_mode_and_removed_pages_excuse_only_their_own_statuses():
    page, excuses = PAGE._replace(status=200), IgnoredStatuses(True, ["/"])
    failing = [each for each in (404, 500, 503) if has_failed(page, ProbeResponse(each), excuses)]
    assert failing == [500]


def test_start_pages_are_those_of_the_app_and_its_front_end(hosts, tmp_path):
    (tmp_path / "site.conf").write_text(
        """server { server_name api.example; location /v1/ { proxy_pass http://image-studio/; } }
        server { server_name admin.example; location / { proxy_pass http://image-studio; } }
        server { server_name blog.example; location / { proxy_pass http://127.0.0.1:2368; } }"""
    )
    run = hosts.run(nginx_site=tmp_path / "site.conf", journey=[{"get": "/cart"}])
    assert [each.request.url for each in start_pages(run.settings, run.cluster.lb[0])] == [
        "http://api.example/",
        "http://api.example/v1/",
        "http://api.example/v1/cart",
        "http://admin.example/",
    ]


class Site:
    """A load balancer whose start page has these statuses, one after the other."""

    def __init__(self, hosts, statuses, recorded=200, lines=SENDING, **data):
        self.run = hosts.run(journey=[{"get": "/"}], server_names=["shop.example"], **data)
        self.statuses, self.asked, self.written = list(statuses), [], []
        record = record_text([PAGE._replace(status=recorded)])
        facts = host_facts([*lines, f"start_pages {record}"])
        lb = self.run.cluster.lb[0]
        self.pages = StartPages(
            current_settings=lambda: self.run.settings,
            lb=lb,
            facts=facts,
            ask=self.ask,
            write_record=self.write,
        )

    def ask(self, lb, requests, patience):
        if requests and self.statuses[0] is None:
            raise HostError("lb1", "no connection")
        self.asked += requests
        return {each: ProbeResponse(self.statuses.pop(0)) for each in requests}

    def write(self, lb, text):
        self.written += [each.status for each in recorded_pages(text)]

    def deploy(self, journey_error=None, watches=True, interrupted=()):
        """Roll a release out; `done` has the actions that were carried out."""
        model, self.done, self.progress = site_after("clustered"), [], Mock()
        self.progress.record.candidate_cookies = set()
        goal = Goal("run", PORTS, revisions={"app1": ("new", Profile.CLUSTERED)}, watches=watches)
        observer = Mock(site=model.site, cluster=self.run.cluster)
        observer.previous_revisions.return_value = interrupted
        check = StartPageCheck(lambda: [self.pages], observer, self.progress)
        rollout = rollout_for(goal, model.site, start_pages=check, progress=self.progress)
        rollout.slots.act.side_effect = lambda action, *_, **__: self.done.append(action.__name__)
        rollout.checks.watch.side_effect = lambda *_, **__: self.done.append("watch") or []
        rollout.checks.tester.find_journey_error.return_value = journey_error
        rollout.execute()

    @property
    def warnings(self):
        return [line for call in self.progress.warn.call_args_list for line in call.args[1]]


@pytest.fixture
def site(hosts, monkeypatch):
    monkeypatch.setattr(checking, "sleep", lambda seconds: None)
    return partial(Site, hosts)


def test_ordinary_release_asks_twice_and_writes_nothing(site):
    lb = site([200, 200])
    lb.deploy()
    assert (lb.statuses, lb.written, lb.warnings) == ([], [], [])


@pytest.mark.parametrize("watches", [True, False])
def test_failed_start_page_ends_the_rollout_while_the_previous_release_runs(site, watches):
    lb = site([200, 500, 500, 500])
    with pytest.raises(StepError) as error:
        lb.deploy(watches=watches)
    (problem,) = error.value.problems
    assert problem.lines[1:3] == ("  before: 200", "  after:  500") and not problem.stays
    assert lb.done == ["start", "accept"] and lb.written == []


def test_printed_id_accepts_that_failure_and_no_other(site):
    with pytest.raises(StepError) as error:
        site([200, 404, 404, 404]).deploy()
    printed = error.value.problems[0].lines[-1].rpartition("=")[2]
    lb = site([200, 404, 404, 404], accept_differences=printed)
    lb.deploy()
    assert (lb.written, lb.warnings) == ([404], [])
    with pytest.raises(StepError):
        site([200, 500, 500, 500], accept_differences=printed).deploy()


def test_failure_that_passes_by_itself_undoes_nothing(site):
    lb = site([200, 502, 502, 200])
    lb.deploy()
    assert "watch" in lb.done and lb.warnings == []


def test_page_that_failed_before_lets_the_deploy_pass_but_stays_in_the_status(site):
    lb = site([500, 500])
    lb.deploy()
    assert lb.warnings == ["the start page fails: GET http://shop.example/ gets 500"]
    assert lb.written == []


def test_page_that_an_interrupted_run_has_broken_fails_its_repetition(site):
    with pytest.raises(StepError):
        site([500, 500, 500]).deploy(interrupted={"app1": ("old", "clustered")})


def test_outage_is_left_to_the_watch_and_never_undoes_the_release(site):
    passing = site([200, 500, 500, 500, 200])
    passing.deploy(journey_error="status 500")
    assert passing.statuses == []
    with pytest.raises(StepError) as error:
        site([200, 500, 500, 500]).deploy(journey_error="status 500", watches=False)
    assert "as in an outage" in error.value.problems[0].stays


@pytest.mark.parametrize(
    "lines", [[], [*SENDING, "backend 0000000001 192.0.2.11:8080 sticky active 0 dead-run"]]
)
def test_new_site_and_held_requests_are_not_asked_before(site, lines):
    lb = site([500], recorded=500, lines=lines)
    lb.deploy()
    assert len(lb.asked) == 1


def test_run_that_finds_a_hold_compares_with_the_recorded_status(site):
    held = [*SENDING, "backend 0000000001 192.0.2.11:8080 sticky active 0 dead-run"]
    with pytest.raises(StepError):
        site([404, 404, 404], recorded=200, lines=held).deploy()


def test_load_balancer_that_cannot_ask_is_only_a_warning(site):
    lb = site([None])
    lb.deploy()
    assert lb.warnings[0] == "the start page is not checked: no connection"


def test_page_is_asked_before_where_the_site_was_then(site):
    lb = site([200, 500, 500, 500], tls="self_signed")
    with pytest.raises(StepError):
        lb.deploy()
    assert [each.url for each in lb.asked[:2]] == ["http://shop.example/", "https://shop.example/"]


@pytest.mark.parametrize(("status", "written"), [(404, [404]), (500, [])])
def test_rollback_may_lack_a_page_but_not_break_it(site, status, written):
    lb = site([status])
    checking.record_start_pages([lb.pages], Mock())
    assert lb.written == written


def restored(site, own_sum, revision, action):
    """Return the files that are loaded again after a failure, and what the run says."""
    lb = site([200, 500, 500, 500, 500, 500, 500, 200])
    before, paths = lb.pages.facts, lb.run.paths
    lb.pages.facts = replace(before, nginx_files={paths.site_link: "before\n"})
    observer = Mock(cluster=lb.run.cluster, site=site_after("clustered").site)
    observer.previous_revisions.return_value = {}
    observer.facts.return_value = before
    lbs, router = Mock(**{"load_on.return_value": None}), Mock()
    router.routing.return_value = Routing([], [], ProxiedApp())
    check = StartPageCheck(lambda: [lb.pages], observer, Mock())
    check.look_before()
    observer.facts.return_value = replace(before, own_site_sum=own_sum, revision=revision)
    said = " ".join(
        check.restore_nginx_site(StepError(Step(Action(action)), []), router.routing, lbs)
    )
    return [call.args[1].restored[paths.site_file] for call in lbs.load_on.call_args_list], said


@pytest.mark.parametrize(
    ("own_sum", "revision", "action", "loaded", "said"),
    [
        ("new", None, "visit", ["before\n"], "its previous server blocks again"),
        ("new", None, "check", ["before\n"], "its previous server blocks again"),
        ("new", "stays.1", "visit", [], "nginx keeps the new nginx_site"),
        (None, None, "visit", [], "The start page still fails"),
    ],
)
def test_nginx_site_comes_back_only_with_the_previous_release(
    site, own_sum, revision, action, loaded, said
):
    found, sentences = restored(site, own_sum, revision, action)
    assert found == loaded and said in sentences


def test_status_sees_a_front_end_without_its_index(here, agent, tmp_path, monkeypatch):
    monkeypatch.setattr(Systemd, "is_active", lambda *_: True)
    index = tmp_path / "static/1/files/index.html"
    index.parent.mkdir(parents=True)
    index.with_name("favicon.ico").touch()
    paths = {"state": str(tmp_path), "site_file": f"{tmp_path}/site.conf", "removed_pages": ""}

    def write(lb, text):
        agent("steps.record_start_pages", {**paths, "start_pages": text})

    def symptoms():
        page = HealthPage("192.0.2.1", site.port, False, False, "/favicon.ico")
        variables = {**paths, **variables_of(page), "site_link": str(tmp_path)}
        found = read(Symptoms, agent("queries.lb_health", variables).lines).found
        return [(each.is_down, each.sentence) for each in found]

    with edge(tmp_path, own=FRONT_END) as site:
        run = here.run(nginx_site=tmp_path / "own.conf", static_folder=tmp_path / "static")
        pages = StartPages(
            current_settings=lambda: run.settings,
            lb=run.cluster.lb[0],
            facts=host_facts([]),
            ask=partial(ask_site, run),
            write_record=write,
        )
        pages.look()
        # Although it has never worked.
        assert len(pages.record()) == 1
        assert symptoms() == [(True, f"the start page http://192.0.2.1:{site.port}/ gets 500")]
        index.write_text("the shop")
        assert symptoms() == []


def test_previous_files_are_known_only_if_they_are_complete(hosts):
    settings, own = hosts.run().settings, "server {}\n\n"
    paths = settings.paths
    files = {paths.site_link: "the kit's\n\n", paths.own_site_link: "server {}\n"}
    facts = replace(host_facts([]), nginx_files=files, own_site_sum=checksum(own))
    found = previous_site(settings, facts)
    assert (found[paths.site_file], found[paths.own_site_file]) == ("the kit's\n", own)
    assert previous_site(settings, replace(facts, own_site_sum=checksum(own * 2))) == {}
    assert previous_site(settings, replace(facts, own_site_sum=None))[paths.own_site_file] is None
