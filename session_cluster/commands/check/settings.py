"""Builds the settings for the `check` command, which tests the app on the local machine.

The settings come from an inventory. Without an inventory, they are derived from the JAR in the same
way as in the `init` command.
"""

from collections.abc import Sequence
from dataclasses import replace
from os.path import expanduser
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from roles.agent.slots.names import second_port_of
from roles.app.artifact import Artifact, read_artifact
from roles.app.dependencies import missing_session_starters
from roles.app.settings import DEFAULT_PROFILE
from roles.engine.errors import RefusedError
from roles.engine.inventory_file import read_inventory
from roles.engine.member import Member
from roles.profile import Profile
from session_cluster.commands.check.messaging import (
    LocalPorts,
    replacement_notice,
    site_servers,
    without_servers,
)
from session_cluster.commands.check.processes import LOOPBACK, reserve, unused_port
from session_cluster.commands.check.scratch import safe_settings
from session_cluster.commands.init.app import actuator_port_property, is_fixed, own_profiles
from session_cluster.shared.cluster.cluster import GROUPS, Cluster, build_cluster
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.cluster.validation import refuse_own_data

SITE_NAME = "site.example"
PRODUCTION = "production.py"


def own_inventory() -> str:
    """Return the inventory that `init` has written to the current folder; "" if there is none.

    Raises RefusedError if there are several, and none is production.py.
    """
    files = (file for file in Path("group_data").glob("*.py") if file.stem not in ("all", *GROUPS))
    found = sorted(file.name for file in files if Path(file.name).is_file())
    if PRODUCTION in found:
        return PRODUCTION
    if len(found) > 1:
        raise RefusedError(
            f"This folder has the inventories {', '.join(found)}: choose one with --inventory."
        )
    return "".join(found)


def _artifact(jar: str) -> Artifact:
    return read_artifact(Path(expanduser(jar)).absolute())


def _read_site(jar: str | None, inventory: str, data: Sequence[str]) -> Cluster:
    """Read the site as a deploy does; raises RefusedError."""
    refuse_own_data(data)
    if jar:
        data = [*data, f"app_jar={_artifact(jar).path}"]
    if inventory:
        return build_cluster(read_inventory(inventory, data))
    artifact = _artifact(jar or "")
    profiles = own_profiles(artifact)
    host_data = {
        "session_profile": "sticky" if missing_session_starters(artifact) else "clustered",
        "spring_profiles": profiles if profiles and is_fixed(profiles) else None,
        "spring_properties": actuator_port_property(artifact, profiles or DEFAULT_PROFILE),
        "tls": "self_signed",
        "server_names": [SITE_NAME],
    }
    with TemporaryDirectory() as folder:
        file = Path(folder, "check.py")
        file.write_text(f"lb = app = redis = [{('192.0.2.1', host_data)!r}]\n", encoding="utf-8")
        return build_cluster(read_inventory(str(file), data))


def checked_site(
    jar: str | None, inventory: str, data: Sequence[str], allows: bool, mail_port: int
) -> Cluster:
    """Return the site, with its settings adjusted for the `check` command.

    Raises RefusedError if the app could use the deployed site's database. `allows` is true if the
    user passed --allow-database. The app's mail goes to `mail_port` on this machine.
    """
    # A --data option may replace the database URL. `safe_settings` needs the original URL too, to
    # recognise the deployed site's database. So read the site with and without such options.
    checked, site_data = _read_site(jar, inventory, data), _without_app_overrides(data)
    site = checked if site_data == [*data] else _read_site(jar, inventory, site_data)
    safe = safe_settings(site.settings, checked.settings, bool(inventory), allows)
    servers = site_servers(site.settings, checked.settings)
    for server in servers:
        click.echo(replacement_notice(server), err=True)
    ports = LocalPorts(mail=mail_port, closed=unused_port())
    return replace(checked, settings=without_servers(safe, servers, ports))


def _without_app_overrides(data: Sequence[str]) -> list[str]:
    """Return the --data options, except for the settings that can override a server's address."""
    overrides = ("spring_properties=", "app_environment=", "app_java_opts=")
    return [item for item in data if not item.startswith(overrides)]


def local_cluster(settings: Settings, profile: Profile, redis_port: int) -> Cluster:
    """Return a site that runs entirely on this machine.

    The first app server listens on app_port, and the second on `second_port_of(app_port)`.
    """
    # Use HTTPS if the site has TLS, or if the site is behind a proxy (the setting trusted_proxies),
    # because such a proxy usually terminates TLS.
    uses_tls = settings.uses_tls or settings.trusted_proxies
    local = {
        "session_profile": profile,
        "app_port": next(port for port in iter(unused_port, 0) if reserve(second_port_of(port))),
        "http_port": unused_port(),
        "https_port": unused_port(),
        "tls": "self_signed" if uses_tls else "off",
        "server_names": [settings.site_host or SITE_NAME],
        "redis_port": redis_port,
        **dict.fromkeys(("redis_address", "virtual_ip", "nginx_site"), ""),
        **dict.fromkeys(("redis_tls", "proxy_protocol"), False),
    }
    lb, first, second, redis = (Member(name, LOOPBACK) for name in ("lb", "app1", "app2", "redis"))
    return Cluster(settings.model_copy(update=local), (lb,), (first, second), (redis,))
