"""Cause failures of load balancers, and end them."""

from lab.engine import engine
from tests.lab.rig import Rig

UNUSED_MAC = "02:00:00:00:00:01"


def freeze(rig: Rig, host: str) -> None:
    rig.run(host, "pkill -STOP nginx")


def unfreeze(rig: Rig, host: str) -> None:
    rig.run(host, "pkill -CONT nginx")


def _change_link(rig: Rig, host: str, state: str) -> None:
    """Change the other end of a host's network cable, an interface of this machine."""
    end = rig.run(host, "cat /sys/class/net/eth*/iflink").strip()
    find = f"$(ip -o link | sed -n 's/^{end}: \\([^@:]*\\).*/\\1/p')"
    engine().containers.run(
        rig.container(host).image,
        ["sh", "-c", f"ip link set {find} {state}"],
        network_mode="host",
        cap_add=["NET_ADMIN"],
        remove=True,
    )


def cut_off(rig: Rig, host: str) -> None:
    """Disconnect a host from the network, while its own interface stays up."""
    _change_link(rig, host, "nomaster")


def let_back(rig: Rig, host: str) -> None:
    network = engine().networks.get(rig.topology.name)
    _change_link(rig, host, f"master br-{network.id[:12]}")


def split(rig: Rig, host: str) -> None:
    """Disconnect the load balancers from each other; visitors still reach both."""
    _change_neighbours(rig, f"replace {{}} lladdr {UNUSED_MAC} nud permanent")


def join(rig: Rig, host: str) -> None:
    _change_neighbours(rig, "del {}")


def _change_neighbours(rig: Rig, change: str) -> None:
    lbs = rig.members("lb")
    for host in lbs:
        for other in set(lbs) - {host}:
            device = "dev $(ls /sys/class/net | grep -m 1 eth)"
            rig.run(host, f"ip neigh {change.format(rig.address(other))} {device}")
