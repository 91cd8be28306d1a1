"""An app server's settings and peers, and its environment file as systemd parses it."""

import re

from roles.app.environment import Peers
from roles.app.files import render_environment
from roles.app.settings import AppSettings
from roles.engine.member import Member
from tests.unit.doubles.role import role_settings

PASSWORD, SECRET = "5e55ion", r"s\"e`c$ret"
ASSIGNMENT = re.compile(r'([A-Z_]+)="((?:[^"\\]|\\.)*)"')
APP1, APP2 = Member("app1", "192.0.2.11"), Member("app2", "192.0.2.12")
# A load balancer, and no Redis.
PEERS = Peers(["192.0.2.1"])


def app_settings(**changes: object) -> AppSettings:
    return role_settings(AppSettings, **changes)


def environment(server: Member = APP1, peers: Peers = PEERS, **data: object) -> dict[str, str]:
    """Return the variables in a server's environment file."""
    secrets = {"DB_PASSWORD": SECRET}
    return variables_in(render_environment(app_settings(**data), server, peers, secrets))


def variables_in(text: str) -> dict[str, str]:
    """Parse an environment file; fail unless each line is a comment or a quoted assignment."""
    found: dict[str, str] = {}
    for line in text.splitlines():
        if line.startswith("#"):
            continue
        match = ASSIGNMENT.fullmatch(line)
        assert match and match[1] not in found, line
        found[match[1]] = re.sub(r"\\(.)", r"\1", match[2])
    return found
