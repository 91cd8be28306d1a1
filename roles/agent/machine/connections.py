"""Opens TCP connections, with or without TLS."""

import re
import socket
from binascii import a2b_base64
from functools import cache
from typing import TYPE_CHECKING, BinaryIO, NamedTuple

if TYPE_CHECKING:
    from ssl import SSLContext

CERTIFICATE = re.compile("-----BEGIN CERTIFICATE-----(.*?)-----END CERTIFICATE-----", re.DOTALL)


class Endpoint(NamedTuple):
    """A server. With TLS, `trusted` has the PEM certificates of its CA, or "" to accept any.

    With `checks_name`, the certificate must be trusted, and must also be for `address`.
    """

    address: str
    port: int
    uses_tls: bool = False
    trusted: str = ""
    checks_name: bool = False


class Connection:
    """Raises OSError if the server is unreachable, and TimeoutError after `seconds` of silence."""

    def __init__(self, endpoint: Endpoint, seconds: float) -> None:
        self._socket = socket.create_connection((endpoint.address, endpoint.port), seconds)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
        if endpoint.uses_tls:
            context = _context(endpoint.trusted, endpoint.checks_name)
            self._socket = context.wrap_socket(self._socket, server_hostname=endpoint.address)
        self._replies = self._socket.makefile("rb")

    def exchange(self, request: bytes) -> BinaryIO:
        """Send a request, and return the stream from which to read the response."""
        self._socket.sendall(request)
        return self._replies

    def close(self) -> None:
        self._replies.close()
        self._socket.close()


@cache
def _context(trusted: str, checks_name: bool) -> "SSLContext":
    # Import late, because OpenSSL costs each service some megabytes.
    import ssl

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = checks_name
    if trusted:
        # OpenSSL can't parse a certificate on one line, as the app's environment has it.
        certificates = b"".join(map(a2b_base64, CERTIFICATE.findall(trusted)))
        context.load_verify_locations(cadata=certificates)
    elif not checks_name:
        context.verify_mode = ssl.CERT_NONE
    return context
