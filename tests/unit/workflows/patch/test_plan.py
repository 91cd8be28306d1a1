"""The order of a patch, its window, and what its plan says."""

from datetime import datetime

import pytest

from roles.agent.queries.inspect_slots import Inspections, SlotInspection
from roles.engine.errors import RefusedError
from session_cluster.commands.patch import steps
from session_cluster.commands.patch.facts import Updates
from session_cluster.commands.patch.plan import patch_order, restart_error, sentences
from session_cluster.commands.status.health import refuse_unhealthy
from tests.advice import settings_in
from tests.unit.doubles.examples import KEPT_REVISIONS, RUNNING, cluster, facts, host_facts, site_of
from tests.unit.doubles.replies import printed

KERNEL = Updates(packages=("linux-image-amd64",))
LB, APP, REDIS = ([f"192.0.2.{n}" for n in each] for each in ((1, 2), (3, 4), (5, 6, 7)))
SITE = site_of(LB, APP, REDIS, virtual_ip="192.0.2.9")
LINES = {
    LB[0]: ["address eth0 192.0.2.9/24"],
    REDIS[0]: ["redis_replication master", "redis_version 7.0.15"],
    **{name: ["redis_version 8.0.2"] for name in REDIS[1:]},
}
FACTS = {each: host_facts(LINES.get(each.name, [])) for each in SITE.members}


def test_unfinished_host_comes_first_and_spares_before_those_they_replace():
    updates = dict.fromkeys(SITE.members, KERNEL)
    updates |= {SITE.app[0]: Updates(), SITE.redis[2]: Updates(unfinished=True)}
    order = [each.name for each in patch_order(SITE, FACTS, updates)]
    assert order == [REDIS[2], APP[1], REDIS[1], LB[1], LB[0], REDIS[0]]


def test_restarts_that_would_do_harm_are_refused():
    assert restart_error(SITE, FACTS, SITE.redis[1], "redis", KERNEL) is None
    assert "older Redis than all others" in restart_error(
        SITE, FACTS, SITE.redis[0], "redis", KERNEL
    )
    newer = Updates(redis_version="8.0")
    assert restart_error(SITE, FACTS, SITE.redis[0], "redis", newer) is None
    short = site_of(LB, APP[:1], REDIS, without=REDIS[2])
    assert "reject writes" in restart_error(short, FACTS, short.redis[1], "redis", KERNEL)
    advised = settings_in(restart_error(short, FACTS, short.app[0], "app", KERNEL), "allow that")
    followed = site_of(LB, APP[:1], REDIS, **advised)
    assert restart_error(followed, FACTS, followed.app[0], "app", KERNEL) is None
    assert restart_error(followed, FACTS, followed.redis[1], "redis", KERNEL) is None


def test_plan_names_the_cost_of_a_reboot_without_a_spare():
    small = cluster()
    assert "the site is down" in list(sentences(small, small.lb[0], facts(), KERNEL))[1]
    assert "session fail" in list(sentences(small, small.redis[0], facts(), KERNEL))[1]
    for member in SITE.members:
        (line,) = sentences(SITE, member, facts(), KERNEL)
        assert line.endswith("(linux-image-amd64); reboots.")


@pytest.mark.parametrize(
    ("window", "time", "is_open"),
    [
        ("", "12:00Z", True),
        ("02:00-04:00", "02:00Z", True),
        ("02:00-04:00", "04:00Z", False),
        ("02:00-04:00", "12:00+09:00", True),
        ("22:00-04:30", "00:10Z", True),
        ("22:00-04:30", "21:59Z", False),
    ],
)
def test_window_is_in_utc_and_may_include_midnight(window, time, is_open):
    now = datetime.fromisoformat(f"2026-12-24T{time}")
    assert (cluster(patch_window=window).settings.window_error(now) is None) == is_open


@pytest.mark.parametrize(
    ("without", "plan"),
    [("", "All hosts are up to date."), ("app2", "Not checked (without): app2.")],
)
def test_host_that_is_left_out_is_not_called_up_to_date(hosts, monkeypatch, caplog, without, plan):
    monkeypatch.setattr(steps, "refuse_unhealthy", lambda run, members: None)
    hosts.answers["find_updates"] = ["complete yes"]
    with caplog.at_level("INFO", logger="pyinfra"):
        steps._plan(hosts.run("patch", without=without))
    assert [line.strip() for line in caplog.messages] == [plan]


@pytest.mark.parametrize(
    ("inspection", "count"),
    [(printed(Inspections(SlotInspection(unsaveable=2))), "2"), ([], "an unknown number")],
)
def test_only_inspected_sessions_count_as_unsaveable(hosts, monkeypatch, caplog, inspection, count):
    monkeypatch.setattr(steps, "refuse_unhealthy", lambda run, members: None)
    monkeypatch.setattr(
        steps, "find_updates", lambda *_: Updates(packages=("tzdata",), complete=True)
    )
    hosts.answers["inspect_slots"] = inspection
    hosts.all_facts["app1"] = [*RUNNING, "blue_sessions 8", "blue_needs_inspection yes"]
    with caplog.at_level("INFO", logger="pyinfra"):
        steps._plan(hosts.run("patch"))
    (line,) = (line for line in caplog.messages if "If app1 needs a restart" in line)
    assert line.endswith(f"sessions that can't be saved: {count}.")


def test_release_of_an_interrupted_deploy_is_not_started(hosts):
    for name, files in (("app1", "sum2"), ("app2", "unchecked")):
        hosts.all_facts[name] = [*KEPT_REVISIONS, "healthy sum2", f"fingerprint {files}"]
    with pytest.raises(RefusedError, match="app2 has changed files"):
        refuse_unhealthy(hosts.run("patch"), [])


@pytest.mark.parametrize("role", ["lb", "redis"])
def test_reboot_of_a_host_without_a_spare_needs_permission(role):
    small = cluster()
    (member,), found = getattr(small, role), dict.fromkeys(small.members, facts())
    assert restart_error(small, found, member, role, Updates(outdated=(role,))) is None
    advised = settings_in(restart_error(small, found, member, role, KERNEL), "allow that")
    assert restart_error(cluster(**advised), found, member, role, KERNEL) is None


def test_reboot_that_stops_another_app_needs_permission():
    shared = FACTS | {SITE.app[0]: host_facts(["neighbour blog app_port 9090"])}
    assert "also stop blog" in restart_error(SITE, shared, SITE.app[0], "app", KERNEL)
    assert restart_error(SITE, FACTS, SITE.app[0], "app", KERNEL) is None
