"""facts.sh finds the services that other hosts can reach, and other firewalls."""

import pytest

from tests.unit.doubles.folder_host import FolderHost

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


def test_services_that_other_hosts_can_reach_are_reported(host: FolderHost) -> None:
    fake_output(host, "ss", SOCKETS)
    fake_output(host, "nft", "")
    fake_output(host, "ip", TUNNELS)
    found = host.facts(firewall="auto").firewall
    assert found.open_ports == {
        "123/udp": "ntpd",
        "161/udp": "snmpd",
        "45001/udp": "wireguard-go",
        "ip/112": "keepalived",
        "ip/47": "a tunnel",
        "ip/50": "IPsec",
        "51820/udp": "the kernel",
        "8080/tcp": "java",
        "9100/tcp": "node_exporter",
    }
    assert found.ssh_ports[-1] == 2222
    assert host.facts(firewall="off").firewall.open_ports == {}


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
    for app in ("asking", "allowing", "unknown", "nginx"):
        host.write(f"{app}/lock", "")
    host.write("firewall/asking.nft", "# Asked for by asking\n")
    host.write("firewall/allowing.nft", "# In case another app asks for a firewall\n")
    host.write("etc/unknown.env", "")
    others = host.facts().firewall.other_apps
    assert others["asking"] == "asks" and others["allowing"] == "allows"
    assert others["unknown"] == "unknown" and "nginx" not in others
