"""Cut a lab's hosts off from every download except those of apt."""

from collections.abc import Iterator
from contextlib import contextmanager

from tests.lab.rig import Rig

# Blocks connections out of the hosts' network, except for DNS (TCP and UDP on port 53) and for apt,
# which downloads packages as its own user.
BLOCK_ALL_BUT_APT = """
for family in -4 -6; do
    for protocol in 6 17; do
        ip $family rule add pref 99 ipproto $protocol dport 53 lookup main
    done
    ip $family rule add pref 100 uidrange "$(id -u _apt)-$(id -u _apt)" lookup main
    ip $family rule add pref 101 lookup main suppress_prefixlength 0
    ip $family rule add pref 102 unreachable
done
! ip route get 192.0.2.1 2>/dev/null
"""
UNBLOCK = """
for rule in 99 99 100 101 102; do
    ip -4 rule del pref $rule
    ip -6 rule del pref $rule
done
"""


@contextmanager
def only_apt_downloads(rig: Rig) -> Iterator[None]:
    """Make all downloads on the hosts fail except those of apt."""
    for host in rig.topology.hosts:
        rig.run(host.name, BLOCK_ALL_BUT_APT)
    try:
        yield
    finally:
        for host in rig.topology.hosts:
            rig.run(host.name, UNBLOCK)
