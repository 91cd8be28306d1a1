"""The plan of an adoption, and the routing of the old app's visitors."""

import logging
from dataclasses import replace
from unittest.mock import Mock

import pytest

from roles.agent.slots.reported import ReportedProperties
from roles.lb.steps import installed_files
from session_cluster.commands.deploy.printed_plan import _print_sections
from session_cluster.commands.deploy.rollout import new_rollout
from session_cluster.features.adoption import old_upstream
from session_cluster.features.adoption import rollout as adopting
from session_cluster.features.adoption.actions import call_for
from session_cluster.features.adoption.state import adoption_errors, is_pending
from session_cluster.features.adoption.steps import announced_open_ports
from session_cluster.features.adoption.switch import announced_adoption
from session_cluster.rollout.goals import goal_of
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.rollout import Rollout
from session_cluster.rollout.visitor_effects import NONE_ENDS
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


def adopted(rollout):
    final = next(step for step in rollout.plan.steps if step.is_final)
    return [each.address for each in rollout.routing(final).backends if each.state == "adopted"]


@pytest.mark.parametrize(("profile", "addresses"), [("sticky", OLD), ("clustered", [])])
def test_only_sessions_in_memory_stay_with_the_old_apps(adoption, profile, addresses):
    run = adoption(session_profile=profile)
    rollout = new_rollout(run)
    assert adopted(rollout) == addresses and not rollout.plan.losses
    assert rollout.plan.steps[-1].action == "watch"


def test_plan_says_what_visitors_notice_without_memory_for_both(adoption):
    run = adoption(server=["available_mb 200"])
    rollout = new_rollout(run)
    said = " ".join(announced_adoption(run.settings, rollout.old_site))
    assert "503 MB of memory are needed, and 200 MB are available. Requests wait" in said
    losses = {str(place): count for place, count in rollout.plan.losses.items()}
    assert losses == {"in shop.service on app1": None, "in shop.service on app2": None}
    assert adopted(rollout) == []


def test_adoption_follows_the_context_path_and_the_timeout_that_the_new_jvm_reports(adoption):
    run = adoption()
    rollout = new_rollout(run)
    rollout._on_each, rollout.runner = Mock(), Mock(take=lambda step: [])
    start = next(step for step in rollout.plan.steps if step.action is Action.START)
    reported = ReportedProperties(session_seconds=14400, context_path="/api", start_page="/api/")
    run.reports.note_start(start.slots[0].revision, reported)
    rollout._take(start)
    assert [each.settings.actuator.site for each in rollout._comparisons] == ["/api"]
    rollout._on_each.assert_called_once()

    run.reports.note_acceptance(start.slots[0].id, True, reported)
    _, variables = call_for(run, run.cluster.app[0], "drain_old")
    assert "14400" in variables["guard_program"]


def test_plan_says_where_one_jvm_replaces_two(adoption):
    second = ["available_mb 9000", "old_app 8001 300 shop2.service"]
    run = adoption(server=second, adopt_apps=[*OLD, "192.0.2.11:8001"])
    said = " ".join(announced_adoption(run.settings, new_rollout(run).old_site))
    assert "One JVM replaces the 2 on app1." in said and said.count("One JVM") == 1


def test_sessions_of_an_app_that_the_kit_cannot_see_are_not_promised(adoption):
    run = adoption(adopt_apps=[])
    assert list(new_rollout(run).plan.losses.values()) == [None]


def test_later_release_keeps_the_old_apps_unless_it_breaks_the_database(adoption):
    run = adoption(DRAINING, RUNNING)
    assert not is_pending(run) and adopted(new_rollout(run)) == OLD
    breaking = replace(goal_of(run), migrates="breaking")
    refusal = Rollout(run, breaking).plan.refusal
    assert "still has visitors" in refusal

    advised = settings_in(refusal, after="`session-cluster drain INVENTORY")
    drain = adoption(
        DRAINING,
        [*RUNNING, "revision 0ld.1", "revisions 0ld.1 0ld sum1 sticky"],
        "drain",
        **{"session_profile": "clustered"} | advised,
    )
    assert adopted(new_rollout(drain)) == []
    assert not Rollout(adoption(["adoption done"], RUNNING), breaking).plan.refusal


def test_run_waits_for_a_host_that_is_bringing_the_old_site_back(adoption):
    run = adoption(["adoption trial of-another-run"])
    assert "is bringing that back" in next(adoption_errors(run, run.cluster.lb[0]))


@pytest.mark.parametrize("risks", [[], ["Anyone may lose a session."]])
def test_risk_of_the_old_upstream_is_announced_and_counted(adoption, monkeypatch, caplog, risks):
    monkeypatch.setattr(adopting, "read_old_upstreams", lambda _: ({}, risks))
    monkeypatch.setattr(Rollout, "_take", lambda *_: [])
    caplog.set_level(logging.INFO, "pyinfra")
    run = adoption()
    rollout = new_rollout(run)
    _print_sections(run, rollout)
    assert all(each in caplog.text for each in risks) and (NONE_ENDS in caplog.text) == (not risks)

    rollout._comparisons = []
    rollout._take(next(step for step in rollout.plan.steps if step.is_final))
    assert len(run.record.other_losses) == len(risks)


def test_later_release_keeps_the_copy_of_the_old_upstream(adoption, monkeypatch):
    def upstream(run):
        rollout = new_rollout(run)
        return installed_files(run, run.cluster.lb[0], rollout.routing(rollout.plan.cutover))[
            0
        ].text

    line = f"server {OLD[0]} weight=7;"
    monkeypatch.setattr(
        adopting, "read_old_upstreams", lambda run: ({run.cluster.lb[0]: [line]}, [])
    )
    assert f"# Old upstream: {line}" in upstream(adoption())
    assert f"    {line}" in upstream(adoption([*DRAINING, f"old_upstream {line}"], RUNNING))


@pytest.mark.parametrize(("port", "is_said"), [(8000, False), (8001, True)])
def test_plan_names_the_open_port_of_a_stopped_old_app(adoption, port, is_said):
    run = adoption(["adoption done"], ["firewall_files sum"], adopt_apps=[f"192.0.2.11:{port}"])
    assert (f"port {port} on app1 open" in "".join(announced_open_ports(run))) == is_said


def test_risk_is_announced_if_only_the_load_balancer_runs_old_apps(adoption, hosts, caplog):
    caplog.set_level(logging.INFO, "pyinfra")
    apps = ["127.0.0.1:8000", "127.0.0.1:8001"]
    run = adoption(["adoption trial 1", "old_app 8000 300"], adopt_apps=apps)
    hosts.all_facts |= dict.fromkeys(("app1", "app2"), FRESH_HOST.splitlines())
    _print_sections(run, new_rollout(run))
    assert old_upstream.ANY_VISITOR in caplog.text
