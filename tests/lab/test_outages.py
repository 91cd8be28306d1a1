"""While visitors get errors, neither the status, nor the verification, nor the alerts say OK."""

import shlex
import subprocess
from pathlib import Path

import pytest

from lab import commands
from lab.topology import PROJECT
from tests.lab import prometheus
from tests.lab.prometheus import FOLDER, PATHS
from tests.lab.rig import ACTIVE_UNIT, APP, WORKER, Rig, wait_until

pytestmark = pytest.mark.light
DATA = (f"metrics_folder={FOLDER}", "backup_max_hours=0")
APPS, HOSTS = ["app1", "app2"], ["lb1", "app1", "app2", "redis1"]
REDIS = f"REDISCLI_AUTH=$(cat {PATHS.redis_admin_password_file}) redis-cli"
PROCESS = f"$(systemctl show -p MainPID --value {ACTIVE_UNIT})"
CRASH = (
    f"kill -KILL {PROCESS}; until [ {PROCESS} = 0 ]; do :; done;"
    f" while [ {PROCESS} = 0 ]; do sleep 0.2; done"
)
UPSTREAM = f"{PATHS.upstream_file} && systemctl reload nginx"
# The hosts, the fault, its end, and what the status says.
OUTAGES = {
    "nginx hangs": (["lb1"], "pkill -STOP nginx", "pkill -CONT nginx", "nginx gets no answer"),
    "nginx is stopped": (["lb1"], "systemctl stop nginx", "systemctl start nginx", "not serve"),
    "nginx has another port": (
        ["lb1"],
        f"sed -i 's/:8080/:8081/' {UPSTREAM}",
        f"sed -i 's/:8081/:8080/' {UPSTREAM}",
        "a request through nginx gets 502",
    ),
    "no route to the apps": (
        ["lb1"],
        "ip rule add pref 9 ipproto 6 dport 8080 unreachable",
        "ip rule del pref 9",
        "a request through nginx gets ",
    ),
    "the apps hang": (APPS, f"pkill -STOP -u {APP}", f"pkill -CONT -u {APP}", "is not ready"),
    "Redis is stopped": (
        ["redis1"],
        "systemctl stop redis-server",
        "systemctl start redis-server",
        "Redis does not answer",
    ),
    "Redis waits for a replica": (
        ["redis1"],
        f"{REDIS} config set min-replicas-to-write 1",
        f"{REDIS} config set min-replicas-to-write 0",
        "Redis refuses writes (NOREPLICAS)",
    ),
    "Redis is read-only": (
        ["redis1"],
        f"{REDIS} replicaof 127.0.0.1 1",
        f"{REDIS} replicaof no one",
        "Redis refuses writes (READONLY)",
    ),
    # Each app is ready, and so is Redis.
    "one app can't reach Redis": (
        ["app2"],
        "ip rule add pref 9 ipproto 6 dport 6379 unreachable",
        "ip rule del pref 9",
        "requests have failed",
    ),
    # The last one, because it counts for ten minutes.
    "an app keeps crashing": (["app2"], f"{CRASH}; {CRASH}", "true", "has crashed 2 times"),
}
# Each of these is found by the same probe as another outage.
SIMILAR = ("no route to the apps", "the apps hang", "Redis waits for a replica")
# The verification reports what the status finds, so one outage for each group is enough.
VERIFIED = ("nginx has another port", "Redis is read-only", "an app keeps crashing")


@pytest.fixture(scope="module")
def rig():
    with Rig.of(f"session-test-outages{WORKER}", "bookworm", light=True).running() as rig:
        rig.deploy_well(*DATA)
        prometheus.start_prometheus(rig, HOSTS)
        yield rig


def status(rig):
    options = (f"--data={item}" for item in DATA)
    command = [commands.BIN / "session-cluster", "status", "--check", commands.LAB_INVENTORY]
    environment = commands.lab_environment(rig.topology)
    ended = subprocess.run(
        [*command, *options], cwd=PROJECT, env=environment, capture_output=True, text=True
    )
    return ended.stdout.strip()


def alerts(rig):
    return prometheus.firing(prometheus.dashboard(rig))


def visit(rig, times):
    with rig.client() as client:
        for _ in range(times):
            client.post("/note", content="a note")


def test_healthy_site_is_ok(rig):
    assert status(rig).startswith("OK")


def test_site_down_tells_sites_apart_and_lasts(rig):
    cases = shlex.quote(Path(__file__).with_name("alerts.yml").read_text())
    script = f"printf %s {cases} >/tmp/alerts.yml && promtool test rules /tmp/alerts.yml 2>&1; true"
    assert "SUCCESS" in (output := rig.run("app1", script)), output
    assert 'site="lab"' in rig.run(
        "lb1", f"systemctl start {PATHS.metrics_unit}; cat {FOLDER}/session*.prom"
    )


@pytest.mark.parametrize(
    "outage",
    [pytest.param(each, marks=[pytest.mark.sweep] * (each in SIMILAR)) for each in OUTAGES],
)
def test_outage_is_noticed(rig, outage):
    hosts, fault, cure, problem = OUTAGES[outage]
    visit(rig, 40)
    prometheus.write_metrics(rig, HOSTS)
    wait_until(lambda: not alerts(rig), 60)
    try:
        for host in hosts:
            rig.run(host, fault)
        visit(rig, 20 * (problem == "requests have failed"))
        said = status(rig)
        if outage in VERIFIED:
            verified = commands.verify(rig.topology, *DATA, flags=["-k", "healthy"])
            assert verified.exit_code == 1 and problem in verified.output, verified.output
        prometheus.write_metrics(rig, HOSTS)
        wait_until(lambda: alerts(rig), 60)
        print(f"visitors, {outage}: {said} | {sorted(alerts(rig))}")
    finally:
        for host in hosts:
            rig.run(host, cure)
    assert problem in said and not said.startswith("OK")
