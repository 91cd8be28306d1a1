"""Renders the inventory and the settings of a new site."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from roles.engine.templates import jinja_for
from roles.engine.version import VERSION
from session_cluster.init.database import Database
from session_cluster.init.hosts import Host


@dataclass(frozen=True)
class Site:
    """The content of a new site's files; `groups` has the names in lb, app and redis."""

    name: str
    jar: str
    hosts: Mapping[str, Host]
    groups: Mapping[str, Sequence[str]]
    ssh_user: str
    ssh_key: str = ""
    domains: Sequence[str] = ()
    readiness_path: str = ""
    spring_profiles: str = ""
    spring_properties: Mapping[str, str] = field(default_factory=dict)
    journey: Sequence[Mapping[str, object]] = ()
    database: Database = field(default_factory=Database)

    @property
    def needs_sudo(self) -> bool:
        return any((host.user or self.ssh_user) != "root" for host in self.hosts.values())

    def with_addresses(self, addresses: Mapping[str, str]) -> "Site":
        hosts = {name: replace(self.hosts[name], address=each) for name, each in addresses.items()}
        return replace(self, hosts={**self.hosts, **hosts})

    def data(self, name: str, group: str) -> dict[str, object]:
        """Return a host's data, which only one of its groups has."""
        if group != next(each for each in ("app", "lb", "redis") if name in self.groups[each]):
            return {}
        host = self.hosts[name]
        data = {
            "ssh_hostname": host.destination != name and host.destination,
            "ssh_port": host.port,
            "ssh_user": host.user != self.ssh_user and host.user,
            "address": host.address != host.destination and host.address,
        }
        return {key: value for key, value in data.items() if value}


def render_site(site: Site) -> dict[str, str]:
    """Return the text of the inventory and of its settings, by template."""
    jinja = jinja_for(Path(__file__).parent)
    # For strings, lists and dictionaries of strings, Python code looks like JSON.
    jinja.filters["python"] = partial(json.dumps, ensure_ascii=False)
    values = {"site": site, "version": VERSION.rpartition(".")[0]}
    return {
        name: jinja.get_template(f"{name}.py.j2").render(values) for name in ("hosts", "settings")
    }
