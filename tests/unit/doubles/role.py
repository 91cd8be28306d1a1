"""One role's settings, facts and run, without a cluster."""

import ast
from dataclasses import replace
from functools import cache
from pathlib import Path
from runpy import run_path
from typing import Any

from pyinfra.api.config import Config
from pyinfra.api.inventory import Inventory
from pyinfra.api.state import State

from roles.agent.facts import facts_in
from roles.app.artifact import Artifact
from roles.engine.command import Command
from roles.engine.facts import read_facts
from roles.engine.member import Member
from roles.engine.paths import EnginePaths
from roles.engine.steps.lock import FoundLock
from roles.engine.steps.run import RoleRun
from tests.unit.doubles.short_facts import with_replies

PROJECT = Path(__file__).parents[3]
ARTIFACT = Artifact(Path("site.jar"), sha256="0123456789abcdef" * 4, size=20 * 2**20)
FRESH_HOST = """\
system debian
system_version 12
init systemd
user root
processors 2
memory_mb 2000
open_files_limit 1048576
ipv6 yes
free_mb /opt 9000
free_mb /var 9000
free_mb /etc 9000"""


@cache
def group_data(group: str) -> dict[str, Any]:
    """Return a group's settings from group_data/; like pyinfra, ignore the file's imports."""
    path = PROJECT / "group_data" / f"{group}.py"
    imported = {
        name.asname or name.name
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.Import | ast.ImportFrom)
        for name in node.names
    }
    found = run_path(str(path))
    return {key: found[key] for key in found.keys() - imported if not key.startswith("__")}


def role_settings(kind, **changes):
    """Return a role's settings with the defaults of group_data/."""
    defaults = {
        k: v for group in ("all", "lb", "app", "redis") for k, v in group_data(group).items()
    }
    return kind(
        **{name: defaults[name] for name in kind.model_fields if name in defaults} | changes
    )


def role_facts(kind, *lines: str, **changes):
    """Return a role's facts of a newly installed host; earlier lines of facts.sh win."""
    return replace(
        read_facts(kind, facts_in(with_replies([*lines, *FRESH_HOST.splitlines()]))), **changes
    )


COMMANDS = {
    "deploy": Command("deploy", "", revision="new"),
    "rollback": Command("rollback", "", revision="earlier"),
    "rotation": Command("rotate", "", revision="same", renews_passwords=True),
}


class OneRole(RoleRun):
    """A run with one role's settings, and its facts by host. Hosts have no connection."""

    description, lock_wait = "test", 0

    def __init__(self, settings, found: dict[Member, Any], work: str = "deploy") -> None:
        inventory = Inventory(([member.name for member in found], {}))
        State(inventory, Config())
        paths = getattr(settings, "paths", EnginePaths(settings.app_name))
        super().__init__(inventory, list(found), paths)
        self.settings, self.found, self.command = settings, found, COMMANDS[work]

    def facts(self, member):
        return self.found[member]

    def found_lock(self, member):
        return FoundLock(None, 0)

    def was_interrupted(self, member):
        return False

    def forget(self, member):
        pass

    def audit(self, has_succeeded):
        return {}
