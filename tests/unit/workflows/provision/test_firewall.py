"""The firewall's steps and plan for all hosts of a site."""

import pytest

from roles.firewall import steps
from session_cluster.commands.deploy.firewall import announced_firewall, block_other_hosts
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
def test_firewall_stays_open_while_a_draining_release_needs_redis(
    hosts, monkeypatch, redis, closed
):
    found, inner, commands = (
        [*FRESH_HOST.splitlines(), "ssh_port 22"],
        steps.block_other_hosts._inner,
        {},
    )
    running = [line.replace("sticky", "clustered" if redis else "sticky") for line in RUNNING]
    if redis:
        running.append(f"blue_session_store spring:session plain {redis}:6379")
    hosts.all_facts = {"redis1": found, "app1": [*found, *running]}

    def record(run, member, *rest):
        commands[member.name] = list(inner(run, member, *rest))

    monkeypatch.setattr(steps, "block_other_hosts", record)
    run = hosts.run(session_profile="sticky")
    for name in ("app1", "redis1"):
        block_other_hosts(run, run.cluster.member(name))
    assert [name for name in commands if commands[name]] == closed


def test_plan_covers_hosts_of_all_roles(run):
    (enabled,) = announced_firewall(run)
    assert enabled.startswith("New firewall on 192.0.2.1, app1, app2, redis1: ")
