"""The Redis and the namespace in which a revision keeps its sessions."""

from typing import NamedTuple


class SessionStore(NamedTuple):
    """Each of the `addresses` is HOST:PORT; several are Sentinels."""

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
        """Redis keeps its data as long as one of its hosts stays."""
        if self.namespace != other.namespace or self.hosts.isdisjoint(other.hosts):
            return False
        # Sentinel and TLS have their own ports. Otherwise another port means another Redis.
        if self.uses_sentinel or other.uses_sentinel or self.uses_tls != other.uses_tls:
            return True
        return self.addresses == other.addresses

    def text(self) -> str:
        return " ".join([self.namespace, "tls" if self.uses_tls else "plain", *self.addresses])


def parse_session_store(text: str) -> SessionStore:
    namespace, protocol, *addresses = text.split()
    return SessionStore(namespace, tuple(addresses), uses_tls=protocol == "tls")
