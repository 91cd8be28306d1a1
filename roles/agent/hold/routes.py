"""Reads the routes, which map a visitor's cookies to a backend, from nginx's upstream file.

roles/lb/routes.py generates the routes.
"""

import re
from typing import NamedTuple

ROUTE_LINE = re.compile(r"^# Route: (\w+) (.*)$", re.MULTILINE)
# A route's target is either the ID of a backend (one of the app's JVMs) or one of these values:
# - BALANCED: load-balance the request, as for a new visitor.
# - BY_ADDRESS: choose a server by a hash of the client's IP address, and use its oldest JVM.
# - IN_REDIS: use any JVM that keeps its sessions in Redis.
BALANCED, BY_ADDRESS, IN_REDIS = "any", "address", "redis"


class CookieRoute(NamedTuple):
    """The target for Cookie headers that match `pattern`, a regex used by both nginx and Python."""

    target: str
    pattern: str


def routes_in(upstream: str) -> list[CookieRoute]:
    return [CookieRoute(*fields) for fields in ROUTE_LINE.findall(upstream)]
