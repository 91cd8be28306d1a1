"""Renders keepalived's files for a load balancer."""

from collections.abc import Sequence
from ipaddress import ip_address

from roles.engine.member import Member
from roles.engine.templates import TEMPLATES, render
from session_cluster.features.virtual_ip.paths import VirtualIpPaths, keepalived_file
from session_cluster.features.virtual_ip.plan import VrrpInterfaces, router_id

# The VRRP priority of the inventory's first load balancer. Each further host gets one less.
FIRST_PRIORITY = 200


def keepalived_files(
    address: str, lbs: Sequence[Member], lb: Member, links: VrrpInterfaces
) -> dict[str, str]:
    # If there is only one load balancer, use the loopback address as a dummy unicast peer. Without
    # peers, keepalived would use multicast, which reaches other VRRP routers on the network.
    loopback = "127.0.0.1" if ip_address(address).version == 4 else "::1"
    peers = [other.address for other in lbs if other != lb]
    return {
        VirtualIpPaths.keepalived_conf: _text("keepalived.conf"),
        VirtualIpPaths.keepalived_check: _text("session-cluster/nginx-answers.sh"),
        VirtualIpPaths.keepalived_let_go: _text("session-cluster/let-go.sh"),
        VirtualIpPaths.keepalived_unit_options: _text(
            "systemd/system/keepalived.service.d/session-cluster.conf"
        ),
        keepalived_file(address): render(
            "keepalived/session-cluster/address.conf.j2",
            address=address,
            check=VirtualIpPaths.keepalived_check,
            let_go=VirtualIpPaths.keepalived_let_go,
            router=router_id(address),
            priority=FIRST_PRIORITY - lbs.index(lb),
            interface=links.own,
            address_interface=links.to_visitors,
            own=lb.address,
            peers=peers or [loopback],
        ),
    }


def _text(template: str) -> str:
    return (TEMPLATES / "keepalived" / template).read_text(encoding="utf-8")
