"""The plan lists the hosts that `without` skips, and the consequences."""

from session_cluster.rollout.announcement import announced_skipped_hosts, lost_on_skipped
from tests.unit.doubles.examples import site_of

LBS, SERVERS = ["192.0.2.1", "192.0.2.2"], ["192.0.2.11", "192.0.2.12", "192.0.2.13"]


def report(without: str, profile: str = "clustered") -> list[str]:
    site = site_of(LBS, SERVERS, ["192.0.2.21"], without=without, session_profile=profile)
    return announced_skipped_hosts(site) + lost_on_skipped(site)


def test_plan_reports_nothing_if_no_host_is_skipped() -> None:
    assert report("") == []


def test_plan_reports_that_skipped_servers_get_no_requests() -> None:
    assert report("192.0.2.13,192.0.2.12") == [
        "Skips 192.0.2.12 and 192.0.2.13: no requests go there until a deploy without `without`. "
        "App servers left: 1 of 3."
    ]


def test_plan_reports_lost_sessions_of_a_skipped_sticky_server() -> None:
    _, sentence = report("192.0.2.12", "sticky")
    assert "192.0.2.12" in sentence and "lost" in sentence


def test_plan_warns_that_a_skipped_load_balancer_may_send_requests() -> None:
    (sentence,) = report("192.0.2.2")
    assert sentence.startswith("Skips 192.0.2.2: if nginx still runs there, it also sends")
