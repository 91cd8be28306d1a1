"""Identifies the Redis and the key namespace in which the app stores its sessions."""

from typing import NamedTuple


class SessionStore(NamedTuple):
    """A namespace in a Redis. `addresses` has HOST:PORT of Redis itself, or of each Sentinel."""

    namespace: str
    addresses: tuple[str, ...]
    uses_tls: bool = False

    @property
    def hosts(self) -> set[str]:
        """The hosts as in a URL, with an IPv6 address in brackets."""
        return {address.rpartition(":")[0] for address in self.addresses}

    @property
    def uses_sentinel(self) -> bool:
        return len(self.addresses) > 1

    def has_same_sessions_as(self, other: "SessionStore") -> bool:
        """Return whether two stores contain the same sessions.

        The lists of hosts may differ. Stores with at least one host in common are assumed to use
        the same replicated Redis.
        """
        if self.namespace != other.namespace or self.hosts.isdisjoint(other.hosts):
            return False
        # Different ports on one host normally mean different Redis servers. But a single Redis is
        # reached through separate ports for plain connections, TLS and Sentinel. So ignore the
        # ports if either store uses Sentinel, or if only one store uses TLS.
        if self.uses_sentinel or other.uses_sentinel or self.uses_tls != other.uses_tls:
            return True
        return self.addresses == other.addresses
