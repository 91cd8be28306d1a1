"""The plan lists the hosts that `without` skips, and the consequences."""

import pytest

from session_cluster.rollout.announcement import announced_skipped_hosts, lost_on_skipped
from session_cluster.rollout.plan.limits import Limit
from tests.unit.doubles.examples import site_of
from tests.unit.workflows.rollout.test_planner import site_after

LBS, SERVERS = ["192.0.2.1", "192.0.2.2"], ["192.0.2.11", "192.0.2.12", "192.0.2.13"]


def report(without: str) -> list[str]:
    site = site_of(LBS, SERVERS, ["192.0.2.21"], without=without)
    return announced_skipped_hosts(site)


def test_plan_reports_nothing_if_no_host_is_skipped() -> None:
    assert report("") == []


def test_plan_reports_that_skipped_servers_get_no_requests() -> None:
    assert report("192.0.2.13,192.0.2.12") == [
        "Skips 192.0.2.12 and 192.0.2.13: no requests go there until a deploy without `without`. "
        "App servers left: 1 of 3."
    ]


@pytest.mark.parametrize(("profile", "is_lost"), [("sticky", True), ("clustered", False)])
def test_plan_reports_lost_sessions_by_what_a_skipped_server_has_run(profile, is_lost) -> None:
    site = site_after(profile, servers=2)
    site.remove_server("app2", is_skipped=True)
    line = f"Sessions in the memory of app2 are lost. {Limit.SERVERS_LEAVE}"
    assert lost_on_skipped(site.site()) == [line] * is_lost
    site.deploy(profile)
    assert lost_on_skipped(site.site()) == []


def test_plan_warns_that_a_skipped_load_balancer_may_send_requests() -> None:
    (sentence,) = report("192.0.2.2")
    assert sentence.startswith("Skips 192.0.2.2: if nginx still runs there, it also sends")
