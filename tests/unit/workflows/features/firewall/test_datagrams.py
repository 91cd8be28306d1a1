"""Datagrams that the general rules let in from a neighbour, between two network namespaces."""

import sys

import pytest

from session_cluster.features.firewall.files import firewall_table
from tests.unit.doubles.own_network import run_in_own_network

# Arguments: the table, and the neighbour's command. Each end of the link has its own namespace.
LINK = """set -e
printf %s "$1" | nft -f -
shift
ip link add host up type veth peer name neighbour
for address in 10.76.0.1/24 fd76::1/64 fe80::1/64; do ip address add $address dev host nodad; done
echo 0 >/proc/sys/net/ipv6/icmp/ratelimit
echo 0 >/proc/sys/net/ipv4/icmp_ratelimit
unshare --net sh -ec '
    nsenter --net=/proc/$PPID/ns/net ip link set neighbour netns $$
    ip link set neighbour up
    for address in 10.76.0.2/24 fd76::2/64; do ip address add $address dev neighbour nodad; done
    exec "$@"' - "$@"
exit
"""
# Prints the arguments that get through: no program listens, so the host refuses them.
SEND = """
import socket as s, sys, select
sent = {}
for case in sys.argv[1:]:
    address, port = case.split()
    family, *_, target = s.getaddrinfo(address, port)[0]
    sender = s.socket(family, s.SOCK_DGRAM)
    if family == s.AF_INET6:
        sender.bind(("fd76::2", 0))
    sender.connect(target)
    sender.send(b"?")
    sent[sender] = case
while refused := select.select(sent, [], [], 2)[0]:
    print(sent.pop(refused[0]))
"""


@pytest.mark.thorough
def test_only_dhcp_gets_in() -> None:
    table = firewall_table().partition("include ")[0]
    # The address and the port. DHCPv6 comes from a global address and any port here.
    wanted = {"fe80::1%neighbour 546"}
    others = {"fd76::1 546", "10.76.0.1 53", "10.76.0.1 5353", "fd76::1 5355"}
    ended = run_in_own_network(LINK, table, sys.executable, "-c", SEND, *wanted, *others)
    assert set(ended.stdout.splitlines()) == wanted, ended.stderr
