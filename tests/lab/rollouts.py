"""Read what rollouts leave on a lab's hosts, and put obstacles in their way."""

import json
from contextlib import contextmanager
from functools import partial

from tests.lab.host_faults import UNUSED_MAC
from tests.lab.reports import report_in
from tests.lab.rig import APP, wait_until

STATE = f"/var/lib/session-cluster/{APP}"
# For releases whose health checks will fail anyway.
IMPATIENT = ("smoke_timeout=2", "session_gate_timeout=2")


def ports(rig):
    """Return the ports of each server's instances."""
    script = "ss -Hltn | sed -n 's/.*:\\(1\\?8080\\) .*/\\1/p'"
    return {name: set(rig.run(name, script).split()) for name in rig.members("app")}


def each_server_has_one_instance(rig):
    return all(len(of_server) == 1 for of_server in ports(rig).values())


def draining_processes(rig):
    """Return the process of each draining slot by its server."""
    slots = {name: rig.slots(name) for name in rig.members("app")}
    return {name: each["draining"]["process"] for name, each in slots.items() if "draining" in each}


def locks(rig):
    """Return the deploy lock of each host that has one."""
    script = f"cat {STATE}/lock 2>/dev/null || true"
    texts = {host.name: rig.run(host.name, script) for host in rig.topology.hosts}
    return {name: json.loads(text) for name, text in texts.items() if text}


def audit_log(rig, host):
    text = rig.run(host, f"cat /var/log/session-cluster/{APP}.log")
    return [json.loads(line) for line in text.splitlines()]


def failed_checks(outcome):
    """Return the names of the health checks that have made a run fail."""
    assert outcome.exit_code == 1, outcome.output
    checks = report_in(outcome.output)["health_checks"]
    return {each["check"] for each in checks if not each["passed"]}


@contextmanager
def starting_only(rig, host, release):
    """Let the app on a host start from this release only, for a while."""
    drop_in = f"/etc/systemd/system/{APP}.service.d/refusing.conf"
    unit = f"[Service]\\nExecStartPre=/bin/grep -q /{release}/ /etc/systemd/system/%%n\\n"
    rig.run(host, f"mkdir -p $(dirname {drop_in}) && printf '{unit}' >{drop_in}")
    yield
    rig.run(host, f"rm {drop_in} && systemctl daemon-reload")


@contextmanager
def powered_off(rig, *names):
    """Cut the power of app servers and load balancers, for a while."""
    for name in names:
        rig.container(name).kill()
    yield
    for name in names:
        rig.container(name).start()
    for name in names:
        unit = APP if name in rig.members("app") else "nginx"
        script = f"systemctl is-active ssh && systemctl is-active {unit}"
        wait_until(partial(rig.run, name, script))


@contextmanager
def cut_off(rig, first, second):
    """Lose the packets between two hosts without any error, for a while."""
    device = "dev $(ls /sys/class/net | grep -m 1 eth)"
    neighbours = {first: rig.address(second), second: rig.address(first)}
    for host, other in neighbours.items():
        rig.run(host, f"ip neigh replace {other} lladdr {UNUSED_MAC} nud permanent {device}")
    yield
    for host, other in neighbours.items():
        rig.run(host, f"ip neigh del {other} {device}")
