"""Runs the network services of a cloud image on a lab host.

They talk only to a provider's server (DHCP, DHCPv6, router advertisements, DNS), which runs in a
network namespace of the same host, behind two further interfaces. It has no route to anywhere else.
"""

import re

from lab.image import installing
from tests.lab.rig import Rig, wait_until

# Outside the subnets of labs.
IPV4, IPV6 = "10.76.0", "fdc5:1a6:76:"
# dhclient is the client of images with ifupdown. Its successor, dhcpcd, doesn't run in a container.
CLIENTS = ("systemd-network", "systemd-resolve", "systemd-timesyn", "dhclient")
# The provider has no time server, so timesyncd keeps its socket open to wait for an answer. The
# host can't set the clock. Without a server of its own, resolved would ask Docker's.
SET_UP = f"""set -e
cd /etc/systemd
mkdir -p resolved.conf.d timesyncd.conf.d system/systemd-timesyncd.service.d
cat >resolved.conf.d/cloud.conf <<END
[Resolve]
DNS={IPV4}.1
FallbackDNS=
LLMNR=yes
MulticastDNS=yes
END
printf '[Time]\\nNTP={IPV4}.1\\nFallbackNTP=\\nConnectionRetrySec=1\\n' >timesyncd.conf.d/cloud.conf
cat >system/systemd-timesyncd.service.d/cloud.conf <<END
[Unit]
ConditionVirtualization=
ConditionCapability=
[Service]
AmbientCapabilities=
END
cat >network/cloud.network <<END
[Match]
Name=cloud0
[Network]
DHCP=yes
MulticastDNS=yes
[DHCPv4]
UseGateway=no
[IPv6AcceptRA]
UseGateway=no
END
export DEBIAN_FRONTEND=noninteractive
{installing("systemd-resolved", "systemd-timesyncd", "isc-dhcp-client", "dnsmasq-base")}
ip netns add provider
ip -n provider link add name lan up type bridge mcast_snooping 0
ip -n provider address add {IPV4}.1/24 dev lan
ip -n provider address add {IPV6}:1/64 dev lan nodad
for number in 0 1; do
    ip link add cloud$number up type veth peer name port$number netns provider
    ip -n provider link set port$number master lan up
done
systemd-run --quiet --unit provider -p NetworkNamespacePath=/run/netns/provider \\
    dnsmasq --keep-in-foreground --no-resolv --no-hosts --no-ping \\
    --address=/provider.test/{IPV4}.1 \\
    --dhcp-range={IPV4}.10,{IPV4}.99 --dhcp-range={IPV6}:10,{IPV6}:99,64 \\
    --dhcp-option=option:T1,4 --enable-ra --ra-param=lan,4,0
systemctl daemon-reload
systemctl restart systemd-networkd systemd-resolved systemd-timesyncd
systemd-run --quiet --unit cloud-dhclient dhclient -d -sf /bin/true cloud1
"""


def give_cloud_listeners(rig: Rig, name: str) -> None:
    """Start a cloud image's network services on a host; they last until its next reboot."""
    rig.run(name, SET_UP)
    wait_until(lambda: all(f'"{each}"' in rig.run(name, "ss -Hltunwp") for each in CLIENTS), 60)


def assert_cloud_network_works(rig: Rig, name: str) -> None:
    """Check that these services get their answers."""

    def lease_ends() -> float:
        shown = rig.run(name, "cat /proc/uptime; ip -4 address show cloud0")
        return float(shown.split()[0]) + int(re.findall(r"valid_lft (\d+)", shown)[0])

    def has_ipv6() -> list[bool]:
        """Return whether the host has an address by DHCPv6, and an advertised route."""
        shown = ("address show cloud0", "route show dev cloud0 proto ra")
        return [IPV6 in rig.run(name, f"ip -6 {each}") for each in shown]

    first_end = lease_ends()
    wait_until(lambda: lease_ends() > first_end + 2, 30)
    rig.run(name, "networkctl down cloud0")
    wait_until(lambda: not any(has_ipv6()), 30)
    rig.run(name, "networkctl up cloud0")
    wait_until(lambda: all(has_ipv6()), 60)
    look_up = "resolvectl query -4 --cache=no www.provider.test"
    wait_until(lambda: f"{IPV4}.1" in rig.run(name, look_up), 30)
