"""The state that monitoring systems get."""

from dataclasses import asdict
from time import time

import pytest

from roles.agent.health.symptoms import Symptom, Symptoms
from roles.agent.queries.metrics import MonitoredSite, Sample, samples
from roles.agent.replies import reply_line
from session_cluster.commands.monitoring import summary
from session_cluster.commands.status.rows import status_rows
from session_cluster.commands.status.states import backup_warning, problem_lines, with_states
from session_cluster.shared.cluster.facts import expected_of
from tests.unit.doubles.examples import SENDING, cluster, host_facts
from tests.unit.doubles.forked import run_forked

READY = ["active yes", "blue_state active", "blue_is_fresh yes", "answered 200"]
REDIS = ["redis_answers yes", "redis_replication master", "redis_accepts_writes yes"]
BACKED_UP = [*REDIS, f"backup_time {time():.0f}"]
HEALTHY = {"192.0.2.1": SENDING, "app1": READY, "app2": READY, "redis1": BACKED_UP}


def symptom(*fields):
    return reply_line(Symptoms((Symptom(*fields),)))


@pytest.mark.parametrize(
    ("facts", "data", "expected"),
    [
        ({}, {}, "ok all hosts are healthy"),
        ({"app2": []}, {}, "warning app2: the app is not ready"),
        ({"app1": [], "app2": []}, {}, "critical app1"),
        ({"app1": [*READY, "exposed yes"]}, {}, "warning app1: other users"),
        ({"app1": [*READY, "wants_archive yes"]}, {}, "warning app1: its Java"),
        (
            {
                "192.0.2.1": [
                    *SENDING,
                    symptom("lb", True, "a request through nginx gets no answer"),
                ]
            },
            {},
            "critical 192.0.2.1: a request through nginx gets no answer",
        ),
        (
            {
                "192.0.2.1": [
                    *SENDING,
                    symptom("lb", False, "9 of the last 50 requests have failed"),
                ]
            },
            {},
            "warning 192.0.2.1: 9 of",
        ),
        (
            {"app1": [*READY, symptom("app", False, "the active slot has crashed")]},
            {},
            "warning app1: the active",
        ),
        (
            {"redis1": [*REDIS[:2], symptom("redis", True, "Redis refuses writes (OOM)")]},
            {},
            "critical redis1: Redis refuses",
        ),
        ({"192.0.2.1": []}, {}, "critical 192.0.2.1: nginx"),
        ({}, {"virtual_ip": "192.0.2.9"}, "critical 192.0.2.1: keepalived"),
        ({"app1": [], "redis1": []}, {}, "critical redis1: Redis does not answer"),
        ({"redis1": []}, {"session_profile": "sticky"}, "ok"),
        ({"redis1": REDIS}, {}, "ok"),
        ({"redis1": [*REDIS, "backup_time 1"]}, {"backup_max_hours": 0}, "ok"),
        ({"redis1": [*REDIS, "backup_error full"]}, {}, "warning redis1: the last backup failed"),
        ({"redis1": [*REDIS, "backup_time 1"]}, {}, "warning redis1: the last backup is "),
        (
            {"redis1": [*BACKED_UP, "backup_error full"]},
            {},
            "warning redis1: the last backup failed",
        ),
    ],
)
def test_state_is_critical_only_if_visitors_are_affected(facts, data, expected):
    site = cluster(**data)
    found = {name: host_facts(lines) for name, lines in (HEALTHY | facts).items()}
    backup = backup_warning(site, found, is_scheduled=False)
    rows = with_states(site, status_rows(site, found), found, backup)
    assert " ".join(summary(list(map(asdict, rows)))).startswith(expected)
    lines = problem_lines(site, rows, found, backup)
    assert not (lines and expected.startswith("ok"))
    for row in rows:
        for problem in row.problems:
            places = (f"{row.host}: {problem}" in lines, f"Backups: {problem}" in lines)
            assert sum(places) + (problem in row.drift) == 1


def test_scheduled_backup_that_has_never_run_is_missed():
    found = {"redis1": host_facts(REDIS)}
    assert backup_warning(cluster(), found, is_scheduled=True) == "no backup yet"


@pytest.mark.parametrize(
    ("record", "hours"), [([], 0), (["backup_time 1"], 26), (["backup_error full"], 26)]
)
def test_metrics_ask_for_backups_only_after_the_first(record, hours):
    site, monitored = cluster(), MonitoredSite("shop", "production", "", "", "26")
    found = samples(host_facts(record).reported, monitored, expected_of(site, site.redis[0]))
    assert Sample("backup_max_age_seconds", 3600 * hours) in found


def test_wrong_command_line_is_unknown():
    ended = run_forked("session-cluster", "status", "--check", "none.py")
    assert ended.returncode == 3 and ended.stdout.startswith("UNKNOWN: The inventory none.py")


HELD = ["nginx active", "site_enabled yes", "upstream 192.0.2.11:8080 down"]
HELD += ["backend 3fa85f6457 192.0.2.11:8080 sticky active 0 dead-run"]
DEPLOYED = [*READY, "release r1", "whole r1", "port 8080"]
UNROUTED = [*HELD[:2], "upstream 192.0.2.11:18080 up"]
UNROUTED += ["backend 3fa85f6457 192.0.2.11:18080 sticky active 0"]
FAILING = [*SENDING, symptom("lb", True, "a request through nginx gets 500")]
DRAINING = [*DEPLOYED, "green_state draining", "green_id 3fa85f6457", "green_listens yes"]


@pytest.mark.parametrize(
    ("facts", "state", "remedy"),
    [
        ({"192.0.2.1": HELD, "app1": DEPLOYED, "app2": []}, "warning", "session-cluster deploy"),
        (
            {"192.0.2.1": UNROUTED, "app1": DRAINING, "app2": []},
            "warning",
            "session-cluster deploy",
        ),
        (
            {"192.0.2.1": UNROUTED, "app1": DEPLOYED, "app2": []},
            "critical",
            "session-cluster deploy",
        ),
        ({"app1": [], "app2": []}, "critical", "session-cluster deploy"),
        ({"192.0.2.1": FAILING, "redis1": []}, "critical", "session-cluster deploy"),
        ({"192.0.2.1": FAILING, "app1": ["is_restarting yes"]}, "critical", "session-cluster logs"),
        ({"redis1": []}, "critical", "session-cluster deploy"),
        ({"app1": [*READY, "exposed yes"]}, "warning", "session-cluster deploy"),
        ({"app1": ["answered 503", *READY]}, "warning", "session-cluster logs"),
    ],
)
def test_status_names_the_command_that_helps(facts, state, remedy):
    site = cluster()
    found = {name: host_facts(lines) for name, lines in (HEALTHY | facts).items()}
    rows = with_states(site, status_rows(site, found), found)
    worst, text = summary([asdict(row) for row in rows])
    assert worst == state and f"What to do: {remedy}" in text
