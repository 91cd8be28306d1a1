"""The firewall's steps: new hosts are allowed before a roll, removed ones blocked after it."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from pyinfra.context import ctx_host

from roles.engine import changes
from roles.firewall import steps as firewall
from roles.firewall.files import firewall_sum, render_rules
from roles.firewall.steps import announced_firewall
from roles.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import FRESH_HOST, RUNNING, write_jar

OLD_RULE = "add rule inet session_cluster input ip saddr { 192.0.2.9/32 } tcp dport 8080 accept"
SSH = "ssh_port 22"


@pytest.fixture(autouse=True)
def connected(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make every new connection succeed."""
    monkeypatch.setattr(changes, "reconnect", lambda host: None)


def deploy(hosts: AnsweringHosts, jar: Path, *found: str, **data: object) -> Run:
    """Return a deploy; `found` is the firewall's part of app1's survey."""
    hosts.surveys["app1"] = [*FRESH_HOST.splitlines(), SSH, *found]
    return hosts.run("deploy", app_jar=str(write_jar(jar / "site.jar")), **data)


def expected_rules(run: Run) -> list[str]:
    return render_rules(run.cluster, run.cluster.app[0], [22], asks=True)


def installed(rules: Sequence[str], *, loaded: bool = True) -> list[str]:
    found = [f"firewall_rule {rule}" for rule in rules]
    return [*found, f"firewall_files {firewall_sum()}", *(["firewall_loaded yes"] * loaded)]


BOTH = (firewall.let_in, firewall.shut_out)


def run_steps(
    hosts: AnsweringHosts, run: Run, operations: Any = BOTH
) -> list[tuple[str, list[str]]]:
    """Run the steps for app1 before and after the roll; return each action with its rules."""
    host, actions = run.host(run.cluster.app[0]), []
    with ctx_host.use(host):
        for operation in operations:
            for step in operation._inner(run=run, member=run.cluster.app[0]):
                hosts.given.clear()
                assert step.execute(host.state, host, {})
                given = hosts.given["firewall"]
                assert ("confirm" in hosts.given) is (given["action"] == "try")
                actions.append((given["action"], given["rules"].splitlines()))
    return actions


def test_new_firewall_is_enabled_after_roll(hosts: AnsweringHosts, tmp_path: Path) -> None:
    run = deploy(hosts, tmp_path)
    assert run_steps(hosts, run) == [("try", expected_rules(run))]


def test_firewall_stays_open_while_a_previous_release_needs_redis(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    hosts.surveys["redis1"] = [*FRESH_HOST.splitlines(), SSH]
    for store, closes_redis in (("clustered", False), ("sticky", True)):
        found = [line.replace("sticky", store) for line in RUNNING]
        run = deploy(hosts, tmp_path, *found, session_profile="sticky")
        assert any(firewall.shut_out._inner(run, run.cluster.redis[0])) is closes_redis
        assert run_steps(hosts, run) != []


def test_current_firewall_is_loaded_again_only_if_inactive(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    rules = expected_rules(deploy(hosts, tmp_path))
    assert run_steps(hosts, deploy(hosts, tmp_path, *installed(rules))) == []
    assert run_steps(hosts, deploy(hosts, tmp_path, *installed(rules, loaded=False))) == [
        ("try", rules)
    ]


def test_new_hosts_are_allowed_before_roll_and_old_ones_blocked_after(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    rules = expected_rules(deploy(hosts, tmp_path))
    head, *_, ssh = rules
    old_rules = [head, OLD_RULE, ssh]
    actions = run_steps(hosts, deploy(hosts, tmp_path, *installed(old_rules)))
    assert actions == [("open", [*rules, OLD_RULE]), ("try", rules)]
    # One step is enough if hosts were only added, or only removed.
    assert run_steps(hosts, deploy(hosts, tmp_path, *installed([head, ssh]))) == [("open", rules)]
    assert run_steps(hosts, deploy(hosts, tmp_path, *installed([*rules, OLD_RULE]))) == [
        ("try", rules)
    ]


def test_off_removes_firewall_unless_other_app_enables_it(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    rules = expected_rules(deploy(hosts, tmp_path))
    off = deploy(hosts, tmp_path, *installed(rules), firewall="off")
    # Before the roll, because the firewall may block what the deploy needs.
    assert run_steps(hosts, off) == run_steps(hosts, off, BOTH[:1]) == [("open", [])]
    shared_host = deploy(hosts, tmp_path, *installed(rules), "beside blog asks", firewall="off")
    (*_, (_, remaining)) = run_steps(hosts, shared_host)
    assert remaining[0].startswith("# In case") and remaining[1:] == rules[1:]
    assert run_steps(hosts, deploy(hosts, tmp_path, "beside blog unknown", firewall="off")) == []


def test_plan_lists_hosts_with_and_without_new_firewall(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    service = "open_port 9100/tcp node_exporter"
    enabled, skipped = announced_firewall(deploy(hosts, tmp_path, service))
    assert enabled == (
        "New firewall on 192.0.2.1, app2, redis1: it allows only needed connections, and SSH from "
        "anywhere."
    )
    assert skipped == (
        "No firewall on app1: it would block node_exporter at 9100: add what is needed to "
        'firewall_open. Set firewall="on" to enable it anyway, or "off" to hide this message.'
    )
    _, blocked = announced_firewall(deploy(hosts, tmp_path, service, firewall="on"))
    assert blocked.startswith("The firewall will block node_exporter at 9100 on app1: ")
    assert announced_firewall(deploy(hosts, tmp_path, service, firewall="off")) == []
