"""Refuses to deploy a staging site that would use production's database, broker or mail server."""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from os.path import realpath
from pathlib import Path

from roles.engine.errors import RefusedError
from roles.engine.inventory_file import read_inventory
from roles.engine.pyinfra_internals import file_of
from session_cluster.shared.cluster.cluster import Cluster, build_cluster
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.cluster.staging import (
    inherited_servers,
    inherited_servers_error,
    is_on_own_host,
    is_staging,
)
from session_cluster.shared.comparison.inventories import inventories_beside
from session_cluster.shared.run.run import Run


@dataclass(frozen=True)
class OtherSites:
    """The readable sites in an inventory's folder. `are_all` is false if one may be missing."""

    clusters: list[Cluster]
    are_all: bool


def staging_error(run: Run) -> str:
    """Return the refusal; "" if all is safe. A rollback installs no JAR, and is never refused."""
    artifact, settings, inventory = run.decision.artifact, run.settings, file_of(run.inventory)
    if artifact is None or inventory is None or not is_staging(settings, inventory):
        return ""
    others = _other_sites(inventory)
    own = _own_settings(run, inventory).difference(_with_shared_files(settings, others.clusters))
    servers = inherited_servers(artifact, settings, run.decision.secrets, own)
    other_hosts = {member.address for each in others.clusters for member in each.members}
    if others.are_all and other_hosts.isdisjoint(member.address for member in run.cluster.app):
        # No other site runs on these hosts, so a server at localhost is this site's own.
        servers = [each for each in servers if not is_on_own_host(each)]
    return f"{inherited_servers_error(servers, inventory)} Nothing was changed." if servers else ""


def _own_settings(run: Run, inventory: Path) -> set[str]:
    """Return the names of the settings from the inventory's own file in group_data/, and --data."""
    return {*run.inventory.get_group_data(inventory.stem), *run.inventory.get_override_data()}


def _other_sites(inventory: Path) -> OtherSites:
    files, clusters = inventories_beside(inventory), list[Cluster]()
    for file in files:
        with suppress(RefusedError):
            clusters.append(build_cluster(read_inventory(str(file))))
    # Without another inventory in the folder, production is unknown and may run on any host.
    return OtherSites(clusters, are_all=bool(files) and len(clusters) == len(files))


def _with_shared_files(settings: Settings, others: Iterable[Cluster]) -> Iterator[str]:
    """Yield the settings that give the app its properties from the same file as another site."""
    for other in (each.settings for each in others):
        if realpath(settings.app_env_file) == realpath(other.app_env_file):
            yield "app_env_file"
        if settings.file_documents == other.file_documents:
            yield "app_files"
