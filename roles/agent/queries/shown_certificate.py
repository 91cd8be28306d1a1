"""Prints the certificate that this load balancer shows for a host name, without its chain."""

import socket
import ssl
from typing import NamedTuple

from roles.agent.machine.machine import Machine

SECONDS = 5


class Handshake(NamedTuple):
    """nginx's port, a name unless the site has none, and what a proxy sends first."""

    https_port: int
    shown_name: str
    proxy_header: str


def main(machine: Machine, handshake: Handshake) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with socket.create_connection(("127.0.0.1", handshake.https_port), SECONDS) as plain:
        plain.sendall(handshake.proxy_header.encode())
        with context.wrap_socket(plain, server_hostname=handshake.shown_name or None) as secure:
            machine.say(ssl.DER_cert_to_PEM_cert(secure.getpeercert(binary_form=True) or b""))
