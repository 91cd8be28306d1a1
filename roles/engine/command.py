"""Describes a command that runs a script. session_cluster/shared/catalog.py lists them."""

from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from roles.engine.folders import KIT


@dataclass(frozen=True)
class Command:
    """A command, and what it needs. Its script has the same name, and explains it."""

    name: str
    summary: str
    # One that only reads asks for no confirmation, and goes on without hosts that are down.
    changes_hosts: bool = True
    # "in step" is all hosts in a fixed order, which some of pyinfra's options would break.
    # "retired" hosts have left their inventory, and have no settings but the app's name.
    hosts: Literal["in step", "all", "any", "retired"] = "in step"
    # The revision that it starts on the app servers: app_jar with today's settings, one that they
    # have kept, the one that each already runs, or none.
    revision: Literal["new", "earlier", "same", ""] = ""
    renews_passwords: bool = False
    # The command forwards ports or streams files, which pyinfra's other connectors can't.
    needs_ssh: bool = True
    # Its name in the lock, the audit log, reports and hooks, if that differs.
    noun: str = ""

    @property
    def script(self) -> Path:
        return KIT / f"{self.name}.py"

    @property
    def work(self) -> str:
        return self.noun or self.name

    @property
    def installs_jar(self) -> bool:
        return self.revision == "new"

    @property
    def goes_back(self) -> bool:
        return self.revision == "earlier"

    @property
    def changes_revision(self) -> bool:
        return self.installs_jar or self.goes_back

    @property
    def needs_all_hosts(self) -> bool:
        return self.hosts in ("in step", "all")
