"""The firewall's steps: new hosts are allowed before a rollout, removed ones blocked after it."""

from collections.abc import Sequence

import pytest
from pyinfra.context import ctx_host

from roles.engine.installed_files import checksum
from roles.engine.member import Member
from roles.engine.steps import changes
from session_cluster.features.firewall import rules as firewall
from session_cluster.features.firewall.facts import FirewallFacts
from session_cluster.features.firewall.files import (
    NOT_ENABLED,
    firewall_table,
    port_filter_files,
    render_rules,
)
from session_cluster.features.firewall.plan import Service
from session_cluster.features.firewall.rules import announced_firewall
from session_cluster.features.firewall.settings import FirewallSettings
from session_cluster.shared.catalog import DEPLOY
from tests.unit.doubles.recorded_scripts import Calls, record_scripts
from tests.unit.doubles.role import OneRole, role_facts, role_settings

OLD_RULE = "add rule inet session_cluster input ip saddr { 192.0.2.9/32 } tcp dport 8080 accept"
APP1 = Member("app1", "192.0.2.11")
SERVICES = [Service("app_port", "8080/tcp", ["192.0.2.1"])]
HOSTS = [Member("lb1", "192.0.2.1"), APP1, Member("app2", "192.0.2.12")]
RULES = render_rules(role_settings(FirewallSettings), SERVICES, [22], asks=True)


@pytest.fixture
def calls(monkeypatch: pytest.MonkeyPatch) -> Calls:
    """Record the scripts, and make every new connection succeed."""
    monkeypatch.setattr(changes, "reconnect", lambda host: None)
    return record_scripts(monkeypatch, {})


@pytest.fixture(autouse=True)
def same_services(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(firewall, "services_of", lambda cluster, member: SERVICES)
    # test_port_filter.py covers the closed ports.
    for ports in ("private_ports", "former_ports"):
        monkeypatch.setattr(firewall, ports, lambda cluster, member, facts: set())
    monkeypatch.setattr(firewall, "_announced_port_filters", lambda run: ())


def deploy(*lines: str, **data: object) -> OneRole:
    """Return a deploy; `lines` are the firewall's part of app1's facts."""
    found = dict.fromkeys(HOSTS, role_facts(FirewallFacts))
    found[APP1] = role_facts(FirewallFacts, "ssh_port 22", *lines)
    run = OneRole(role_settings(FirewallSettings, **data), found)
    run.cluster, run.members, run.command = None, HOSTS, DEPLOY
    return run


def installed(rules: Sequence[str], *, loaded: bool = True) -> list[str]:
    found = [f"firewall_rule {rule}" for rule in rules]
    found.append(f"firewall_files {checksum(firewall_table())}")
    found.append(f"port_filter_files {checksum(*port_filter_files().values())}")
    return [*found, *(["firewall_loaded yes"] * loaded)]


def run_steps(
    calls: Calls, run: OneRole, is_postponed: bool = False
) -> list[tuple[str, list[str]]]:
    """Run the steps for app1 before and after the rollout; return each action with its rules."""
    host, actions = run.host(APP1), []
    before = firewall.prepare_ports._inner(run, APP1, SERVICES)
    after = [] if is_postponed else firewall.install_final_rules(run, APP1)
    with ctx_host.use(host):
        for step in (*before, *after):
            calls.clear()
            assert step.execute(host.state, host, {})
            scripts = {script: variables for script, _, variables in calls}
            action, rules = scripts["firewall"]["action"], scripts["firewall"]["rules"]
            assert ("confirm" in scripts) is (action == "try")
            actions.append((action, rules.splitlines()))
    return actions


def test_new_firewall_is_enabled_after_rollout(calls: Calls) -> None:
    assert run_steps(calls, deploy()) == [("try", RULES)]


def test_current_firewall_is_loaded_again_only_if_inactive(calls: Calls) -> None:
    assert run_steps(calls, deploy(*installed(RULES))) == []
    assert run_steps(calls, deploy(*installed(RULES, loaded=False))) == [("try", RULES)]


def test_new_hosts_are_allowed_before_rollout_and_old_ones_blocked_after(calls: Calls) -> None:
    head, *_, ssh = RULES
    old_rules = [head, OLD_RULE, ssh]
    actions = run_steps(calls, deploy(*installed(old_rules)))
    assert actions == [("open", [*RULES, OLD_RULE]), ("try", RULES)]
    # One step is enough if hosts were only added, or only removed.
    assert run_steps(calls, deploy(*installed([head, ssh]))) == [("open", RULES)]
    assert run_steps(calls, deploy(*installed([*RULES, OLD_RULE]))) == [("try", RULES)]


def test_off_removes_firewall_unless_other_app_enables_it(calls: Calls) -> None:
    off = deploy(*installed(RULES), firewall="off")
    # Before the rollout, because the firewall may block what the deploy needs.
    assert run_steps(calls, off) == run_steps(calls, off, is_postponed=True) == [("open", [])]
    shared_host = deploy(*installed(RULES), "other_app blog asks", firewall="off")
    (*_, (_, remaining)) = run_steps(calls, shared_host)
    assert remaining[0] == NOT_ENABLED and remaining[1:] == RULES[1:]
    assert run_steps(calls, deploy("other_app blog unknown", firewall="off")) == []


def test_plan_lists_hosts_with_and_without_new_firewall() -> None:
    service = "socket tcp LISTEN *:9100 32768-60999 new - node_exporter"
    enabled, skipped = announced_firewall(deploy(service))
    assert enabled == (
        "New firewall on lb1, app2: it allows only needed connections, and SSH from anywhere."
    )
    assert skipped == (
        "No general firewall on app1: it would block node_exporter at 9100: add what is needed to "
        'firewall_open. Set firewall="on" to enable it anyway.'
    )
    _, blocked = announced_firewall(deploy(service, firewall="on"))
    assert blocked.startswith("The firewall will block node_exporter at 9100 on app1: ")
    assert announced_firewall(deploy(service, firewall="off")) == []


def test_plan_says_that_the_firewall_cannot_close_a_published_port() -> None:
    proxy = "socket tcp LISTEN *:5432 32768-60999 old docker.service docker-proxy"
    rule = "container_rule ! -i br-1 -p tcp -m tcp --dport 5432 -j DNAT --to 172.18.0.2:5432"
    _, bypassed = announced_firewall(deploy(proxy, rule, firewall="on"))
    assert bypassed.startswith("The firewall can't close port 5432 on app1, because a container")
