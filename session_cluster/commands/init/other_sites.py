"""Gives a new site its own name, ports and namespace, if other sites use the same hosts."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from itertools import chain, count
from pathlib import Path

import click

from roles.agent.slots.names import second_port_of
from roles.app.actuator import PORT
from roles.engine.errors import RefusedError
from roles.engine.inventory_file import read_inventory
from roles.engine.member import InventoryHost
from session_cluster.commands.init.files import NewSite
from session_cluster.commands.init.readiness import facts_of_hosts
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.cluster.validation import build_settings, cluster_data
from session_cluster.shared.comparison.front import desired_front, running_front
from session_cluster.shared.comparison.inventories import inventories_beside, name_of


@dataclass
class Taken:
    """The app names and ports that are already in use on the hosts."""

    names: set[str] = field(default_factory=set)
    ports: set[int] = field(default_factory=set)

    def add(self, name: str, ports: Iterable[int]) -> None:
        self.names.add(name)
        self.ports.update(each for port in ports for each in (port, second_port_of(port)))


def free_ports(taken: Iterable[int], start: int) -> Iterator[int]:
    """Yield the ports that the new app could use, because their second port is free too."""
    used = set(taken)
    return (p for p in count(max(start, 8080)) if used.isdisjoint((p, second_port_of(p))))


def avoid_site_conflicts(
    site: NewSite, inventory: Path, settings: Settings, asks_hosts: bool
) -> NewSite:
    """Return `site`, changed so that its name, ports and namespace are unique on its hosts.

    The new site's inventory and other files must already exist on disk. Other sites are found in
    the other inventories of the same folder. With `asks_hosts`, the hosts are also queried over SSH
    for deployed sites.
    """
    taken = _taken_in_folder(site, inventory)
    all_facts = facts_of_hosts(inventory) if asks_hosts else []
    for facts in all_facts:
        _add_deployed(taken, facts, settings, inventory)
    # If `init` is repeated for a site that is already running, keep the site's name and ports.
    if site.name not in taken.names and any(facts.healthy for facts in all_facts):
        return site
    if not taken.names or (site.name in taken.names and site.has_chosen_name):
        return site
    site = _without_conflicts(taken, site, inventory, settings)
    own = " and ".join(f"{name} {value}" for name, value in site.apart.items())
    click.echo(
        f"The hosts are shared with {' and '.join(sorted(taken.names))}, so this site has "
        f"app_name {site.name}, {own}. Check that app_heap_percent leaves memory for all of them."
    )
    return site


def _taken_in_folder(site: NewSite, inventory: Path) -> Taken:
    """Collect names and ports from the folder's other inventories, deployed or not."""
    taken, own = Taken(), {host.destination for host in site.hosts.values()}
    for other in inventories_beside(inventory):
        try:
            hosts = read_inventory(str(other))
            settings = build_settings(cluster_data({host.name: host.data for host in hosts}))
        except RefusedError:
            click.echo(f"{other} can't be read, so this site may get the same name or port.")
            continue
        if own.intersection(map(_destination, hosts)):
            taken.add(settings.app_name, (settings.app_port, settings.actuator.port))
    return taken


def _destination(host: InventoryHost) -> str:
    return str(host.data.get("ssh_hostname") or host.name)


def _add_deployed(taken: Taken, facts: HostFacts, settings: Settings, inventory: Path) -> None:
    for each in facts.neighbours:
        taken.add(each.app, [each.port])
    taken.ports.update(each.port for each in facts.listeners)
    taken.ports.update(slot.port for slot in facts.slots)
    front = running_front(settings.paths, facts)
    has_other_names = front and not front.shares_a_name(desired_front(settings))
    if has_other_names or facts.site_inventory not in ("", name_of(inventory)):
        # A different site is already deployed under this app name, so the name is taken.
        # That site's Actuator port may be missing from `facts.listeners`, for example while its app
        # is stopped. Both sites probably run the same app, so assume the same Actuator port.
        taken.add(settings.app_name, [settings.actuator.port])


def _without_conflicts(taken: Taken, site: NewSite, inventory: Path, settings: Settings) -> NewSite:
    is_name_taken = site.name in taken.names
    name = _free_name(site.name, inventory, taken) if is_name_taken else site.name
    used = {*taken.ports, settings.actuator.port} if settings.actuator.has_own_port else taken.ports
    port = next(free_ports(used, settings.app_port))
    properties = dict(site.spring_properties)
    if settings.actuator.has_own_port:
        properties[PORT] = str(next(free_ports({*taken.ports, port}, settings.actuator.port)))
    apart: dict[str, object] = {"app_port": port}
    if is_name_taken or "session_namespace" not in site.own_values:
        apart["session_namespace"] = f"{name}:session"
    return replace(site, name=name, apart=apart, spring_properties=properties)


def _free_name(name: str, inventory: Path, taken: Taken) -> str:
    suffix = re.sub("[^a-z0-9]+", "-", inventory.stem.lower())[:10].strip("-") or "site"
    first = f"{name[:18]}-{suffix}"
    candidates = chain([first], (f"{first}{number}" for number in count(2)))
    return next(each for each in candidates if each not in taken.names)
