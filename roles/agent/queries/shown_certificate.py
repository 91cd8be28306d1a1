"""Prints the certificate that this load balancer serves for a host name, without the chain."""

import socket
import ssl
from base64 import b64encode
from contextlib import suppress
from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.machine.network import PROXY_PROTOCOL

SECONDS = 2


class Handshake(NamedTuple):
    """`shown_at` is nginx's HTTPS port. `shown_name` is the host name for SNI, and may be empty."""

    shown_at: str
    shown_name: str
    has_proxy_protocol: bool


def main(machine: Machine, handshake: Handshake) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    address = ("127.0.0.1", int(handshake.shown_at))
    with suppress(OSError), socket.create_connection(address, SECONDS) as plain:
        plain.sendall(PROXY_PROTOCOL if handshake.has_proxy_protocol else b"")
        with context.wrap_socket(plain, server_hostname=handshake.shown_name or None) as secure:
            pem = ssl.DER_cert_to_PEM_cert(secure.getpeercert(binary_form=True) or b"")
        machine.say(f"shown_certificate {b64encode(pem.encode()).decode()}")
