"""Write variants of the lab's inventory. Each function returns the file's path."""

import sys

from lab.commands import LAB_INVENTORY
from lab.engine import engine
from lab.network import visitor_addresses
from lab.topology import PROJECT
from tests.lab import leaving_by


def _with_lines(folder, *lines):
    inventory = folder / "lab.py"
    text = (PROJECT / LAB_INVENTORY).read_text(encoding="utf-8")
    start = f"import sys\nsys.path.insert(0, {str(PROJECT)!r})"
    inventory.write_text("\n".join([start, text, *lines, ""]))
    return inventory


def _keeping(group, names):
    return f"{group} = [host for host in {group} if host[0] in {names!r}]"


def with_hosts(folder, *names):
    return _with_lines(folder, *(_keeping(group, names) for group in ("lb", "app", "redis")))


def with_one_redis_host(folder, name):
    return _with_lines(folder, _keeping("redis", [name]))


def with_changing_source(folder, rig):
    """Make the first SSH connection to each host from one address, and later ones from another.

    The first address is returned too.
    """
    first, later, *_ = visitor_addresses(engine().networks.get(rig.topology.name), "ipv4")
    proxy_command = f"{sys.executable} {leaving_by.__file__} {folder} {first} {later} %h %p"
    config = folder / "config"
    config.write_text(f"Host *\n    ProxyCommand {proxy_command}\n")
    use_proxy = f"for _, data in lb + app + redis: data['ssh_config_file'] = {str(config)!r}"
    return _with_lines(folder, use_proxy), first
