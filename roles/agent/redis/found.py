"""The facts about a Redis or Sentinel that the kit didn't set up."""

import re

from roles.agent.facts import Facts
from roles.agent.machine.connections import Endpoint
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import Redis
from roles.agent.redis.host import DEFAULT_PORT, LOOPBACK, RedisHost, value_in, values_in
from roles.agent.slots.names import PORT_OPTION

MARK = "Made by the deploy"
# An empty Redis also leaves files when it stops, but none above this size.
EMPTY_BYTES = 200
PACKAGES_PRIMARY = "mymaster 127.0.0.1 6379 2"


def found_redis(host: RedisHost) -> Facts:
    machine, layout = host.machine, host.layout
    if not host.files.exists(layout.redis_conf):
        return
    shown = machine.commands.output(layout.redis_server, "--version")
    yield from (("redis_version", each) for each in re.findall(r" v=([\d.]+)", shown))
    conf = host.files.text(layout.redis_conf)
    if re.search(f"(?m)^# {MARK}", conf):
        return
    if machine.systemd.is_active(layout.redis_server):
        port = int(next(reversed(values_in(conf, "port")), DEFAULT_PORT))
        yield from _usage(machine, host.as_admin(Endpoint(LOOPBACK, port)))
    elif _has_data(machine, value_in(conf, "dir") or layout.redis_data_folder):
        yield "found_redis", "stopped"


def _has_data(machine: Machine, folder: str) -> bool:
    search = ("-type", "f", "-size", f"+{EMPTY_BYTES}c", "-print", "-quit")
    return bool(machine.commands.output("find", folder, *search))


def _usage(machine: Machine, redis: Redis) -> Facts:
    if not (info := redis.info()):
        yield "found_redis", "closed"
        return
    yield "found_redis", "runs"
    databases = " ".join(value for name, value in info.items() if re.fullmatch(r"db\d+", name))
    yield "found_keys", sum(map(int, re.findall(r"\bkeys=(\d+)", databases)))
    yield "found_folder", redis.config("dir").get("dir")
    yield (
        "found_traffic",
        any(
            info.get(name, "0") != "0"
            for name in ("expired_keys", "keyspace_hits", "keyspace_misses")
        ),
    )
    jvms = machine.commands.output("pgrep", "-a", "-x", "java").splitlines()
    yield "found_jvm", any(PORT_OPTION not in each for each in jvms)
    others = (each for each in redis.clients() if not each["cmd"].startswith("client"))
    addresses = {each["addr"].rpartition(":")[0] for each in others}
    yield from (("found_client", address) for address in sorted(addresses))


def found_settings(host: RedisHost) -> Facts:
    files, layout = host.files, host.layout
    is_own = any(MARK in files.text(each) for each in (layout.redis_conf, layout.redis_settings))
    if files.exists(layout.redis_conf) and not is_own:
        if not _is_packaged(host.machine, layout.redis_server, layout.redis_conf):
            yield "found_settings", layout.redis_conf
        if files.exists(layout.redis_users):
            yield "found_settings", layout.redis_users
    if is_customised_sentinel(files.text(layout.sentinel_conf)):
        yield "found_settings", layout.sentinel_conf


def _is_packaged(machine: Machine, package: str, path: str) -> bool:
    checksum = machine.commands.output("md5sum", path).partition(" ")[0]
    listed = machine.commands.output("dpkg-query", "-W", "-f", r"${Conffiles}\n", package)
    return f" {path} {checksum}" in listed


def is_customised_sentinel(conf: str) -> bool:
    """Sentinel rewrites even an unedited file, so only other servers than the package's count."""
    servers = re.findall("^sentinel (?:monitor|known-).*", conf, re.MULTILINE)
    return MARK not in conf and any(not each.endswith(PACKAGES_PRIMARY) for each in servers)
