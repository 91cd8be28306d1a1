"""A host's own firewall is only blamed if it blocks the port."""

import pytest

from roles.system.packet_filter import opening_command

UFW = ["-P INPUT DROP", "-N ufw-user-input", "-A INPUT -j ufw-user-input"]
REJECT = "-A INPUT -j REJECT --reject-with icmp-host-prohibited"
ACCEPT = '-A INPUT -p tcp -m multiport --dports 22,70:90 -m comment --comment "a b" -j ACCEPT'
INSERT = "sudo iptables -I INPUT -p tcp --dport 80 -j ACCEPT"


@pytest.mark.parametrize(
    ("rules", "source", "command"),
    [
        ([], None, None),
        ([ACCEPT, REJECT], None, None),
        ([REJECT, ACCEPT], None, INSERT),
        (["-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT", REJECT], None, INSERT),
        (["-A INPUT -j f2b", "-A f2b -s 192.0.2.9/32 -j REJECT", "-A f2b -j RETURN"], None, None),
        (UFW, None, "sudo ufw allow 80/tcp"),
        (UFW, "10.0.0.1", "sudo ufw allow from 10.0.0.1 to any port 80 proto tcp"),
        ([*UFW, "-A ufw-user-input -s 10.0.0.0/8 -j ACCEPT"], "10.0.0.1", None),
        ([*UFW, "-A ufw-user-input -p tcp -j DROP"], None, "sudo ufw prepend allow 80/tcp"),
    ],
)
def test_command_opens_a_blocked_port(rules, source, command):
    assert opening_command(rules, "iptables", 80, source) == command
