"""Repeats a test visitor's last scripted request to find out which app servers serve it."""

from tests.verify.access_log import served_by
from tests.verify.evidence import check
from tests.verify.smoke import SmokeVisitor

# Requests per server in one round. On a busy site, round robin may miss a server in one round by
# chance, but is unlikely to miss it in every round.
REQUESTS_PER_SERVER = 6
ROUNDS = 5


def servers_seen(visitor: SmokeVisitor, rounds: int = ROUNDS) -> set[str]:
    """Repeat the visitor's last request, and return the names of the servers that served it.

    Stops after `rounds` rounds, or when every app server has served the request.
    """
    servers = {server.name for server in visitor.target.cluster.app}
    served: set[str] = set()
    for _ in range(rounds):
        for _ in range(REQUESTS_PER_SERVER * len(servers)):
            visitor.look()
        served = served_by(visitor.target, visitor.lb, visitor.name, visitor.requests)
        if served >= servers:
            break
    return served


def check_served(visitor: SmokeVisitor, what: str, *, expected: object, found: object) -> None:
    """Check a result from the access log about a visitor's requests."""
    command = f"sudo grep {visitor.name} {visitor.target.paths.access_log}"
    check(visitor.lb.name, what, expected=expected, found=found, command=command)
