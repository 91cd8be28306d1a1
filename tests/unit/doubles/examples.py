"""The example site, with the defaults of group_data/, and example surveys of its hosts."""

import ast
from collections.abc import Collection, Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path
from runpy import run_path
from typing import Any
from zipfile import ZipFile

from pyinfra.api.config import Config
from pyinfra.api.inventory import Inventory
from pyinfra.api.state import State

from roles.app.artifact import Artifact
from roles.cluster import GROUPS, Cluster, build_cluster
from roles.configuration.journeys import SMOKE_DEFAULTS, smoke_journey
from roles.configuration.validation import is_cluster_setting
from roles.engine.member import InventoryHost
from roles.lb.backends import Backend, Balancing
from roles.lb.nginx_features import HostNginx, host_nginx
from roles.lb.site import SiteState, render_site
from roles.lb.upstream import render_upstream
from roles.run import inventory as run_inventory
from roles.run.inventory import cluster_of
from roles.survey import HostSurvey, parse_survey

# The examples stand for runs that have read the kit's config.py.
run_inventory.are_readers_replaced = lambda: True
PROJECT = Path(__file__).parents[3]
INVENTORY = Path(__file__).parent / "site_inventory.py"
ARTIFACT = Artifact(Path("site.jar"), "0123456789abcdef" * 4, 20 * 2**20)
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

# The journey of the sample app.
UPLOAD = smoke_journey(SMOKE_DEFAULTS)
# Further survey lines: of a running app server, and of a load balancer that sends it requests.
RUNNING = [
    *("release 0ld", "sessions sticky", "active active", "answered 200", "port 8080"),
    *("sessions_in_memory 3", "healthy sum1"),
    *("blue_state active", "blue_revision 0ld.1", "blue_release 0ld", "blue_store sticky"),
    *("blue_id 0123456789", "blue_port 8080", "blue_process 7", "blue_listens yes"),
    *("blue_sessions 3", "blue_unsaveable 0"),
]
SENDING = ["nginx active", "site_enabled yes", "upstream 192.0.2.11:8080 up"]
# Of an app server that was updated from release 0ld to 2ew.
KEPT_REVISIONS = [
    *("history 0ld.1", "history 2ew.1", "revision 2ew.1", "installed 0ld", "installed 2ew"),
    *("kept 0ld.1 0ld sum1 clustered", "kept 2ew.1 2ew sum2 clustered"),
]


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


def inventory(**data: object) -> Inventory:
    """Return the example site's inventory; `data` is given on the command line."""
    found = run_path(str(INVENTORY))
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


def survey(**changes: Any) -> HostSurvey:
    """Return the survey of a newly installed host, with changes."""
    return replace(parse_survey(FRESH_HOST.splitlines()), **changes)


def nginx(**changes: Any) -> HostNginx:
    """Return nginx's features on a newly installed host, with changes."""
    return replace(host_nginx(survey()), **changes)


def backends(asked=None, store="clustered", down=()):
    """Return the active slot of each server."""
    asked = asked or cluster()
    return [
        Backend(f"{number:010}", address, store, "out" if server.name in down else "active")
        for number, server in enumerate(asked.app, start=1)
        for address in [f"{server.url_address}:{asked.settings.app_port}"]
    ]


def upstream_text(asked=None, balancing: Balancing = "round_robin", down=()):
    asked = asked or cluster()
    sticky_by = {"sticky_by": "cookie" if balancing == "cookie" else "address"}
    found = backends(asked, "clustered" if balancing == "round_robin" else "sticky", down)
    return render_upstream(asked.settings.model_copy(update=sticky_by), found)


def site_text(
    asked: Cluster | None = None,
    on: HostNginx | None = None,
    maintenance: bool = False,
    actuators: Collection[str] = (),
) -> str:
    """Return the nginx site of the first load balancer."""
    asked = asked or cluster()
    state = SiteState(maintenance, actuators)
    return render_site(asked, asked.lb[0], on or nginx(), state)


def write_jar(
    path: Path,
    manifest: str = "Main-Class: a.B\r\n",
    content: bytes = b"site",
    classes: Mapping[str, int] | None = None,
) -> Path:
    """Write a JAR that can be deployed, or one with another manifest.

    `classes` has the names of further class files, and the Java version that each is compiled for.
    """
    with ZipFile(path, "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", manifest)
        archive.writestr("site.class", content)
        for name, java in (classes or {}).items():
            archive.writestr(name, bytes.fromhex("cafebabe0000") + bytes([0, 44 + java]) + b"rest")
    return path


def write_app(path: Path, *libraries: str, **files: str) -> Path:
    """Write a JAR with empty libraries, and with .properties files."""
    with ZipFile(write_jar(path), "a") as archive:
        for library in libraries:
            archive.writestr(f"BOOT-INF/lib/{library}.jar", "")
        for name, text in files.items():
            archive.writestr(f"BOOT-INF/classes/{name}.properties", text)
    return path
