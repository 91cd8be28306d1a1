"""The plan of an adoption, and the routing of the old app's visitors."""

from dataclasses import replace

import pytest

from roles.engine.errors import RefusedError
from session_cluster.adoption import way_back
from session_cluster.adoption.runner import runner_of
from session_cluster.adoption.state import adoption_errors, is_pending
from session_cluster.adoption.switch import announced_adoption
from session_cluster.rollout.goals import goal_of
from session_cluster.shared.reports.record import record_of
from tests.advice import settings_in
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.role import FRESH_HOST

LB, OLD = "192.0.2.1", ["192.0.2.12:8000", "192.0.2.11:8000"]
DRAINING = ("adoption done", "has_adopted_backends yes")


@pytest.fixture
def adoption(hosts, tmp_path):
    def run(lb=("adoption trial 1",), server=("available_mb 9000",), work="deploy", **data):
        (tmp_path / "site.conf").write_text(
            "server { location / { proxy_pass http://image-studio; } }"
        )
        hosts.all_facts[LB] = [*lb, *FRESH_HOST.splitlines()]
        for name in ("app1", "app2"):
            hosts.all_facts[name] = [
                *server,
                "old_app 8000 300 shop.service",
                *FRESH_HOST.splitlines(),
            ]
        own = {"nginx_site": tmp_path / "site.conf", "app_jar": write_app(tmp_path / "app.jar")}
        old = {"adopt_apps": OLD, "adopt_nginx": ["/etc/nginx/sites-enabled/shop"]}
        return hosts.run(work, **{"session_profile": "sticky", **own, **old, **data})

    return run


def adopted(runner):
    final = next(step for step in runner.plan.steps if step.is_final)
    return [each.address for each in runner.routing(final).backends if each.state == "adopted"]


@pytest.mark.parametrize(("profile", "addresses"), [("sticky", OLD), ("clustered", [])])
def test_only_sessions_in_memory_stay_with_the_old_apps(adoption, profile, addresses):
    run = adoption(session_profile=profile)
    runner = runner_of(run, goal_of(run))
    assert adopted(runner) == addresses and not runner.plan.losses
    assert runner.plan.steps[-1].action == "watch"


def test_plan_says_what_visitors_notice_without_memory_for_both(adoption):
    run = adoption(server=["available_mb 200"])
    runner = runner_of(run, goal_of(run))
    said = " ".join(announced_adoption(run.settings, runner.old_site))
    assert "503 MB of memory are needed, and 200 MB are available. Requests wait" in said
    assert runner.plan.losses == {"in shop.service on app1": None, "in shop.service on app2": None}
    assert adopted(runner) == []


def test_plan_says_where_one_jvm_replaces_two(adoption):
    second = ["available_mb 9000", "old_app 8001 300 shop2.service"]
    run = adoption(server=second, adopt_apps=[*OLD, "192.0.2.11:8001"])
    said = " ".join(announced_adoption(run.settings, runner_of(run, goal_of(run)).old_site))
    assert "One JVM replaces the 2 on app1." in said and said.count("One JVM") == 1


def test_sessions_of_an_app_that_the_kit_cannot_see_are_not_promised(adoption):
    run = adoption(adopt_apps=[])
    assert list(runner_of(run, goal_of(run)).plan.losses.values()) == [None]


def test_later_release_keeps_the_old_apps_unless_it_breaks_the_database(adoption):
    run = adoption(DRAINING, RUNNING)
    assert not is_pending(run) and adopted(runner_of(run, goal_of(run))) == OLD
    breaking = replace(goal_of(run), migrates="breaking")
    refusal = runner_of(run, breaking).plan.refusal
    assert "still has visitors" in refusal

    advised = settings_in(refusal, after="`session-cluster drain INVENTORY")
    drain = adoption(
        DRAINING,
        [*RUNNING, "revision 0ld.1", "kept 0ld.1 0ld sum1 sticky"],
        "drain",
        **{"session_profile": "clustered"} | advised,
    )
    assert adopted(runner_of(drain, goal_of(drain))) == []
    assert not runner_of(adoption(["adoption done"], RUNNING), breaking).plan.refusal


@pytest.mark.parametrize(("fails", "lost"), [(False, [3, 3]), (True, [None, None])])
def test_way_back_counts_lost_sessions_only_if_it_succeeds(adoption, monkeypatch, fails, lost):
    def restore_old_site(*_):
        if fails:
            raise RefusedError("shop.service doesn't start")

    monkeypatch.setattr(way_back, "restore_old_site", restore_old_site)
    monkeypatch.setattr(way_back, "refuse", lambda *_: False)
    run = adoption(DRAINING, RUNNING)
    assert way_back._go_back(None, None, run) != fails
    assert record_of(run).lost_sessions == lost


def test_run_waits_for_a_host_that_is_bringing_the_old_site_back(adoption):
    run = adoption(["adoption trial of-another-run"])
    assert "is bringing that back" in next(adoption_errors(run, run.cluster.lb[0]))
