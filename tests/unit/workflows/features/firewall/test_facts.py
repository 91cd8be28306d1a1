"""facts.sh finds the services that other hosts can reach, and other firewalls."""

import pytest

from session_cluster.features.firewall.facts import FirewallFacts
from session_cluster.features.firewall.files import render_closings
from session_cluster.features.firewall.plan import blocked_services
from session_cluster.features.firewall.settings import FirewallSettings
from tests.unit.doubles.folder_host import FolderHost
from tests.unit.doubles.role import role_settings

pytestmark = pytest.mark.thorough

SOCKETS = """\
udp UNCONN 0 0 127.0.0.11:60707 0.0.0.0:*
udp UNCONN 0 0 0.0.0.0:45000 0.0.0.0:* users:(("client",pid=7,fd=5))
udp UNCONN 0 0 0.0.0.0:45001 0.0.0.0:* users:(("wireguard-go",pid=11,fd=5))
udp UNCONN 0 0 0.0.0.0:123 0.0.0.0:* users:(("ntpd",pid=12,fd=5))
raw UNCONN 0 0 0.0.0.0%eth0:112 0.0.0.0:* users:(("keepalived",pid=13,fd=5))
raw UNCONN 0 0 *:58 *:* users:(("systemd-network",pid=14,fd=5))
udp UNCONN 0 0 0.0.0.0:68 0.0.0.0:* users:(("dhclient",pid=8,fd=5))
udp UNCONN 0 0 *:51820 *:*
udp UNCONN 0 0 0.0.0.0:161 0.0.0.0:* users:(("snmpd",pid=9,fd=4))
tcp LISTEN 0 128 0.0.0.0:2222 0.0.0.0:* users:(("sshd",pid=215,fd=6))
tcp LISTEN 0 128 [::]:2222 [::]:* users:(("sshd",pid=215,fd=7))
tcp LISTEN 0 128 [::1]:25 [::]:* users:(("exim4",pid=3,fd=7))
tcp LISTEN 0 50 [::ffff:192.0.2.11]:8080 *:* users:(("java",pid=4,fd=7))
tcp LISTEN 0 50 192.0.2.11%eth0:9100 0.0.0.0:* users:(("node_exporter",pid=4,fd=7))
"""
# What images of Debian and Ubuntu run, and a JVM with Actuator at a port of its own.
NEW_VM = """\
icmp6 UNCONN 0 0 *%eth0:58 *:* users:(("systemd-network",pid=14,fd=5))
udp UNCONN 0 0 192.0.2.11%eth0:68 0.0.0.0:* users:(("systemd-network",pid=14,fd=34))
udp UNCONN 0 0 [fe80::1]%eth0:546 [::]:* users:(("systemd-network",pid=14,fd=33))
udp UNCONN 0 0 127.0.0.53%lo:53 0.0.0.0:* users:(("systemd-resolve",pid=15,fd=22))
udp UNCONN 0 0 0.0.0.0:5353 0.0.0.0:* users:(("systemd-resolve",pid=15,fd=15))
udp UNCONN 0 0 [::]:5355 [::]:* users:(("systemd-resolve",pid=15,fd=13))
tcp LISTEN 0 4096 0.0.0.0:5355 0.0.0.0:* users:(("systemd-resolve",pid=15,fd=12))
udp UNCONN 0 0 0.0.0.0:47102 0.0.0.0:* users:(("systemd-timesyn",pid=16,fd=18))
udp UNCONN 0 0 [::1]:323 [::]:* users:(("chronyd",pid=17,fd=6))
udp UNCONN 0 0 0.0.0.0:68 0.0.0.0:* users:(("dhclient",pid=18,fd=5))
udp UNCONN 0 0 0.0.0.0:17 0.0.0.0:* users:(("dhcpcd",pid=19,fd=5))
icmp6 UNCONN 0 0 *:58 *:* users:(("NetworkManager",pid=20,fd=5))
udp UNCONN 0 0 0.0.0.0:41000 0.0.0.0:* users:(("avahi-daemon",pid=21,fd=5))
tcp UNCONN 0 0 0.0.0.0:6 0.0.0.0:* users:(("droplet-agent",pid=22,fd=5))
??? UNCONN 0 0 0.0.0.0:1 0.0.0.0:* users:(("ping",pid=23,fd=5))
tcp LISTEN 0 100 [::ffff:127.0.0.1]:18081 *:* users:(("java",pid=24,fd=7))
tcp LISTEN 0 100 *%lo:2000 *:* users:(("agent",pid=25,fd=7))
tcp LISTEN 0 4096 *:22 *:* users:(("sshd",pid=26,fd=3),("systemd",pid=1,fd=90))
"""
# Output of ip: an IPsec association, and a tunnel that is up.
TUNNELS = """\
src 192.0.2.1 dst 192.0.2.2
\tproto esp spi 0x00000001 reqid 1 mode tunnel
7: tun0@NONE: <UP> mtu 1476 link/gre 192.0.2.1 peer 192.0.2.2 gre remote 192.0.2.2 local 192.0.2.1
"""
# Output of nft: address translation only, then filters that are empty, have a rule, or drop all.
DOCKER = """table ip nat {
\tchain INPUT {
\t\ttype nat hook input priority 100; policy accept;
\t\tcounter
\t}
\tchain PREROUTING {
\t\ttype nat hook prerouting priority dstnat; policy accept;
\t\tfib daddr type local jump DOCKER
\t}
}
"""
EMPTY = """table inet filter {
\tchain input {
\t\ttype filter hook input priority filter; policy accept;
\t}
\tchain output {
\t\ttype filter hook output priority filter; policy accept;
\t\tcounter
\t}
}
"""
WITH_RULE = EMPTY.replace("accept;\n\t}", "accept;\n\t\ttcp dport 25 drop\n\t}", 1)
BANS = WITH_RULE.replace("drop", "ip saddr @addr-set-sshd reject with icmp port-unreachable")
DROPS_ALL = EMPTY.replace("accept", "drop", 1)


# The first query, for UDP only, runs before the client opens its port. If ss is queried for one
# protocol, it omits the column with the protocol.
FILTERS = {
    "ss": """case "$1" in
*tu*) cat ;;
*u*) sed -n "/client/d; s/^udp *//p" ;;
*) sed -n "s/^tcp *//p" ;;
esac""",
    "ip": 'case "$*" in *xfrm*) grep -A 1 ^src ;; *link*) grep NONE ;; esac',
}


def fake_output(host: FolderHost, command: str, text: str) -> None:
    """Make a command print this text."""
    output = host.write(f"{command}.out", text)
    script = f"#!/bin/sh\nexec <{output}\n{FILTERS.get(command, 'cat')}\n"
    host.write(f"bin/{command}", script).chmod(0o755)


def blocked(host: FolderHost, sockets: str, tunnels: str = "", firewall: str = "auto") -> set[str]:
    for command, text in {"ss": sockets, "nft": "", "ip": tunnels}.items():
        fake_output(host, command, text)
    facts = FirewallFacts(host.facts(firewall=firewall).firewall)
    return set(blocked_services(role_settings(FirewallSettings), [], facts))


def test_services_that_other_hosts_can_reach_are_reported(host: FolderHost) -> None:
    assert blocked(host, SOCKETS, TUNNELS) == {
        "ntpd at 123/udp",
        "snmpd at 161/udp",
        "wireguard-go at 45001/udp",
        "keepalived at vrrp",
        "a tunnel at gre",
        "IPsec at esp",
        "the kernel at 51820/udp",
        "java at 8080",
        "node_exporter at 9100",
    }
    assert host.facts().firewall.ssh_ports[-1] == 2222
    assert not blocked(host, SOCKETS, TUNNELS, firewall="off")


def test_new_vm_has_no_service_that_a_firewall_would_block(host: FolderHost) -> None:
    assert not blocked(host, NEW_VM)


def test_services_that_resemble_those_of_a_new_vm_are_reported(host: FolderHost) -> None:
    services = """\
udp UNCONN 0 0 0.0.0.0:123 0.0.0.0:* users:(("chronyd",pid=17,fd=7))
udp UNCONN 0 0 192.0.2.11:53 0.0.0.0:* users:(("systemd-resolve",pid=15,fd=23))
udp UNCONN 0 0 0.0.0.0%eth1:67 0.0.0.0:* users:(("systemd-network",pid=14,fd=35))
tcp LISTEN 0 5 [::]:5355 [::]:* users:(("my server",pid=30,fd=3))
udp UNCONN 0 0 *:5353 *:* users:(("unbound",pid=31,fd=3))
??? UNCONN 0 0 0.0.0.0%eth0:112 0.0.0.0:* users:(("keepalived",pid=32,fd=5))
"""
    assert blocked(host, NEW_VM + services) == {
        "chronyd at 123/udp",
        "systemd-resolve at 53/udp",
        "systemd-network at 67/udp",
        "my server at 5355",
        "unbound at 5353/udp",
        "keepalived at vrrp",
    }


@pytest.mark.parametrize(
    ("tables", "shown"),
    [
        (DOCKER + EMPTY, None),
        (DOCKER + WITH_RULE, "nft list table inet filter"),
        (DROPS_ALL, "nft list table inet filter"),
        (BANS, None),
        (WITH_RULE.replace("inet filter", "inet session_cluster"), None),
    ],
)
def test_other_firewall_counts_only_if_it_filters_incoming_traffic(
    host: FolderHost, tables: str, shown: str | None
) -> None:
    fake_output(host, "nft", tables)
    assert host.facts(firewall="auto").firewall.another == shown


def test_firewall_use_of_other_apps_is_reported(host: FolderHost) -> None:
    for app in ("asking", "closing", "allowing", "unknown", "nginx"):
        host.write(f"{app}/lock", "")
    host.write("firewall/asking.nft", "# Asked for by asking\n")
    host.write("firewall/allowing.nft", "# In case another app asks for a firewall\n")
    host.write("firewall/closing.nft", "\n".join(render_closings("closing", [8081])))
    host.write("etc/unknown.env", "")
    others = host.facts().firewall.other_apps
    assert others["asking"] == "asks" and others["allowing"] == "allows"
    assert others["closing"] == "closes"
    assert others["unknown"] == "unknown" and "nginx" not in others


def test_host_reports_the_address_from_which_it_sends(host: FolderHost) -> None:
    senders = host.facts(private_targets="127.0.0.2 127.0.0.3").firewall.senders
    assert senders == {"127.0.0.2": "127.0.0.1", "127.0.0.3": "127.0.0.1"}


# Output of iptables-save: Docker's ports, one of Kubernetes, and a rule that is the host's own.
PUBLISHED = """\
-A PREROUTING -p tcp -m tcp --dport 25 -j DNAT --to-destination 192.0.2.11:2525
-A DOCKER -d 172.18.0.4/32 ! -i br-1 -o br-1 -p tcp -m tcp --dport 3000 -j ACCEPT
-A DOCKER -i br-1 -j RETURN
-A DOCKER ! -i br-1 -p tcp -m tcp --dport 5432 -j DNAT --to-destination 172.18.0.2:5432
-A DOCKER -d 127.0.0.1/32 ! -i br-1 -p tcp -m tcp --dport 6379 -j DNAT --to-destination 172.18.0.3:1
-A DOCKER -d 192.0.2.11/32 -p udp -m udp --dport 514 -j DNAT --to-destination 172.18.0.5:514
-A CNI-DN-0a1b -p tcp -m tcp --dport 80 -j DNAT --to-destination 10.42.0.5:8000
"""


def test_published_ports_are_in_use_but_not_said_to_be_blocked(host: FolderHost) -> None:
    fake_output(host, "iptables-save", PUBLISHED)
    sockets = """\
tcp LISTEN 0 9 0.0.0.0:5432 0.0.0.0:* users:(("docker-proxy",pid=4,fd=4))
tcp LISTEN 0 9 0.0.0.0:9100 0.0.0.0:* users:(("node_exporter",pid=5,fd=4))
"""
    assert blocked(host, sockets) == {"node_exporter at 9100"}
    facts = host.facts()
    assert set(facts.firewall.published) == {"5432/tcp", "514/udp", "80/tcp"}
    assert {each.port for each in facts.listeners if each.is_container} == {80, 5432}
