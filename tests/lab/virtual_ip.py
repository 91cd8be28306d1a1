"""The settings of a virtual IP, and the load balancer that holds it."""

from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from lab.engine import engine
from lab.network import host_addresses
from tests.lab.rig import Rig

# No host of a lab has this number.
UNUSED_NUMBER = 100


def virtual_ip(rig: Rig) -> str:
    network = engine().networks.get(rig.topology.name)
    return host_addresses(network, UNUSED_NUMBER)[rig.topology.family]


def settings(rig: Rig) -> tuple[str, str]:
    """Return the settings; the firewall must let the load balancers reach each other."""
    return f"virtual_ip={virtual_ip(rig)}", "firewall=on"


def hosts_with_address(rig: Rig) -> list[str]:
    """Return the load balancers that have the address."""
    shown = f"ip -o address show to {virtual_ip(rig)}"
    return [host for host in rig.members("lb") if rig.run(host, shown)]


def wait_for_owner(rig: Rig) -> str:
    """Wait until one load balancer has the address and the other one could take it over."""

    @retry(
        stop=stop_after_delay(60),
        wait=wait_fixed(0.2),
        retry=retry_if_result(lambda host: not host),
    )
    def find() -> str:
        units = [
            rig.run(host, "systemctl is-active nginx keepalived || true").split()
            for host in rig.members("lb")
        ]
        hosts = hosts_with_address(rig)
        return hosts[0] if len(hosts) == 1 and units == [["active"] * 2] * len(units) else ""

    return find()
