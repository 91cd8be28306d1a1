"""A small site gets a firewall, spare hosts and a virtual IP, and is then patched and monitored.

On the way, the network loses packets, the operator is locked out, load balancers hang or lose sight
of each other, and a Redis host is down during a release. At the end, real faults trigger every
alert in Debian's Prometheus.
"""

import json
import re
from datetime import UTC, datetime, timedelta
from shlex import join

import pytest

from lab import commands
from lab.certificates import NAMES, issue
from lab.topology import Topology
from roles.engine.steps.changes import TRIAL_SECONDS
from session_cluster.shared.cluster.paths import Paths
from tests.lab import knocking, lb_faults, prometheus, releases, virtual_ip
from tests.lab.failovers import visit_while_lb_fails
from tests.lab.host_faults import UNUSED_MAC
from tests.lab.inventories import with_changing_source, with_hosts, with_one_redis_host
from tests.lab.redis_hosts import RedisHosts
from tests.lab.redis_logins import passwords, refused
from tests.lab.rig import APP, JAVA_OPTS, Rig, wait_until
from tests.lab.status_check import CRITICAL, WARNING, check_status
from tests.lab.updates import offer_kernel, without_debians_updates
from tests.lab.watched import visitor_with_session, watched_at

pytestmark = pytest.mark.sweep
PATHS = Paths(APP)
FIREWALL = "firewall=on"
TCP_RETRIES = "/proc/sys/net/ipv4/tcp_retries2"
# Connects to sshd and to Redis, the latter also as a JVM does, and then loses its packets.
CLIENT = """import os, socket, sys
host, cut = sys.argv[1:]
places = [(host, 22), (host, 6379), ("::ffff:" + host, 6379)]
ssh, *redis = lines = [socket.create_connection(place, 60) for place in places]
ssh.recv(100)
os.system(cut)
for line in lines:
    line.send(b"SSH")
for line in redis:
    try:
        line.recv(100)
    except ConnectionAbortedError:
        print("closed")
ssh.send(b"-2.0")
"""


@pytest.fixture(scope="module")
def rig():
    counts = {"lb": 2, "app": 2, "redis": 3}
    with Rig(Topology("sweep-growing-site", "bookworm", counts, light=True)).running() as rig:
        yield rig


@pytest.fixture
def small(tmp_path_factory):
    """Provide the inventory with one host of each kind."""
    return with_hosts(tmp_path_factory.mktemp("small"), "lb1", "app1", "redis1")


@pytest.fixture
def settings(rig):
    """Provide the settings of the grown site."""
    return virtual_ip.settings(rig)


@pytest.fixture
def site(rig, seen, settings):
    with watched_at("a virtual IP", rig, seen, *settings) as site:
        yield site


def test_small_site_is_deployed(rig, small):
    # As on a VM. These values belong to the host's own network.
    writable = "mount --bind /proc/sys/net /proc/sys/net && mount -o remount,bind,rw /proc/sys/net"
    rig.run("app1", writable)
    rig.deploy_well(inventory=small)


def test_silence_ends_the_connections_to_redis_and_no_others(rig):
    assert rig.run("app1", f"cat {TCP_RETRIES}") == "15\n"
    redis = rig.address("redis1")
    cut = f"ip neigh replace {redis} lladdr {UNUSED_MAC} nud permanent dev eth0"
    assert rig.run("app1", join(["python3", "-c", CLIENT, redis, cut])) == "closed\nclosed\n"
    rig.run("app1", f"ip neigh del {redis} dev eth0")


@pytest.mark.parametrize(("own", "restored"), [("", 15), ("net.ipv4.tcp_retries2 = 8", 8)])
def test_host_gets_back_the_tcp_timeout_that_an_earlier_kit_shortened(rig, small, own, restored):
    rig.run("app1", f"echo {own} >/etc/sysctl.d/10-own.conf")
    rig.run("app1", f"echo net.ipv4.tcp_retries2 = 4 >{Paths.sysctl_of_apps}")
    rig.run("app1", f"echo 4 >{TCP_RETRIES}")
    rig.deploy_well(inventory=small)
    assert (
        int(rig.run("app1", f"test ! -e {Paths.sysctl_of_apps} && cat {TCP_RETRIES}")) == restored
    )


def test_failed_release_leaves_nothing_in_the_cache(rig, small, tmp_path):
    redis, cache = RedisHosts(rig), 'redis_key_prefixes=["prices::"]'
    rig.deploy_well(cache, inventory=small)
    redis.ask("redis1", "mset prices::1 old spring:session:sessions:kept s")
    broken = releases.light_that_answers_500(tmp_path / "broken.jar")
    assert rig.deploy(cache, broken, inventory=small).exit_code == 1
    assert redis.ask("redis1", "del prices::1") == "0\n"
    assert redis.ask("redis1", "del spring:session:sessions:kept") == "1\n"


def test_firewall_is_enabled_and_extended_to_new_hosts_unnoticed(rig, seen, small, tmp_path):
    with watched_at("a firewall", rig, seen, FIREWALL, inventory=small) as site:
        with site.unnoticed("enabled"):
            rig.deploy_well(FIREWALL, inventory=small)
        with site.unnoticed("extended to new hosts, while the app restarts"):
            restart = f"{JAVA_OPTS} -Dwalled=yes"
            rig.deploy_well(FIREWALL, restart, inventory=with_one_redis_host(tmp_path, "redis1"))


def test_vrrp_and_a_further_port_are_open_only_to_those_who_need_them(rig):
    monitor = "redis1"
    rig.deploy_well(FIREWALL, f'firewall_open={{"9100": ["{rig.address(monitor)}"]}}')
    hosts, ports = ["lb1", "lb2", "app1", monitor], {"exporter": 9100, "VRRP": "VRRP"}
    tried = knocking.ways(rig, [*hosts, knocking.ELSEWHERE], hosts, ports)
    allowed = {"exporter": [monitor], "VRRP": rig.members("lb")}
    assert knocking.open_ways(rig, tried, ports) == {
        (source, target, family, service)
        for source, target, family, service in tried
        if source == target or (family == "IPv4" and source in allowed[service])
    }


def test_hosts_revert_a_firewall_that_has_locked_the_operator_out(rig, tmp_path):
    def is_ssh_open_to_all(host):
        rules = rig.run(host.name, "nft -s list table inet session_cluster")
        return "\ttcp dport 22 accept" in rules

    inventory, first_source = with_changing_source(tmp_path, rig)
    failed = rig.deploy(FIREWALL, f'ssh_allow=["{first_source}"]', inventory=inventory)
    assert failed.exit_code == 1 and f"{TRIAL_SECONDS} s" in failed.output, failed.output
    wait_until(lambda: all(map(is_ssh_open_to_all, rig.topology.hosts)), 2 * TRIAL_SECONDS)
    rig.status()


def test_site_gets_a_virtual_ip_that_returns_after_keepalived_is_killed(rig, settings):
    rig.deploy_well(*settings)
    virtual_ip.wait_for_owner(rig)
    for lb in rig.members("lb"):
        rig.run(lb, "pkill -KILL keepalived")
    virtual_ip.wait_for_owner(rig)


@pytest.mark.parametrize(
    ("fault", "end"),
    [
        pytest.param(lb_faults.freeze, lb_faults.unfreeze, id="nginx hangs"),
        pytest.param(lb_faults.split, lb_faults.join, id="load balancers lose each other"),
    ],
)
def test_outage_is_short_when(rig, site, fault, end):
    totals = visit_while_lb_fails(rig, site, fault, end)
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)


def test_password_rotation_goes_unnoticed_without_full_copies(rig, site, settings):
    redis = RedisHosts(rig)
    redis.well()
    old, primary = passwords(rig), redis.leading()
    assert len(old) == 9
    copies = redis.copied(primary)
    with site.unnoticed("new passwords"):
        verbose = ["-y", "--diff", "-vvv", "--debug"]
        rotated = rig.deploy_well(*settings, script="rotate.py", flags=verbose)
    redis.well()
    new = passwords(rig)
    assert refused(rig, old) and not set(old.values()) & set(new.values())
    assert not [secret for secret in (*old.values(), *new.values()) if secret in rotated.output]
    assert (redis.leading(), redis.copied(primary)) == (primary, copies)
    assert rig.deploy_well(*settings).changed == {}


def test_release_and_rollback_go_unnoticed_without_a_dead_replica(rig, seen, settings, tmp_path):
    # The light app asks this host's Sentinel last.
    dead, without = "redis3", "without=redis3"
    assert dead in RedisHosts(rig).replicas()
    before, hotfix = rig.releases(), releases.light(tmp_path / "hotfix.jar")
    rig.container(dead).kill()

    stopped = rig.deploy(*settings, hotfix)
    assert stopped.exit_code == 1 and without in stopped.output, stopped.output
    assert rig.releases() == before
    with (
        watched_at("a Redis host is down", rig, seen, *settings, without) as site,
        site.unnoticed("a release and a rollback"),
    ):
        rig.deploy_well(*settings, without, hotfix)
        assert rig.releases() != before
        rig.deploy_well(*settings, without, script="rollback.py")
    assert rig.releases() == before

    rig.container(dead).start()
    RedisHosts(rig).well()
    rig.deploy_well(*settings)


def boots(rig):
    hosts = (host.name for host in rig.topology.hosts)
    return {host: rig.container(host).attrs["RestartCount"] for host in hosts}


def rebooted_once(before, *hosts):
    return before | {host: before[host] + 1 for host in hosts}


def test_patch_stops_at_an_unhealthy_host_and_continues_later(rig, site, settings):
    owner, before = virtual_ip.wait_for_owner(rig), boots(rig)
    folder, failing = f"/etc/systemd/system/{APP}.service.d", "[Service]\nExecStartPre=/bin/false"
    rig.run("app1", f"mkdir -p {folder} && echo '{failing}' >{folder}/fails.conf")
    with without_debians_updates(rig):
        offer_kernel(rig, "app1", "app2", owner)
        with site.unnoticed("a patch stops and continues"):
            stopped = rig.deploy(*settings, "readiness_timeout=20", script="patch.py")
            assert stopped.exit_code == 1, stopped.output
            assert boots(rig) == rebooted_once(before, "app1")
            rig.run("app1", f"rm -r {folder} && systemctl daemon-reload")
            rig.deploy_well(*settings, script="patch.py")
    assert boots(rig) == rebooted_once(before, "app1", "app2", owner)
    assert virtual_ip.wait_for_owner(rig) != owner


def test_patch_reboots_the_redis_primary_last_and_keeps_the_sessions(rig, site, settings):
    primary, before = RedisHosts(rig).leading(), boots(rig)
    with without_debians_updates(rig), visitor_with_session(site.target) as visitor:
        offer_kernel(rig, *rig.members("redis"))
        patched = rig.deploy_well(*settings, "patch_updates=security", script="patch.py")
        visitor.look()
    assert primary in list(patched.changed)[-1]
    assert boots(rig) == rebooted_once(before, *rig.members("redis"))
    assert rig.deploy_well(*settings).changed == {}


@pytest.fixture
def with_https(rig, settings):
    return (*settings, f"server_names={json.dumps(NAMES)}", *issue(rig.topology).data)


def test_each_alert_fires_for_its_fault(rig, with_https, tmp_path):
    redis = RedisHosts(rig)
    redis.well()
    primary, replica = redis.leading(), redis.replicas()[0]
    hosts, firing = ["lb1", "app1", primary, replica], set()
    monitored = (*with_https, f"metrics_folder={prometheus.FOLDER}", 'firewall_open={"9100": []}')
    rig.deploy_well(*monitored)
    assert rig.deploy_well(*monitored).changed == {}
    prometheus.start_prometheus(rig, hosts)

    def expect(*new_alerts):
        firing.update(new_alerts)
        prometheus.write_metrics(rig, hosts)
        prometheus.wait_for_alerts(rig, firing)

    commands.backup(rig.topology, *monitored, f"backup_folder={tmp_path}")
    expect()
    assert commands.backup(rig.topology, *monitored, "backup_folder=/dev/null/none").exit_code == 1
    expect("BackupFailed")
    for host in hosts:
        rig.run(host, f"date -d '27 hours ago' '+backup_time %s' >{PATHS.state}/backups")
    expect("BackupOverdue")
    short = issue(rig.topology, "short", not_after=datetime.now(UTC) + timedelta(days=5))
    rig.deploy_well(*monitored, *short.data, "without=app2")
    expect("CertificateExpires", "ServerOutOfRotation")
    rig.run("app1", f"echo '# edited' >>{PATHS.properties_file}")
    expect("Drift")
    rig.run(primary, f"touch {PATHS.redis_damaged_file}")
    expect("Warning")
    rig.run(replica, "systemctl stop redis-server")
    expect("ServiceDown", "ReplicaMissing")
    assert check_status(rig, *monitored) == WARNING
    redis.ask(primary, "set spring:session:sessions:evicted s ex 1800")
    redis.ask(primary, "config set maxmemory 1mb")
    # It refuses writes now.
    expect("RedisMemoryLow", "RedisEvicting", "Degraded", "SiteDown")
    assert check_status(rig, *monitored) == CRITICAL
    age = f"sed -i '/^session_cluster_written/s/ .*/ 1/' {prometheus.FOLDER}/session*.prom"
    rig.run(hosts.pop(), f"systemctl stop {PATHS.metrics_unit}.timer {PATHS.metrics_unit}; {age}")
    expect("MetricsStale")
    assert firing == set(re.findall(r"alert: SessionCluster(\w+)", prometheus.RULES))


def test_deploy_repairs_the_site_and_removes_the_metrics(rig, with_https):
    for host in rig.members("redis"):
        rig.run(host, f"rm -f {PATHS.redis_damaged_file}")
    rig.deploy_well(*with_https)
    left = f"find {prometheus.FOLDER} /etc/systemd -name '*{PATHS.metrics_unit}*'"
    assert rig.run("lb1", left) == ""
