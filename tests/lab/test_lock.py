"""The deploy lock, which allows one run at a time, and the audit log."""

import json
import signal
from itertools import count

import pytest

from tests.lab.interrupting import converge, deploying, started_deploy
from tests.lab.rig import APP, JAVA_OPTS, Rig
from tests.lab.settled import Settled

pytestmark = [pytest.mark.light, pytest.mark.in_place]

STATE = f"/var/lib/session-cluster/{APP}"
HOSTS = ("lb1", "app1", "app2", "redis1")
STICKY = "session_profile=sticky"
FIRST_TURN = "Start: app1"
NUMBERS = count()


@pytest.fixture
def hosts(settled: Settled) -> Rig:
    """Return hosts to which the app has been deployed, with any settings."""
    return settled.after_any_deploy()


def new_java_opts() -> str:
    """Return a setting that restarts each app server."""
    return f"{JAVA_OPTS} -Dturn={next(NUMBERS)}"


def audit_log(cluster: Rig, host: str) -> list[dict[str, object]]:
    text = cluster.run(host, f"cat /var/log/session-cluster/{APP}.log")
    return [json.loads(line) for line in text.splitlines()]


def locked_hosts(cluster: Rig) -> list[str]:
    return [host for host in HOSTS if cluster.run(host, f"ls {STATE}/lock 2>/dev/null || true")]


def test_second_deploy_is_refused_or_waits_and_names_holder_of_lock(hosts: Rig) -> None:
    java_opts = new_java_opts()
    with (
        started_deploy(hosts, java_opts, until=FIRST_TURN) as first,
        deploying(hosts, java_opts, "lock_wait=120") as second,
    ):
        # Otherwise it could end before the second one has started.
        first.process.send_signal(signal.SIGSTOP)
        assert locked_hosts(hosts) == list(HOSTS)
        refused, lines = hosts.deploy(), second.lines()
        text = next((line for line in lines if "Waiting for the deploy lock" in line), "it ended")
        first.process.send_signal(signal.SIGCONT)
        assert refused.exit_code == 1
        assert "another run holds the deploy lock (" in refused.output
        assert f"deploy of {APP}" in refused.output
        assert f": deploy of {APP} " in text and "for 120 s at most" in text
        assert first.finish() == 0
        assert any("No app server is restarted." in line for line in lines)
        assert second.finish() == 0
    assert locked_hosts(hosts) == []


def test_simultaneous_deploys_both_succeed(hosts: Rig) -> None:
    java_opts = new_java_opts()
    with (
        deploying(hosts, java_opts, "lock_wait=120") as first,
        deploying(hosts, java_opts, "lock_wait=120") as second,
    ):
        assert (first.finish(), second.finish()) == (0, 0)
    assert locked_hosts(hosts) == []


def test_lock_of_another_machine_is_valid_until_its_lease_expires(hosts: Rig) -> None:
    with started_deploy(hosts, new_java_opts(), until=FIRST_TURN) as first:
        first.send(signal.SIGKILL)
    change_machine = """sed -i 's/"machine": "[^"]*"/"machine": "elsewhere"/'"""
    for host in HOSTS:
        hosts.run(host, f"{change_machine} {STATE}/lock && touch {STATE}/lock")
    refused = hosts.deploy()
    assert refused.exit_code == 1
    assert "90 s after its last renewal" in refused.output
    for host in HOSTS:
        hosts.run(host, f"touch -d '95 seconds ago' {STATE}/lock")
    assert "the previous run ended without releasing the lock (" in hosts.deploy_well().output
    assert locked_hosts(hosts) == []
    outcomes = {str(line["outcome"]) for line in audit_log(hosts, "lb1")[-3:]}
    assert {"abandoned", "succeeded"} <= outcomes


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM], ids=["ctrl-c", "cancelled"])
def test_interrupted_deploy_releases_the_lock(hosts: Rig, number: int) -> None:
    java_opts = new_java_opts()
    with started_deploy(hosts, java_opts, until=FIRST_TURN) as deploy:
        deploy.send(number)
    assert deploy.process.returncode == 128 + number
    assert locked_hosts(hosts) == []
    assert audit_log(hosts, "lb1")[-1]["outcome"] == "failed: interrupted"
    converge(hosts, java_opts)


def test_unlock_frees_lock_and_its_deploy_changes_nothing_more(hosts: Rig) -> None:
    java_opts = new_java_opts()
    with started_deploy(hosts, java_opts, until="Start: app2") as suspended:
        suspended.process.send_signal(signal.SIGSTOP)
        assert "released the lock held by " in hosts.deploy_well(script="unlock.py").output
        assert locked_hosts(hosts) == []
        hosts.deploy_well(java_opts)
        after = hosts.started()
        suspended.process.send_signal(signal.SIGCONT)
        assert suspended.finish() == 1
    assert (hosts.started(), locked_hosts(hosts)) == (after, [])
    assert hosts.deploy_well(java_opts).changed == {}


def test_audit_log_records_user_changes_and_outcome(cluster: Rig) -> None:
    cluster.deploy_well(STICKY)
    for host in HOSTS:
        last = audit_log(cluster, host)[-1]
        assert last["what"] == "deploy"
        assert last["outcome"] == "succeeded"
        assert "@" in str(last["who"])
        assert last["to"] == {"release": cluster.releases()["app1"], "profile": "sticky"}
        assert "clustered" in json.dumps(last["from"])
    lines = len(audit_log(cluster, "lb1"))
    cluster.deploy_well(STICKY)
    assert len(audit_log(cluster, "lb1")) == lines
    cluster.deploy(STICKY, "app_java_opts=-XX:NoSuchOption")
    last = audit_log(cluster, "app1")[-1]
    assert str(last["outcome"]).startswith("failed: app1: start: ")
    check = f"logrotate --debug /etc/logrotate.d/session-cluster-{APP} 2>&1 || true"
    assert "error" not in cluster.run("lb1", f"command -v logrotate >/dev/null && {check} || true")
