"""A shop on Debian 13 gets two or three hosts of each kind, and survives the loss of any one.

The shop is a Spring app without code for the kit. Its site has HTTPS, a firewall, two load
balancers with a virtual IP, and one Redis host with TLS. Two more Redis hosts join while visitors
shop. Then the primary is killed, a load balancer is cut off, and the operator runs the drill. At
the end, only the needed ports are open, and the kit refuses to lock the operator out.
"""

import re

import pytest

from lab import commands
from lab.topology import Topology
from session_cluster.shared.cluster.paths import Paths
from tests.lab import knocking, lb_faults, redis_faults, virtual_ip
from tests.lab.failovers import visit_while_lb_fails, visit_while_primary_fails
from tests.lab.host_faults import rebooted
from tests.lab.inventories import with_one_redis_host
from tests.lab.redis_hosts import RedisHosts
from tests.lab.reports import report_in
from tests.lab.rig import Rig
from tests.lab.shop import SHOP
from tests.lab.stranger import alone
from tests.lab.watched import visitor_with_session

pytestmark = pytest.mark.thorough

SITE = (
    *SHOP,
    "tls=self_signed",
    'server_names=["shop.example"]',
    "redis_tls=true",
    # A JVM's start and its first TLS connections take long while another lab is busy.
    "smoke_timeout=90",
    "readiness_timeout=300",
)
PORTS = {"SSH": 22, "HTTP": 8090, "HTTPS": 443, "app": 9090, "Redis": 6380, "Sentinel": 26379}
SHOPS_REDIS_PASSWORD = "/etc/redis/shop.password"


@pytest.fixture(scope="module")
def rig():
    """Provide hosts with 1 GB of memory; lb1 and redis1 have none of their packages yet."""
    counts = {"lb": 2, "app": 2, "redis": 3}
    # test_guides.py installs Java on a bare Debian 13.
    hosts = {"memory_gb": 1, "bare": 1, "bare_groups": ("lb", "redis")}
    with Rig(Topology("story-high-availability", "trixie", counts, **hosts)).running() as rig:
        yield rig


@pytest.fixture
def shop(rig, seen, monkeypatch):
    monkeypatch.setenv("SHOP_PASSWORD", "password-of-the-test-customer")
    with alone(rig, "shop", (*SITE, *virtual_ip.settings(rig)), seen) as shop:
        yield shop


def test_shop_is_deployed_with_one_redis_host(rig, shop, tmp_path):
    rig.deploy_well(*shop.settings, inventory=with_one_redis_host(tmp_path, "redis2"))
    virtual_ip.wait_for_owner(rig)


def test_redis_and_jvm_are_sized_for_the_memory_of_their_hosts(rig):
    assert "maxmemory 614mb" in rig.run("redis2", f"cat {Paths.redis_settings}")
    in_a_unit = "systemd-run -q --wait --pipe -p ProtectProc=invisible"
    java = "java -XX:MaxRAMPercentage=50 -XX:+PrintCommandLineFlags -version"
    assert f"MaxHeapSize={512 * 2**20} " in rig.run("app1", f"{in_a_unit} {java}")


def test_two_redis_hosts_join_and_visitors_notice_nothing(rig, shop):
    redis, owner = RedisHosts(rig), virtual_ip.wait_for_owner(rig)
    with shop.unnoticed("one Redis host becomes three"):
        shop.deploy_well()
    redis.well()
    assert redis.leading() == "redis2"
    assert virtual_ip.wait_for_owner(rig) == owner


def test_site_is_verified_and_another_deploy_changes_nothing(shop):
    shop.verify_well()
    assert shop.deploy_well().changed == {}


def test_redis_hosts_accept_only_tls(rig):
    for host in rig.members("redis"):
        listening = rig.run(host, "ss -Hltn")
        assert ":6380 " in listening and ":6379 " not in listening


def test_passwords_of_redis_and_sentinel_are_not_exposed(rig):
    files = (Paths.sentinel_password_file, SHOPS_REDIS_PASSWORD)
    sentinels, shops = passwords = [rig.run("redis1", f"cat {file}") for file in files]
    assert {len(password) for password in passwords} == {64}
    search = f"grep -rlF -e {sentinels} -e {shops} /etc /opt /var /run /tmp /home 2>/dev/null"
    for host in (*rig.members("redis"), *rig.members("app")):
        assert rig.run(host, f"{search} || true", user="admin") == ""
        shown = rig.run(host, "ps axww; journalctl -q --no-pager")
        assert sentinels not in shown and shops not in shown


def test_app_can_query_sentinel_but_not_control_it(rig):
    sentinel = f"redis-cli --tls --insecure --cacert {Paths.redis_certificate} -p 26379"
    as_shop = f"REDISCLI_AUTH=$(cat {SHOPS_REDIS_PASSWORD}) {sentinel} --user shop sentinel"
    group = Paths.redis_group
    primary = rig.run("redis1", f"{as_shop} get-master-addr-by-name {group}").split()[0]
    assert primary == rig.address(RedisHosts(rig).leading())
    for command in (f"failover {group}", f"set {group} quorum 1", f"reset {group}"):
        assert "NOPERM" in rig.run("redis1", f"{as_shop} {command}")
    assert "NOAUTH" in rig.run("redis1", f"{sentinel} sentinel masters")


def test_sentinels_accept_each_others_announcements(rig):
    redis = RedisHosts(rig)
    assert redis.well()
    for host in rig.members("redis"):
        refusals = redis.ask_sentinel(host, "acl log 128").splitlines()
        assert not {"publish", "__sentinel__:hello"} & set(refusals), refusals


def test_no_session_is_lost_when_the_redis_primary_is_killed(rig, shop):
    totals = visit_while_primary_fails(rig, shop, redis_faults.kill)
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)


def test_no_session_is_lost_when_a_load_balancer_is_cut_off(rig, shop):
    totals = visit_while_lb_fails(rig, shop, lb_faults.cut_off, lb_faults.let_back)
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)


def test_drill_survives_its_failures_and_leaves_the_backup_to_a_restore(rig, shop, tmp_path):
    folders = (f"backup_folder={tmp_path}", f"report_folder={tmp_path}")
    redis = RedisHosts(rig)
    with visitor_with_session(shop.target) as customer:
        backup = commands.backup(rig.topology, *shop.settings, *folders)
        assert backup.exit_code == 0, backup.output
        redis.ask(redis.leading(), "flushall")

        unconfirmed = shop.deploy(*folders, script="drill.py")
        assert unconfirmed.exit_code == 1 and "drill_confirm=shop" in unconfirmed.output
        redis_faults.delay_next_election(rig, PORTS["Redis"])
        drill = shop.deploy_well(*folders, "staging=true", script="drill.py")
        (file,) = tmp_path.glob("*.tar")
        restore = shop.deploy_well(f"backup={file}", script="restore.py")
        # The line would go on if the drill had brought back a session of the backup.
        assert re.search(r"(?m) [1-9]\d* sessions restored$", restore.output), restore.output
        customer.look()
    exercises = report_in(drill.output)["exercises"]
    assert [(each["passed"], each["sessions_lost"]) for each in exercises] == [(True, 0)] * 4
    assert "a test session was deleted, and restored" in exercises[-1]["result"]
    assert file.name in exercises[-1]["result"]


def is_needed(way):
    """Return whether the site needs a connection; its hosts use IPv4."""
    source, target, family, service = way
    roles = (source.rstrip("123"), target.rstrip("123"))
    is_public = service == "SSH" or (service in ("HTTP", "HTTPS") and roles[1] == "lb")
    to_redis = [("app", "redis"), ("redis", "redis")]
    private = {"app": [("lb", "app")], "Redis": to_redis, "Sentinel": to_redis}
    return source == target or is_public or (family == "IPv4" and roles in private.get(service, []))


def test_firewall_allows_only_needed_connections_also_after_a_reboot(rig, record_property):
    with rebooted(rig, "lb2", "nginx"):
        # Debian's nftables unit removes all tables when it starts.
        rig.run("app1", "systemctl start nftables")
    hosts = [host.name for host in rig.topology.hosts]
    tried = knocking.ways(rig, [*hosts, knocking.ELSEWHERE], hosts, PORTS)
    found = knocking.open_ways(rig, tried, PORTS)
    for line in knocking.table(tried, found):
        record_property(knocking.MATRIX, line)
    assert found == set(filter(is_needed, tried))


def test_firewall_that_would_lock_the_operator_out_is_refused(rig, shop):
    refused = shop.deploy(f'ssh_allow=["{rig.address("redis1")}"]')
    assert refused.exit_code == 1 and "ssh_allow" in refused.output, refused.output
