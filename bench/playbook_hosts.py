"""The variables of bench/ansible/site.yml, taken from hosts that the kit has deployed."""

from collections.abc import Mapping
from dataclasses import asdict
from pathlib import Path, PurePosixPath

from bench.end_state import EndState
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS
from roles.engine.member import Member
from roles.lb.files import lb_paths
from roles.profile import Profile
from roles.redis.files import service_files
from session_cluster.commands.deploy.hosts import missing_packages
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.paths import Paths

Variables = dict[str, object]


def placed_paths(cluster: Cluster, member: Member) -> list[str]:
    """Return the folders, files and links of a host that the kit creates or changes."""
    paths, result = cluster.settings.paths, list[str]()
    result += [_folder(_folder(paths.needrestart_file)), _folder(paths.needrestart_file)]
    result += [paths.needrestart_file]
    if member in cluster.lb:
        result += _wanted_by("nginx.service", paths.hold_unit_file)
        result += _wanted_by("timers.target", paths.log_limit_timer)
        result += [_folder(paths.error_pages), paths.error_pages, _folder(Paths.nginx_unit_options)]
        result += [
            *lb_paths(cluster.settings),
            Paths.nginx_conf,
            Paths.nginx_shutdown_file,
            paths.site_link,
            _folder(Paths.needrestart_hook),
            Paths.needrestart_hook,
        ]
    if member in cluster.app:
        result += [paths.home, paths.releases, paths.configuration]
        result += [paths.environment_file, paths.properties_file, paths.unit_file, paths.current]
        result += _slot_paths(paths)
    if member in cluster.redis:
        result += [
            _folder(Paths.redis_unit_options),
            Paths.redis_conf,
            Paths.redis_settings,
            Paths.redis_users,
            Paths.sysctl_of_redis,
        ]
        result += [
            Paths.redis_unit_options,
            Paths.redis_admin_password_file,
            paths.redis_password_file,
        ]
        result += service_files(paths)
        result += _wanted_by("redis-server.service", Paths.redis_service_unit_file)
    return result


def _wanted_by(other: str, unit_file: str) -> list[str]:
    """Return the folder and the link that enable a unit for another one."""
    wants = f"/etc/systemd/system/{other}.wants"
    return [wants, f"{wants}/{PurePosixPath(unit_file).name}"]


def _slot_paths(paths: Paths) -> list[str]:
    """Return the paths of the one slot that restarts in place use."""
    unit, systemd = paths.slot_unit_file("blue"), _folder(_folder(paths.slot_options))
    own = (f"{unit}.d/{name}.conf" for name in ("00-release", "10-mounts"))
    drop_ins = [paths.slot_options, paths.unit_options, *own]
    return [
        *(_folder(systemd), systemd, *map(_folder, drop_ins), *drop_ins),
        *(unit, f"{paths.slot_unit_file('')}.d", paths.supervisor_unit_file, paths.sum_unit_file),
        *(f"{paths.configuration}/blue{end}" for end in (".env", ".yml", "-slot.env")),
        *(_folder(paths.loader_jar), paths.loader_jar, paths.library_jar),
        _slot_record(paths),
    ]


def _slot_record(paths: Paths) -> str:
    return f"{paths.slots}/blue/checked/record"


def host_variables(
    cluster: Cluster, member: Member, state: EndState, profile: Profile, sources: Path
) -> Variables:
    """Return a host's variables for a profile; its files are copied from `sources`."""
    found = {path: state.entries.get(path) for path in placed_paths(cluster, member)}
    wanted: dict[str, list[Variables]] = {"folder": [], "file": [], "link": []}
    for path, entry in found.items():
        if entry:
            waits = _waits(cluster, path, profile)
            more = {"target": entry.content, "source": f"{sources}{path}", "waits": waits}
            wanted[entry.kind].append(asdict(entry) | more | {"path": path})
    if member in cluster.lb:
        wanted["link"].append({"path": Paths.default_site_link, "waits": False})
    if member in cluster.app:
        # A slot starts only if it has a record, and the verification finds it through the link.
        paths = cluster.settings.paths
        record = _slot_record(paths)
        own: Variables = {"owner": "root", "group": "root", "waits": False}
        wanted["folder"].append(own | {"path": _folder(record), "mode": "700"})
        wanted["file"].append(own | {"path": record, "mode": "600", "source": f"{sources}{record}"})
        wanted["link"].append(own | {"path": f"{paths.slots}/active", "target": "blue"})
    return {
        "packages": missing_packages(cluster, member, set()),
        "folders": wanted["folder"],
        "files": wanted["file"],
        "links": wanted["link"],
        "server": f"{member.url_address}:{cluster.settings.app_port}",
        "service": _service(cluster, member),
    }


def common_variables(cluster: Cluster, release: str, jar: Path) -> Variables:
    """Return the variables of all hosts."""
    settings, paths = cluster.settings, cluster.settings.paths
    incoming = f"{paths.releases}/incoming.jar"
    return {
        "app_name": settings.app_name,
        "home": paths.home,
        "upstream_file": paths.upstream_file,
        "jar": str(jar),
        "incoming": incoming,
        "release_folder": paths.release(release),
        "unpacking": {
            "app_name": settings.app_name,
            "incoming": incoming,
            "release_folder": paths.release(release),
            "java": settings.java_command or "java",
            "SPRING_PROFILES_ACTIVE": settings.spring_profiles,
            "SPRING_AUTOCONFIGURE_EXCLUDE": ",".join(REDIS_AUTO_CONFIGURATIONS),
            "SERVER_PORT": "0",
        },
    }


def _waits(cluster: Cluster, path: str, profile: Profile) -> bool:
    """Return whether a file must only be installed during or after the rollout.

    Round robin must wait until every server keeps its sessions in Redis.
    """
    paths = cluster.settings.paths
    if path == paths.upstream_file:
        return profile == "clustered"
    rolled = (paths.environment_file, paths.properties_file, paths.unit_file, paths.current)
    return path in rolled


def _service(cluster: Cluster, member: Member) -> str:
    if member in cluster.lb:
        return "nginx"
    return cluster.settings.app_name if member in cluster.app else "redis-server"


def _folder(path: str) -> str:
    return str(PurePosixPath(path).parent)


def inventory(
    cluster: Cluster, common: Variables, hosts: Mapping[str, Variables]
) -> dict[str, object]:
    """Return Ansible's inventory with the kit's groups."""
    groups = {"lb": cluster.lb, "app": cluster.app, "redis": cluster.redis}
    children = {
        group: {"hosts": {member.name: hosts[member.name] for member in members}}
        for group, members in groups.items()
    }
    return {"all": {"vars": common, "children": children}}
