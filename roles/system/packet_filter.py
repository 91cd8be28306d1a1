"""Finds out from `iptables -S` whether a host's own firewall blocks a port, and how to open it."""

import shlex
from collections.abc import Sequence
from ipaddress import ip_address, ip_network

BLOCKING = ("DROP", "REJECT")
# ufw has this chain only while it is enabled.
UFW_CHAINS = {"-N ufw-user-input", "-N ufw6-user-input"}


def iptables_for(address: str) -> str:
    return "ip6tables" if ":" in address else "iptables"


def opening_command(
    rules: Sequence[str], iptables: str, port: int, source: str | None
) -> str | None:
    """Return the command that opens a port to the address `source`; None if the port is open.

    If `source` is None, the port must be open to every address.
    """
    policy = "DROP" if "-P INPUT DROP" in rules else "ACCEPT"
    if (_verdict(rules, "INPUT", port, source) or policy) not in BLOCKING:
        return None
    if UFW_CHAINS.intersection(rules):
        allowed = f"from {source} to any port {port} proto tcp" if source else f"{port}/tcp"
        # ufw applies the first matching rule, so the new rule must precede one that denies the
        # port.
        is_denied = any(_verdict(rules, chain[3:], port, source) for chain in UFW_CHAINS)
        return f"sudo ufw {'prepend allow' if is_denied else 'allow'} {allowed}"
    origin = f" -s {source}" if source else ""
    return f"sudo {iptables} -I INPUT{origin} -p tcp --dport {port} -j ACCEPT"


def _verdict(rules: Sequence[str], chain: str, port: int, source: str | None) -> str | None:
    """Return a chain's verdict on a new connection; None if the chain returns without one."""
    for rule in rules:
        words = shlex.split(rule) if rule.startswith(f"-A {chain} ") else []
        if "-j" not in words:
            continue
        end = words.index("-j")
        conditions, target = zip(words[2:end:2], words[3::2], strict=False), words[end + 1]
        if not all(_matches(option, value, port, source) for option, value in conditions):
            continue
        if target == "RETURN":
            return None
        if target in ("ACCEPT", *BLOCKING):
            return target
        if verdict := _verdict(rules, target, port, source):
            return verdict
    return None


def _matches(option: str, value: str, port: int, source: str | None) -> bool:
    """Return whether a rule's option matches a new TCP connection; False for unknown options."""
    match option:
        case "--dport" | "--dports":
            ranges = (each.split(":") for each in value.split(","))
            return any(int(ends[0]) <= port <= int(ends[-1]) for ends in ranges)
        case "-s":
            return source is not None and ip_address(source) in ip_network(value)
        case "-i":
            return value.startswith(("eth", "en"))
        case "-p" | "--state" | "--ctstate" | "--dst-type":
            return not {"tcp", "NEW", "LOCAL"}.isdisjoint(value.split(","))
    return option in ("-m", "--comment")
