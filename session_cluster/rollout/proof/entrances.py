"""Finds the entrances of nginx server blocks.

An entrance is a combination of host name, IP address and port. A client that runs on the load
balancer uses an entrance to send a request to a particular server block.
"""

import re
from collections.abc import Iterable, Iterator
from ipaddress import ip_address

from roles.agent.entrance.requests import Entrance
from roles.engine.member import url_address
from roles.lb.existing_sites import Listen, listens_of, names_of
from roles.lb.syntax import Directive

LOOPBACK = "127.0.0.1"
REACHED_AT = {
    "": LOOPBACK,
    "*": LOOPBACK,
    "0.0.0.0": LOOPBACK,
    "localhost": LOOPBACK,
    "[::]": "::1",
}
# The text that replaces a wildcard when a host name or path is built from a pattern.
MADE_UP = "session-cluster-test"
HOST_NAME = re.compile(r"[a-z0-9][a-z0-9._-]*|\[[0-9a-f:]+\]")


class Entrances:
    """Finds the entrances of one nginx. `servers` must be all of its server blocks."""

    def __init__(self, servers: Iterable[Directive]) -> None:
        # The `listen` options by socket. If one server block enables TLS or the PROXY protocol,
        # nginx applies that to all blocks on the same socket.
        self._options: dict[tuple[str | None, int], set[str]] = {}
        for listen in (each for server in servers for each in _listens(server)):
            self._options.setdefault((_address(listen), listen.port), set()).update(listen.options)

    def of(self, server: Directive) -> list[Entrance]:
        """Return an entrance for each combination of a block's server names and sockets.

        If the block has no usable `server_name`, the socket's IP address serves as the host name.
        """
        found = []
        for name in list(_host_names(server)) or [""]:
            for listen in _listens(server):
                if address := _address(listen):
                    options = self._options.get((address, listen.port), listen.options)
                    has_tls, is_proxied = "ssl" in options, "proxy_protocol" in options
                    found.append(
                        Entrance(name or address, address, listen.port, has_tls, is_proxied)
                    )
        return list(dict.fromkeys(found))


def _listens(server: Directive) -> list[Listen]:
    """Return a server block's TCP `listen` directives, IPv4 first."""
    listens = (each for each in listens_of(server) if "quic" not in each.options)
    return sorted(listens, key=lambda each: each.address.startswith("["))


def _address(listen: Listen) -> str | None:
    """Return the IP address at which the load balancer can reach one of its listening sockets.

    Return None if `listen` has a host name other than localhost, because that name may resolve to
    another machine.
    """
    try:
        return url_address(
            str(ip_address(REACHED_AT.get(listen.address, listen.address.strip("[]"))))
        )
    except ValueError:
        return None


def _host_names(server: Directive) -> Iterator[str]:
    """Yield the exact server names, then an example of each wildcard. Skip regular expressions."""
    for name in sorted(names_of(server), key=lambda name: "*" in name):
        example = name.lower().removeprefix(".").replace("*", MADE_UP)
        if HOST_NAME.fullmatch(example):
            yield example
