"""The addresses whose X-Forwarded headers the app trusts."""

import re
from collections.abc import Iterable
from ipaddress import IPv6Address, ip_address, ip_network

# The proxies that Tomcat trusts by default (RemoteIpValve's internalProxies), first as networks and
# then as equivalent regular expressions. The kit configures Tomcat with a regular expression,
# because both Tomcat 10.1 and 11 accept that form. The expression must contain no slash, or Tomcat
# 11 would parse it as a list of networks.
INTERNAL_NETWORKS = [
    ip_network(network)
    for network in (
        "10.0.0.0/8",
        "172.16.0.0/12",
        "192.168.0.0/16",
        "169.254.0.0/16",
        "100.64.0.0/10",
        "127.0.0.0/8",
        "::1/128",
        "fe80::/10",
        "fc00::/7",
    )
]
INTERNAL_PATTERNS = (
    r"10\.[\d.]+",
    r"172\.(1[6-9]|2\d|3[01])\.[\d.]+",
    r"192\.168\.[\d.]+",
    r"169\.254\.[\d.]+",
    r"100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.[\d.]+",
    r"127\.[\d.]+",
    "(0:0:0:0:0:0:0|:):1",
    "fe[89ab][0-9a-f]:.*",
    "f[cd][0-9a-f]{2}:.*",
)


def internal_proxies(addresses: Iterable[str]) -> str | None:
    """Return a regex that matches Tomcat's default proxies and `addresses`.

    Returns None if Tomcat already trusts all of `addresses` by default.
    """
    others = [
        address
        for address in addresses
        if not any(ip_address(address) in network for network in INTERNAL_NETWORKS)
    ]
    return "|".join([*INTERNAL_PATTERNS, *map(_pattern, others)]) if others else None


def _pattern(address: str) -> str:
    parsed = ip_address(address)
    if isinstance(parsed, IPv6Address):
        # Tomcat matches the address as Java prints it: 2001:db8::1 becomes 2001:db8:0:0:0:0:0:1.
        return ":".join(f"{int(group, 16):x}" for group in parsed.exploded.split(":"))
    return re.escape(address)
