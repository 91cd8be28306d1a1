"""Settings of the firewall."""

import re
from typing import Annotated, Literal

from pydantic import AfterValidator, BeforeValidator

from roles.engine.setting_types import Network, RoleSettings, keys_as_text, setting
from session_cluster.features.firewall.paths import FirewallPaths

FirewallMode = Literal["auto", "on", "off"]
PORT = re.compile(r"([1-9][0-9]{0,4})(?:/(tcp|udp))?")
# IP protocols that `firewall_open` accepts by name, with their IANA numbers. Any protocol can also
# be given by number, as in "ip/112".
PROTOCOLS = {
    "ah": 51,
    "esp": 50,
    "gre": 47,
    "ipip": 4,
    "l2tp": 115,
    "ospf": 89,
    "pim": 103,
    "sctp": 132,
    "sit": 41,
    "vrrp": 112,
}
ACCEPTED_PORTS = 'ports or protocols with networks, such as {"9100": ["10.0.0.5"], "esp": []}'
PROTOCOL = re.compile(r"ip/([1-9][0-9]{0,2})")


def _normalized_port(value: str) -> str:
    value = value.strip().lower()
    if value in PROTOCOLS:
        return f"ip/{PROTOCOLS[value]}"
    if (protocol := PROTOCOL.fullmatch(value)) and int(protocol[1]) <= 255:
        return value
    found = PORT.fullmatch(value)
    if found is None or int(found[1]) > 65535:
        raise ValueError(ACCEPTED_PORTS)
    return f"{found[1]}/{found[2] or 'tcp'}"


def format_port(port: str) -> str:
    """Return a port or protocol in its usual notation: 9100, 51820/udp, vrrp."""
    names = {f"ip/{number}": name for name, number in PROTOCOLS.items()}
    return names.get(port, port.removesuffix("/tcp"))


# Keys are a port with its protocol (9100/tcp), or a protocol without ports (ip/112).
OpenPorts = Annotated[
    dict[Annotated[str, AfterValidator(_normalized_port)], list[Network]],
    BeforeValidator(keys_as_text),
]


class FirewallSettings(RoleSettings):
    """Whether to enable the firewall, which extra ports to open, and who may connect by SSH."""

    firewall: FirewallMode = setting(example="on")
    firewall_open: OpenPorts = setting(example={"9100": ["10.0.0.5"]}, accepts=ACCEPTED_PORTS)
    ssh_allow: list[Network] = setting(example=["203.0.113.0/24"])

    @property
    def paths(self) -> FirewallPaths:
        return FirewallPaths(self.app_name)
