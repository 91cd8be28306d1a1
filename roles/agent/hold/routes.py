"""Reads the routes, which map a visitor's cookies to a backend, from nginx's upstream file.

roles/lb/routes.py generates the routes.
"""

import re
from typing import NamedTuple

ROUTE_LINE = re.compile(r"^# Route: (\w+) (.*)$", re.MULTILINE)
# Special targets, in place of a backend's ID. BALANCED is nginx's load balancing for new visitors.
# BY_ADDRESS is the oldest JVM of the server that the visitor's address hashes to. IN_REDIS is any
# JVM that keeps its sessions in Redis.
BALANCED, BY_ADDRESS, IN_REDIS = "any", "address", "redis"


class CookieRoute(NamedTuple):
    """The target for Cookie headers that match `pattern`, a regex used by both nginx and Python."""

    target: str
    pattern: str


def routes_in(upstream: str) -> list[CookieRoute]:
    return [CookieRoute(*fields) for fields in ROUTE_LINE.findall(upstream)]
