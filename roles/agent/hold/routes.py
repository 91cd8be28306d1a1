"""Reads the routes from nginx's upstream file; roles/lb/routes.py makes them."""

import re
from typing import NamedTuple

ROUTE_LINE = re.compile(r"^# Route: (\w+) (.*)$", re.MULTILINE)
# The targets that are not a slot's ID: nginx's balancing for new visitors, the oldest slot of the
# server that the visitor's address hashes to, and any slot that uses Redis.
BALANCED, BY_ADDRESS, IN_REDIS = "any", "address", "redis"


class Route(NamedTuple):
    """Where a request goes if its Cookie header matches; nginx and Python both run the pattern."""

    target: str
    pattern: str


def routes_in(upstream: str) -> list[Route]:
    return [Route(*fields) for fields in ROUTE_LINE.findall(upstream)]
