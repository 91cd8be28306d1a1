"""Checks that host names reach this load balancer, by requesting a file that only this host has.

A CA validates an HTTP challenge in the same way. The script runs on the host with the standard
library only, and prints an error for each name that fails. Usage: leads_here.py FOLDER NAME...
"""

import errno
import secrets
import socket
import ssl
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from urllib.request import HTTPSHandler, ProxyHandler, build_opener

CHALLENGES = ".well-known/acme-challenge"
# CAs send challenges to this port only.
PORT = 80
SECONDS = 5
REDIRECTS = (301, 302, 303, 307, 308)
# These errors mean that this host has no route to an address, such as an IPv6 address when the host
# has only IPv4. The check skips that address, because the CA may still reach it.
NO_ROUTE = (errno.ENETUNREACH, errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT)
FIX_DNS = "point its DNS record to the load balancers only, or remove the name"
FIX_ACCESS = (
    "allow that port in the firewalls, and point the DNS record to the load balancers only. If "
    "they can't reach their own public address, map the name to a private address in their "
    "/etc/hosts"
)


@contextmanager
def challenge(folder: Path) -> Iterator[tuple[str, bytes]]:
    """Create a temporary file in the ACME challenge folder; yield its URL path and its content."""
    name, content = f"session-cluster-{secrets.token_hex(8)}", secrets.token_hex(16)
    file = folder / CHALLENGES / name
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(content, encoding="ascii")
    try:
        yield f"/{CHALLENGES}/{name}", content.encode()
    finally:
        file.unlink()


def find_error(name: str, path: str, content: bytes, port: int = PORT) -> str | None:
    """Return an error unless every routable address of a host name serves the test file."""
    try:
        found = socket.getaddrinfo(name, port, type=socket.SOCK_STREAM)
    except OSError as error:
        return f"{name} has no address ({error.strerror}): {FIX_DNS}."
    unreached = []
    addresses = dict.fromkeys(str(entry[4][0]) for entry in found)
    for address in addresses:
        try:
            status, body = _ask(address, name, path, port)
        except (OSError, HTTPException) as error:
            reason = getattr(error, "strerror", None) or str(error) or type(error).__name__
            problem = f"{name} leads to {address}, but port {port} does not answer there ({reason})"
            unreached.append(f"{problem}: {FIX_ACCESS}.")
            if getattr(error, "errno", None) in NO_ROUTE:
                continue
            return unreached[-1]
        if body != content:
            problem = f"{name} leads to {address}, which lacks this host's test file ({status})"
            return f"{problem}: {FIX_DNS}."
    return unreached[0] if len(unreached) == len(addresses) else None


def _ask(address: str, name: str, path: str, port: int) -> tuple[int, bytes]:
    connection = HTTPConnection(address, port, timeout=SECONDS)
    try:
        connection.request("GET", path, headers={"Host": name, "Connection": "close"})
        answer = connection.getresponse()
        location = answer.getheader("Location")
        if answer.status in REDIRECTS and location:
            return _follow(location)
        return answer.status, answer.read(4096)
    finally:
        connection.close()


def _follow(location: str) -> tuple[int, bytes]:
    # Like a CA, accept any certificate after a redirect: a valid certificate may not exist yet.
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    # Ignore this host's proxy settings, so that the redirect's target is requested directly.
    opener = build_opener(ProxyHandler({}), HTTPSHandler(context=context))
    with opener.open(location, timeout=SECONDS) as answer:
        return answer.status, answer.read(4096)


def main(folder: str, *names: str) -> int:
    """Print the errors, and return the exit code."""
    with challenge(Path(folder)) as (path, content):
        errors = [error for name in names if (error := find_error(name, path, content))]
    print("\n".join(errors))
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
