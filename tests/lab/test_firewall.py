"""The firewall: connections between all pairs of hosts, and protection against a lockout."""

import sys
from collections.abc import Callable
from pathlib import Path

from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed
from tests.lab.settled import Settled

from lab import commands
from lab.topology import PROJECT
from roles.engine.steps.changes import TRIAL_SECONDS
from session_cluster.verify.target import open_target
from tests.lab import leaving_by
from tests.lab.host_faults import rebooted
from tests.lab.knocking import ELSEWHERE, MATRIX, Way, open_ways, table, ways
from tests.lab.mirror import sources
from tests.lab.rig import APP, JAVA_OPTS, Rig, Seen
from tests.lab.watched import Watched

FIREWALL_ON = "firewall=on"
# Opens one more port for a monitoring server, here the Redis host.
OPEN_FOR_MONITOR = 'firewall_open={{"9100": ["{}"]}}'
# With another option of the JVM, the first deploy with the firewall restarts each app server.
OTHER_JAVA_OPTS = f"{JAVA_OPTS} -Dwalled=yes"
HALF_OF_HOSTS = "lb, app = lb[:1], app[:1]\n"
SHOW_RULES = "nft -s list table inet session_cluster"
# The rule for SSH if ssh_allow is empty.
SSH_FOR_ALL = "\t\ttcp dport 22 accept"


def inventory_with(folder: Path, lines: str) -> Path:
    """Return the lab's inventory with more lines at its end."""
    inventory = folder / "lab.py"
    text = (PROJECT / commands.LAB_INVENTORY).read_text(encoding="utf-8")
    inventory.write_text(f"import sys\nsys.path.insert(0, {str(PROJECT)!r})\n{text}\n{lines}")
    return inventory


def with_firewall(settled: Settled) -> Rig:
    """Return the lab with a firewall on every host."""
    return settled.after_a_deploy(
        FIREWALL_ON, OPEN_FOR_MONITOR.format(settled.rig.address("redis1")), OTHER_JAVA_OPTS
    )


def test_visitors_notice_nothing_while_firewall_is_enabled_and_extended(
    settled_two: Settled, seen: Seen, tmp_path: Path
) -> None:
    rig, smaller = settled_two.after_a_deploy(), inventory_with(tmp_path, HALF_OF_HOSTS)
    environment = commands.lab_environment(rig.topology)
    with open_target(str(smaller), (FIREWALL_ON,), environment) as target:
        watched = Watched(target, seen, "firewall")
        with watched.unnoticed("enabled while half of the hosts leave"):
            output = rig.deploy_well(FIREWALL_ON, inventory=smaller).output
        assert "New firewall on lb1, app1, redis1: it allows only needed connections" in output
        with watched.unnoticed("extended to all hosts during a rolling restart"):
            with_firewall(settled_two)
    rig.verify_well(FIREWALL_ON, OPEN_FOR_MONITOR.format(rig.address("redis1")), only="firewall")


def is_needed(rig: Rig, connection: Way) -> bool:
    """Return whether the cluster needs this connection; its hosts use IPv4 here."""
    source, target, family, service = connection
    lbs, servers, redis = map(rig.members, ("lb", "app", "redis"))
    between_hosts = {
        "app": source in lbs and target in servers,
        "Redis": source in servers + redis and target in redis,
        "another": source in redis,
        "VRRP": source in lbs and target in lbs,
    }
    for_all = service == "SSH" or (service == "HTTP" and target in lbs)
    return source == target or for_all or (family == "IPv4" and between_hosts.get(service, False))


def test_firewall_allows_only_needed_connections(
    settled_two: Settled, record_property: Callable[[str, str], None]
) -> None:
    rig = with_firewall(settled_two)
    # A host must have its firewall after a reboot, too.
    with rebooted(rig, "lb2", "nginx"):
        pass
    # Debian's nftables unit removes all tables when it starts.
    rig.run("app1", "systemctl start nftables")
    names = [host.name for host in rig.topology.hosts]
    connections = ways(rig, [*names, ELSEWHERE], names)
    open_connections = open_ways(rig, connections)
    # This has also removed Docker's rules for DNS, which a reboot restores.
    with rebooted(rig, "app1", APP):
        pass
    for line in table(connections, open_connections):
        record_property(MATRIX, line)
    wrong = {
        connection: connection in open_connections
        for connection in connections
        if (connection in open_connections) != is_needed(rig, connection)
    }
    assert not wrong, "\n".join([f"open, or not: {wrong}", *table(connections, open_connections)])


def test_firewall_that_locks_out_operator_is_refused_or_reverted(
    settled_two: Settled, tmp_path: Path
) -> None:
    rig = with_firewall(settled_two)
    names = [host.name for host in rig.topology.hosts]
    refused = rig.deploy(FIREWALL_ON, 'ssh_allow=["192.0.2.0/24"]')
    assert refused.exit_code == 1 and "would lock itself out" in refused.output

    # The facts sees one source address, but later connections have another.
    first, later = sources(rig)[:2]
    proxy_command = f"{sys.executable} {leaving_by.__file__} {tmp_path} {first} {later} %h %p"
    (tmp_path / "config").write_text(f"Host *\n    ProxyCommand {proxy_command}\n")
    use_proxy = "for group in _groups.values():\n    for _, data in group:\n"
    use_proxy += f"        data['ssh_config_file'] = {str(tmp_path / 'config')!r}\n"
    inventory = inventory_with(tmp_path, use_proxy)
    failed = rig.deploy(FIREWALL_ON, OTHER_JAVA_OPTS, f'ssh_allow=["{first}"]', inventory=inventory)
    assert failed.exit_code == 1
    assert f"The host reverts the change within {TRIAL_SECONDS} s" in failed.output, failed.output

    @retry(
        retry=retry_if_result(lambda is_open: not is_open),
        stop=stop_after_delay(2 * TRIAL_SECONDS),
        wait=wait_fixed(3),
    )
    def wait_until_ssh_is_open_to_all() -> bool:
        return all(SSH_FOR_ALL in rig.run(name, SHOW_RULES) for name in names)

    wait_until_ssh_is_open_to_all()
    rig.status()
