"""The state of each app server, from the facts and the configuration."""

import re
from dataclasses import replace
from pathlib import Path
from time import time

import pytest

from roles.agent.slots.fingerprint import app_fingerprint
from roles.engine.errors import RefusedError
from session_cluster.commands.deploy.rollout import new_rollout
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import AFTER_LINGER, Step
from session_cluster.shared.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.role import FRESH_HOST


def deployed(run: Run, server: str) -> dict[str, str]:
    """Return the facts of an up-to-date app server."""
    release, files = run.decision.release, run.decision.revision_files(run.cluster.member(server))
    fingerprint = app_fingerprint(*files.values(), release)
    for member in run.cluster.members:
        run.forget(member)
    return {
        "release": release,
        "installed": release,
        "sessions": "clustered",
        "fingerprint": fingerprint,
        "healthy": fingerprint,
        "active": "active",
        "answered": "200",
        "port": "8080",
        "whole": release,
        "blue_state": "active",
        "blue_profile": "clustered",
        "blue_port": "8080",
        "blue_process": "7",
        "blue_is_fresh": "yes",
        "blue_fingerprint": fingerprint,
    }


def set_facts(hosts: AnsweringHosts, host: str, facts: dict[str, str], *lines: str) -> None:
    facts = [f"{key} {value}" for key, value in facts.items()]
    hosts.all_facts[host] = [*FRESH_HOST.splitlines(), *facts, *lines]


def started(run):
    return tuple(slot.server for slot in new_rollout(run).plan.slots("start"))


@pytest.mark.parametrize(
    ("store", "memory", "available", "used", "method"),
    [
        ("sticky", 1024, 600, 240, "in place"),
        ("clustered", 1024, 300, 240, "in place"),
        ("sticky", 2048, 1500, 240, "blue-green"),
        ("sticky", 2048, 600, 1200, "in place"),
        ("clustered", 2048, 600, 1200, "blue-green"),
    ],
)
def test_second_jvm_needs_memory_for_as_long_as_both_run(
    hosts, store, memory, available, used, method
):
    sizes = [f"memory_mb {memory}", f"available_mb {available}", f"blue_mb {used}"]
    running = [line.replace("sticky", store) for line in RUNNING]
    hosts.all_facts["app1"] = [*sizes, "blue_start_mb 220", *FRESH_HOST.splitlines(), *running]
    run = hosts.run(session_profile=store, without="app2")
    assert list(new_rollout(run).plan.methods) == [method]


@pytest.mark.parametrize(
    ("fact", "method"), [("log_file", "blue-green"), ("database_file", "in place")]
)
def test_only_a_file_that_is_no_log_may_cost_sessions(hosts, fact, method):
    running = [line for line in RUNNING if not line.startswith(("blue_sessions", "blue_unsav"))]
    lines = ["available_mb 9000", f"{fact} /var/lib/shop/a", *FRESH_HOST.splitlines(), *running]
    hosts.all_facts["app1"] = lines
    run = hosts.run(session_profile="sticky", without="app2")
    rollout = new_rollout(run)
    server = rollout.site.servers[0]
    assert list(rollout.plan.methods) == [method]
    assert re.search("/var/lib/shop/a .*side_by_side", server.obstacle or server.drawback)


def test_upload_in_the_state_folder_needs_no_restart_in_place(hosts):
    upload = "state_file /var/lib/shop/a.png"
    hosts.all_facts["app1"] = ["available_mb 9000", upload, *FRESH_HOST.splitlines(), *RUNNING]
    run = hosts.run(session_profile="sticky", without="app2")
    assert list(new_rollout(run).plan.methods) == ["blue-green"]


def test_linger_ends_by_the_clock_of_the_hosts(hosts):
    then = int(time()) - 7200
    draining = ["green_state draining", f"green_until {then + 600}"]
    hosts.all_facts["app1"] = [f"host_time {then}", *draining, *FRESH_HOST.splitlines(), *RUNNING]
    rollout = new_rollout(hosts.run(session_profile="sticky", without="app2", linger="1h"))
    slot = rollout.site.slots[1]
    assert slot.until == then + 600 and rollout.site.now == pytest.approx(then, abs=60)
    rollout.router.begin_linger(Step(Action.ROUTE), rollout.plan)
    timed = rollout.router.timed(replace(slot, until=AFTER_LINGER))
    assert timed.until == pytest.approx(then + 3600, abs=60)


@pytest.mark.parametrize(
    ("options", "variable", "heap"),
    [
        ("", "", 2000),
        ("-Xmx3G", "", 3072),
        ("-Xmx3g -XX:MaxHeapSize=1572864k -XX:MaxRAMPercentage=90", "", 1536),
        ("-XX:MaxRAMPercentage=62.5 -Dnote=-Xmx9g", "", 2500),
        ("", "-Xmx1073741824", 1024),
        ("-Xmx700m", "-Xmx3g", 700),
        ("", "-XX:MaxRAMPercentage=90", 2000),
    ],
)
def test_memory_for_a_second_jvm_follows_the_heap_options(hosts, options, variable, heap):
    sizes = ["memory_mb 4000", "available_mb 500", "blue_mb 200", "blue_start_mb 200"]
    hosts.all_facts["app1"] = [*sizes, *FRESH_HOST.splitlines(), *RUNNING]
    own = {"app_java_opts": options, "app_environment": {"JAVA_TOOL_OPTIONS": variable}}
    run = hosts.run(session_profile="sticky", without="app2", **own)
    server = new_rollout(run).site.servers[0]
    assert server.drawback.startswith(f"{250 + 128 + heap} MB of memory are needed")


def test_host_of_a_newer_format_is_refused(hosts):
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), "host_format 9", "kit_version 9.0"]
    run = hosts.run()
    with pytest.raises(RefusedError, match=r"format 9.*install version 9\.0"):
        run.found_lock(run.cluster.app[0])


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("fingerprint", "changed since the last good deploy"),
        ("healthy", "another"),
        ("healthy", ""),
        ("blue_process", "0"),
        ("blue_is_fresh", "no"),
        ("exposed", "yes"),
        ("whole", "another"),
        ("release", ""),
    ],
)
def test_server_needs_a_start_if_anything_differs(
    hosts: AnsweringHosts, run: Run, key: str, value: str
) -> None:
    set_facts(hosts, "app1", deployed(run, "app1"))
    set_facts(hosts, "app2", deployed(run, "app2") | {key: value})
    assert started(run) == ("app2",)


def test_server_needs_a_start_if_its_java_has_changed(
    hosts: AnsweringHosts, run: Run, tmp_path: Path
) -> None:
    for server in ("app1", "app2"):
        set_facts(hosts, server, deployed(run, server))
    # A new package has another path: the app was never tested with the Java of its next start.
    set_facts(hosts, "app2", deployed(run, "app2") | {"java": "/usr/lib/jvm/java-21/bin/java"})
    assert started(hosts.run(app_jar=str(tmp_path / "site.jar"))) == ("app2",)


def test_changed_setting_makes_every_server_pending(
    hosts: AnsweringHosts, run: Run, tmp_path: Path
) -> None:
    for server in ("app1", "app2"):
        set_facts(hosts, server, deployed(run, server))
    changed = hosts.run(app_jar=str(tmp_path / "site.jar"), session_timeout="1h")
    assert started(changed) == ("app1", "app2")


def test_changed_redis_password_makes_every_server_pending(
    hosts: AnsweringHosts, run: Run, tmp_path: Path
) -> None:
    for server in ("app1", "app2"):
        set_facts(hosts, server, deployed(run, server))
    hosts.answers["redis_password"] = ["another"]
    assert started(hosts.run(app_jar=str(tmp_path / "site.jar"))) == (
        "app1",
        "app2",
    )


def test_error_of_a_lost_connection_is_not_used_as_password(
    hosts: AnsweringHosts, run: Run, tmp_path: Path
) -> None:
    hosts.failing.add("redis_password")
    hosts.answers["redis_password"] = ["the connection to redis1 was lost: timed out"]
    disconnected = hosts.run(app_jar=str(tmp_path / "site.jar"))
    assert disconnected.decision.redis_password() is None
    # The next call tries again, because the host may be back.
    hosts.failing.clear()
    hosts.answers["redis_password"] = ["5e55ion"]
    assert disconnected.decision.redis_password() == "5e55ion"


def test_redis_password_is_not_read_for_sticky_sessions(
    hosts: AnsweringHosts, run: Run, tmp_path: Path
) -> None:
    assert run.decision.redis_password() == "5e55ion"
    hosts.given.clear()
    sticky = hosts.run(app_jar=str(tmp_path / "site.jar"), session_profile="sticky")
    assert sticky.decision.redis_password() is None
    assert "redis_password" not in hosts.given


def test_skipped_server_stays_in_the_upstream_out_of_rotation(hosts):
    run = hosts.run(without="app1")
    backends = new_rollout(run).plan.steps[-1].backends
    assert [each.in_rotation for each in backends] == [False, True]


def test_sessions_are_inspected_only_on_servers_that_will_change(hosts):
    set_facts(hosts, "app1", deployed(hosts.run(), "app1"))
    run, inspected = hosts.run(), []
    run.inspect_sessions = lambda servers, _: inspected.extend(each.name for each in servers)
    assert started(run) == ("app2",) and inspected == ["app2"]
