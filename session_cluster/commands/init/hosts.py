"""Prompts for the hosts of a new site, and parses them as ssh destinations."""

import re
import socket
from collections.abc import Iterable
from dataclasses import dataclass, replace
from ipaddress import ip_address
from os import getuid
from pwd import getpwuid

from roles.engine.errors import RefusedError
from roles.engine.member import address_of
from roles.engine.ssh.route import SSH_PORT, read_route
from session_cluster.commands.init.answers import Answers

DESTINATION = re.compile(
    r"((?P<name>[^=/]+)=)?(ssh://)?((?P<user>[^=/:]+)@)?"
    r"((?P<ipv6>[0-9a-fA-F]*:[0-9a-fA-F]*:[\w:.%]*)"
    r"|(?P<host>\[[\w:.%]+\]|\w[\w.-]*)(:(?P<port>[0-9]{1,5}))?)/?"
)
FORMS = "ubuntu@203.0.113.10, host:2222, NAME=host, or an alias from ~/.ssh/config"
QUESTIONS = {
    "lb": "The load balancers, separated by commas",
    "app": "The app servers",
    "redis": "The Redis hosts (empty: sticky sessions)",
}


@dataclass(frozen=True)
class Host:
    """A host and its SSH login. Other hosts connect to `address`, which is "" until it is known."""

    name: str
    destination: str
    port: int | None = None
    user: str = ""
    address: str = ""

    @property
    def has_user(self) -> bool:
        """Return whether the input or ssh's configuration names an SSH user for this host."""
        return (
            bool(self.user) or read_route(self.destination, {}).user != getpwuid(getuid()).pw_name
        )

    @property
    def endpoint(self) -> tuple[str, int]:
        route = read_route(self.destination, {"ssh_port": self.port})
        return self.address or route.address, route.port


class NamedHosts:
    """The hosts that the user has entered, and the host names in each inventory group."""

    def __init__(self) -> None:
        self.by_name: dict[str, Host] = {}
        self.groups: dict[str, list[str]] = {}

    def ask(self, answers: Answers, uses_redis: bool) -> None:
        """Prompt for the hosts, and assign them to the groups lb, app and redis.

        The user enters either one list per group or a single list. With a single list, every host
        is an app server, and the first host also runs nginx and, if needed, Redis. The options
        --lb, --app and --redis each override this assignment for their group.
        """
        names = []
        if answers.is_given("host") or not any(map(answers.is_given, QUESTIONS)):
            question = "The hosts, such as ubuntu@203.0.113.10 (empty: ask for each role)"
            names = self._ask(answers, "host", question, default=None)
        defaults = {"lb": names[:1], "app": names, "redis": names[:1] if uses_redis else []}
        for group, question in QUESTIONS.items():
            if names and not answers.is_given(group):
                self.groups[group] = defaults[group]
            else:
                default = "" if group == "redis" else None
                self.groups[group] = self._ask(answers, group, question, default)

    def _ask(self, answers: Answers, group: str, question: str, default: str | None) -> list[str]:
        hosts = self._read(
            group, answers.ask(group, question, default, lambda text: self._read(group, text))
        )
        self.by_name |= {host.name: host for host in hosts}
        return [host.name for host in hosts]

    def _read(self, group: str, text: str) -> list[Host]:
        hosts = [_read_host(each, self.by_name.values()) for each in _words(text)]
        if not hosts and group in ("lb", "app"):
            raise RefusedError(f"The group {group} needs at least one host.")
        if len({host.name for host in hosts}) < len(hosts):
            raise RefusedError(f"Two hosts of the group {group} have the same name.")
        if len({host.endpoint for host in hosts}) < len(hosts):
            raise RefusedError(f"Two hosts of the group {group} have the same address.")
        return hosts


def _words(text: str) -> list[str]:
    """Split a list of hosts, and convert an entry like `ssh -p 2222 me@host` to `me@host:2222`."""
    text = re.sub(r"(^|,)\s*ssh\s+", r"\1", text)
    text = re.sub(r"(^|,)\s*-p\s*(\d+)\s+([^\s,]+)", r"\1\3:\2", text)
    return re.findall(r"[^\s,]+", re.sub(r"\s+-p\s*(\d+)", r":\1", text))


def _read_host(text: str, known: Iterable[Host]) -> Host:
    """Parse one host. If it has the name or address of a `known` host, return that host instead."""
    found = DESTINATION.fullmatch(text)
    if not found or not 0 < int(found["port"] or SSH_PORT) < 65536:
        raise RefusedError(f"{text!r} is no host: write it as in {FORMS}.")
    destination = found["ipv6"] or found["host"].strip("[]")
    port = int(found["port"]) if found["port"] else None
    name = found["name"] or (destination if port in (None, SSH_PORT) else f"{destination}-{port}")
    by_name = {each.name: each for each in known}
    if text in by_name:
        return by_name[text]
    host = Host(name, destination, port, found["user"] or "", _address(destination, port))
    for other in by_name.values():
        if other.endpoint == host.endpoint:
            if found["name"] not in (None, other.name):
                raise RefusedError(f"{other.name} and {name} have the same address: use one name.")
            if host.user and other.user not in ("", host.user):
                raise RefusedError(f"{other.name} has two users, {other.user} and {host.user}.")
            return replace(other, user=other.user or host.user)
    if name in by_name:
        raise RefusedError(f"{name} has two addresses: give each host its own name.")
    return host


def _address(destination: str, port: int | None) -> str:
    """Return the IP address that ssh connects to.

    Return "" if this machine can't determine an address that other hosts can use, as may happen
    behind a jump host. The address must then be read on the host itself.
    """
    route = read_route(destination, {"ssh_port": port})
    is_direct = not route.proxy_command
    try:
        found = socket.getaddrinfo(route.address, None, type=socket.SOCK_STREAM)
        return address_of(min((str(entry[4][0]) for entry in found), key=_ip_version))
    except (OSError, UnicodeError):
        if is_direct:
            raise RefusedError(
                f"{destination} has no address: write an IP address, or a name that DNS or ssh's "
                "configuration knows."
            ) from None
    except ValueError as error:
        # The address is one that other hosts can't reach, such as 127.0.0.1. A proxy or a forwarded
        # port may still lead to a machine with a usable address, such as a VM. So refuse the
        # address only for a direct connection to port 22.
        if is_direct and route.port == SSH_PORT:
            raise RefusedError(
                f"The address of {destination} is {error}: write the one that other hosts use."
            ) from None
    return ""


def _ip_version(address: str) -> int:
    return ip_address(address.partition("%")[0]).version
