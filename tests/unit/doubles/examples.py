"""The whole example site and its facts, for tests of workflows."""

from collections.abc import Iterable
from copy import deepcopy
from dataclasses import replace
from functools import cache
from pathlib import Path
from runpy import run_path
from typing import Any

from pyinfra.api.config import Config
from pyinfra.api.inventory import Inventory
from pyinfra.api.state import State

from roles.engine.member import InventoryHost
from session_cluster.commands.deploy.preflight import preflight_errors
from session_cluster.shared.cluster.cluster import GROUPS, Cluster, build_cluster
from session_cluster.shared.cluster.facts import HostFacts, parse_facts
from session_cluster.shared.cluster.validation import SAMPLE_JOURNEY, is_cluster_setting
from session_cluster.shared.run import hosts as run_hosts
from session_cluster.shared.run.hosts import cluster_of
from tests.unit.doubles.role import FRESH_HOST, group_data
from tests.unit.doubles.short_facts import with_replies

# The examples stand for runs that have read the kit's config.py.
run_hosts.are_readers_replaced = lambda: True
INVENTORY = Path(__file__).parent / "site_inventory.py"

UPLOAD = SAMPLE_JOURNEY
# Further facts lines: of a running app server, and of a load balancer that sends it requests.
RUNNING = [
    *("release 0ld", "profile sticky", "active yes", "answered 200", "port 8080"),
    *("sessions_in_memory 3", "healthy sum1"),
    *("blue_state active", "blue_revision 0ld.1", "blue_release 0ld", "blue_profile sticky"),
    *("blue_id 0123456789", "blue_port 8080", "blue_process 7", "blue_listens yes"),
    *("blue_sessions 3", "blue_unsaveable 0"),
]
SENDING = ["nginx active", "site_enabled yes", "upstream 192.0.2.11:8080 up"]
# Of an app server that was updated from release 0ld to 2ew.
KEPT_REVISIONS = [
    *("history 0ld.1", "history 2ew.1", "revision 2ew.1", "installed 0ld", "installed 2ew"),
    *("revisions 0ld.1 0ld sum1 clustered", "revisions 2ew.1 2ew sum2 clustered"),
]


@cache
def _groups() -> dict[str, Any]:
    return run_path(str(INVENTORY))


def inventory(**data: object) -> Inventory:
    """Return the example site's inventory; `data` is given on the command line."""
    found = {group: deepcopy(_groups()[group]) for group in GROUPS}
    groups = {group: (found[group], group_data(group)) for group in GROUPS}
    names = [
        host if isinstance(host, str) else host[0] for group in GROUPS for host in found[group]
    ]
    site = Inventory((names, group_data("all")), override_data=data, **groups)
    State(site, Config())
    return site


def cluster(**data: object) -> Cluster:
    """Return the example site's cluster: the load balancer 192.0.2.1, app1, app2 and redis1."""
    return cluster_of(inventory(**data))


def site_of(lbs: list[str], servers: list[str], redis: list[str], **data: object) -> Cluster:
    """Return a cluster of these hosts."""
    groups = {"lb": lbs, "app": servers, "redis": redis}
    merged = {key: value for group in ("all", *groups) for key, value in group_data(group).items()}
    return build_cluster(
        InventoryHost(name, (group,), merged | data)
        for group, names in groups.items()
        for name in names
    )


@cache
def _defaults() -> dict[str, Any]:
    merged = {key: value for host in inventory() for key, value in host.data.dict().items()}
    return {key: value for key, value in merged.items() if is_cluster_setting(key)}


def defaults(**changes: object) -> dict[str, Any]:
    """Return the settings of the example site for a deploy, with changes."""
    return _defaults() | changes


def host_facts(lines: Iterable[str]) -> HostFacts:
    return parse_facts(with_replies(lines))


@cache
def _fresh_facts() -> HostFacts:
    return parse_facts(FRESH_HOST.splitlines())


def facts(**changes: Any) -> HostFacts:
    """Return the facts of a newly installed host, with changes."""
    return replace(_fresh_facts(), **changes)


def preflight_error(*arguments) -> str | None:
    """Return the obstacles on a host, one per line; None if there are none."""
    return "\n".join(preflight_errors(*arguments)) or None
