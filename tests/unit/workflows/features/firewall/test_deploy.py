"""The firewall's steps and plan for all hosts of a site."""

import pytest

from session_cluster.features.firewall import rules as steps
from session_cluster.features.firewall import steps as firewall
from session_cluster.features.firewall.files import render_rules
from session_cluster.features.firewall.plan import Service
from session_cluster.features.firewall.rules import announced_firewall
from session_cluster.features.firewall.steps import block_other_hosts
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.role import FRESH_HOST


@pytest.mark.parametrize(
    ("redis", "closed"),
    [
        ("192.0.2.21", ["app1"]),
        ("", ["app1", "redis1"]),
        # app1 has left the group redis.
        ("192.0.2.11", ["redis1"]),
    ],
)
def test_firewall_stays_open_while_a_draining_release_needs_redis(hosts, redis, closed):
    found = [*FRESH_HOST.splitlines(), "ssh_port 22"]
    running = [line.replace("sticky", "clustered" if redis else "sticky") for line in RUNNING]
    if redis:
        running.append(f"blue_session_store spring:session plain {redis}:6379")
    hosts.all_facts = {"redis1": found, "app1": [*found, *running]}
    run = hosts.run(session_profile="sticky")
    members = map(run.cluster.member, ("app1", "redis1"))
    assert [each.name for each in members if [*block_other_hosts._inner(run, each)]] == closed


def test_plan_covers_hosts_of_all_roles(run):
    (enabled,) = announced_firewall(run)
    assert enabled.startswith("New firewall on 192.0.2.1, app1, app2, redis1: ")


CLIENTS, REMOVED = ["192.0.2.11", "192.0.2.12", "192.0.2.21"], "192.0.2.13"
CLOSE, OPEN = firewall.block_former_redis_clients, firewall.allow_redis_clients


@pytest.mark.parametrize(
    ("step", "before", "facts", "data", "after"),
    [
        (CLOSE, [*CLIENTS, REMOVED], [], {}, CLIENTS),
        (CLOSE, [*CLIENTS, "2001:db8::1"], [], {"session_profile": "sticky"}, CLIENTS),
        (CLOSE, CLIENTS, [], {"without": "app2"}, None),
        (CLOSE, [*CLIENTS, REMOVED], ["sentinel_primary 192.0.2.21"], {}, None),
        (OPEN, [*CLIENTS[1:], REMOVED], [], {}, [*CLIENTS, REMOVED]),
        (OPEN, [*CLIENTS, REMOVED], [], {}, None),
    ],
)
def test_only_the_clients_of_redis_follow_the_inventory(
    hosts, monkeypatch, step, before, facts, data, after
):
    def rules(clients):
        # The installed ports differ from the settings, and must remain.
        ports = [Service("redis_port", "7000/tcp", clients), Service("app_port", "81/tcp", before)]
        return render_rules(run.settings, ports, [2222], asks=True)

    run = hosts.run("rollback", **data)
    installed = [f"firewall_rule {rule}" for rule in rules(before)]
    hosts.all_facts["redis1"] = [*FRESH_HOST.splitlines(), *installed, *facts]
    monkeypatch.setattr(steps, "set_rules", lambda _, changed: changed)
    assert list(step._inner(run, run.cluster.member("redis1"))) == ([rules(after)] if after else [])
