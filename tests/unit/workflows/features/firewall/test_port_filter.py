"""The ports of the app and of Redis are closed before the rollout, with or without a firewall."""

import re

import pytest

from roles.engine.installed_files import checksum
from session_cluster.features.firewall import rules
from session_cluster.features.firewall.files import (
    ENABLED_BY_MARKER,
    port_filter_files,
    render_closings,
    render_rules,
)
from session_cluster.features.firewall.paths import FirewallPaths
from session_cluster.features.firewall.plan import Service
from session_cluster.features.firewall.port_filter import source_errors
from session_cluster.features.firewall.services import services_of
from session_cluster.features.firewall.steps import block_other_hosts
from tests.unit.doubles.examples import RUNNING, cluster
from tests.unit.doubles.own_network import run_in_own_network
from tests.unit.doubles.role import FRESH_HOST

POSTFIX = "socket tcp LISTEN 0.0.0.0:25 32768-60999 old postfix@-.service master"
REDIS = ["redis_listens 6379", "redis_users image-studio spring:session:*"]
SHARED_REDIS = [*REDIS, "redis_users blog blog:*"]
STICKY = {"session_profile": "sticky"}


@pytest.fixture
def changes(hosts, monkeypatch):
    """Return a function that gives the rules that a run installs before and after its rollout."""
    monkeypatch.setattr(rules, "set_rules", lambda run, lines: lines)
    monkeypatch.setattr(rules, "_try_rules", lambda run, lines: lines)

    def of(name, *facts, work="deploy", **data):
        hosts.all_facts[name] = [*FRESH_HOST.splitlines(), "ssh_port 22", *facts]
        run = hosts.run(work, **data)
        member = run.cluster.member(name)
        before = rules.prepare_ports._inner(run, member, services_of(run.cluster, member))
        return next(before, None), next(block_other_hosts._inner(run, member), None)

    return of


def closed(lines):
    return {int(port) for port in re.findall(r"dport (\d+) drop", "\n".join(lines or ()))}


def installed(lines):
    files = f"port_filter_files {checksum(*port_filter_files().values())}"
    return [*(f"firewall_rule {line}" for line in lines), files, "firewall_loaded yes"]


@pytest.mark.parametrize(
    ("name", "facts", "data", "ports"),
    [
        ("app1", [POSTFIX], {}, {8080, 18080}),
        ("app1", [], {}, {8080, 18080}),
        ("app1", ["other_firewall ufw"], {"readiness_port": 8081}, {8080, 18080, 8081, 18081}),
        ("app1", [POSTFIX, "listener 18080 wiki.service node"], {}, {8080}),
        ("app1", [POSTFIX, "listener 18080 image-studio@green.service java"], {}, {8080, 18080}),
        ("app1", [POSTFIX], {"firewall": "off"}, set()),
        ("redis1", [POSTFIX], {"redis_tls": True}, {6379, 6380}),
        ("redis1", [*SHARED_REDIS, "other_app blog unknown"], {}, set()),
        ("redis1", [*SHARED_REDIS, "other_app blog allows"], {}, {6379}),
        ("redis1", [*REDIS, "other_app blog unknown"], {}, {6379}),
        ("192.0.2.1", [POSTFIX], {}, set()),
    ],
)
def test_ports_are_closed_before_the_rollout(changes, name, facts, data, ports):
    before, _ = changes(name, *facts, **data)
    assert closed(before) == ports
    assert not any(line.startswith(ENABLED_BY_MARKER) for line in before or ())


def test_port_filter_is_changed_only_to_repair_or_to_remove_it(changes):
    first, after = changes("app1", POSTFIX)
    assert after is None
    *damaged, _ = current = installed(first)
    assert changes("app1", POSTFIX, *current) == (None, None)
    assert changes("app1", POSTFIX, *damaged) == (first, None)
    assert changes("app1", POSTFIX, *current, firewall="off") == ([], None)


def test_plan_names_newly_closed_ports_and_a_redis_that_stays_open(hosts):
    for name, facts in {"app1": [], "redis1": [*SHARED_REDIS, "other_app blog unknown"]}.items():
        hosts.all_facts[name] = [*FRESH_HOST.splitlines(), "ssh_port 22", POSTFIX, *facts]
    *_, filtered, shared = rules.announced_firewall(hosts.run())
    assert filtered.startswith("The port filter on app1 closes 8080, 18080, except to ")
    assert shared.startswith("Redis's ports on redis1 stay open, because blog uses that Redis")


def test_redis_stays_closed_after_a_swap_to_sticky(changes):
    first, _ = changes("redis1", POSTFIX)
    before, after = changes("redis1", POSTFIX, *REDIS, *installed(first), **STICKY)
    assert before is None
    assert closed(after) == {6379} and not any("6379 accept" in line for line in after)
    assert changes("redis1", POSTFIX, *REDIS, *installed(after), **STICKY) == (None, None)


def test_unfiltered_redis_is_closed_only_after_the_swap_that_still_needs_it(changes):
    before, after = changes("redis1", POSTFIX, *REDIS, **STICKY)
    assert (before, closed(after)) == (None, {6379})


def test_former_app_port_is_released_once_no_jvm_has_it(changes):
    first, _ = changes("app1", POSTFIX)
    draining = [line.replace("state active", "state draining") for line in RUNNING]
    before, after = changes("app1", POSTFIX, *installed(first), *draining, app_port=9000)
    assert (closed(before), after) == ({8080, 18080, 9000, 19000}, None)
    _, after = changes("app1", POSTFIX, *installed(before), app_port=9000)
    assert closed(after) == {9000, 19000}


def test_app_without_a_firewall_is_admitted_to_a_redis_that_another_app_closes(changes):
    before, _ = changes("redis1", "other_app blog closes", "port_filter_files a", firewall="off")
    assert not closed(before) and any("6379 accept" in line for line in before)


def test_rollback_installs_no_first_port_filter(changes):
    before, _ = changes("app1", POSTFIX, work="rollback")
    assert before is None


def test_old_apps_port_is_not_left_open_once_the_deployed_app_has_it():
    site = cluster(adopt_apps=["192.0.2.11:8080"])
    services = services_of(site, site.member("app1"))
    assert [each.sources for each in services if each.port == "8080/tcp"] == [["192.0.2.1"]]


def test_host_that_sends_from_another_address_is_refused_before_its_first_rules(hosts):
    def errors(*app_facts, **data):
        hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *app_facts]
        run = hosts.run(**data)
        return list(source_errors(run.cluster, run.cluster.lb[0], run.facts))

    senders = ["sender 192.0.2.11 10.0.0.1", "sender 192.0.2.12 192.0.2.1"]
    hosts.all_facts["192.0.2.1"] = [*FRESH_HOST.splitlines(), *senders]
    (error,) = errors()
    assert '"address": "10.0.0.1"' in error and "port 8080 and 18080" in error
    assert not errors(firewall_open={"8080": ["10.0.0.1"], "18080": ["10.0.0.0/24"]})
    assert not errors("firewall_files sum")


def test_nftables_admits_the_servers_of_each_app_to_a_shared_redis(tmp_path):
    for app, server in {"blog": "10.0.0.2", "shop": "10.0.0.3"}.items():
        settings = cluster(app_name=app).settings
        lines = render_rules(settings, [Service("redis_port", "6379/tcp", [server])], [], False)
        lines += render_closings(app, [6379])
        (tmp_path / f"{app}.nft").write_text("".join(f"{line}\n" for line in lines))
    table = port_filter_files()[FirewallPaths.port_filter_table]
    (tmp_path / "table").write_text(table.replace(FirewallPaths.firewall_folder, str(tmp_path)))
    loaded = run_in_own_network(f"nft -f {tmp_path}/table && nft list table inet session_cluster")
    assert loaded.returncode == 0, loaded.stderr
    chain = loaded.stdout.partition("chain input")[2]
    verdicts = re.findall(r"policy \w+|10\.0\.0\.\d|jump closed|drop", chain)
    assert verdicts == ["policy accept", "10.0.0.2", "10.0.0.3", "jump closed"]
    assert "dport 6379 drop" in loaded.stdout
