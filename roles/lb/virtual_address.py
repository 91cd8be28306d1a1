"""The setting `virtual_ip`, and its validation against the inventory."""

from collections.abc import Collection, Mapping
from ipaddress import ip_address
from typing import Annotated

from pydantic import AfterValidator

from roles.engine.member import address_of
from roles.engine.setting_types import setting
from roles.site import SiteSettings


def _virtual_ip(value: str) -> str:
    try:
        return value and address_of(value)
    except ValueError:
        raise ValueError(
            'the IP address of a host, such as "192.0.2.10", without a prefix length, or ""'
        ) from None


class VirtualIpSettings(SiteSettings):
    """The address that moves between the load balancers."""

    virtual_ip: Annotated[str, AfterValidator(_virtual_ip)] = setting(example="192.0.2.10")


def virtual_ip_error(
    virtual_ip: str, addresses: Mapping[str, str], lbs: Collection[str]
) -> str | None:
    """Report why these hosts can't use `virtual_ip`, and what to do; None if they can.

    `addresses` maps every host's name to its address, and `lbs` names the load balancers.

    `virtual_ip` is deliberately allowed with only one load balancer. The site can then keep its
    address when load balancers are added or removed.
    """
    if not virtual_ip:
        return None
    for name, address in addresses.items():
        if address == virtual_ip:
            return (
                f"virtual_ip is {virtual_ip}, which is the address of {name}: choose one that no "
                "host has, because it moves between the load balancers."
            )
    version = ip_address(virtual_ip).version
    for name in lbs:
        if ip_address(addresses[name]).version != version:
            return (
                f"virtual_ip is {virtual_ip} (IPv{version}), and the address of {name} is "
                f"{addresses[name]}: keepalived needs the same IP version for both."
            )
    return None
