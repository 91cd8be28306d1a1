"""The facts about a Redis or Sentinel that the kit didn't set up."""

import re
from collections.abc import Iterator

from roles.agent.machine.connections import Endpoint
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import Redis
from roles.agent.redis.facts import FoundRedis
from roles.agent.redis.host import DEFAULT_PORT, LOOPBACK, RedisHost, value_in, values_in
from roles.agent.slots.names import PORT_OPTION

MARK = "Made by the deploy"
# An empty Redis also leaves files when it stops, but none above this size.
EMPTY_BYTES = 200
PACKAGES_PRIMARY = "mymaster 127.0.0.1 6379 2"
TRAFFIC_COUNTERS = ("expired_keys", "keyspace_hits", "keyspace_misses")


def redis_version(host: RedisHost) -> str | None:
    if not host.files.exists(host.layout.redis_conf):
        return None
    shown = host.machine.commands.output(host.layout.redis_server, "--version")
    return next(iter(re.findall(r" v=([\d.]+)", shown)), None)


def found_redis(host: RedisHost) -> tuple[FoundRedis | None, str | None]:
    """Return a Redis that the kit didn't set up, and its data folder if it answers."""
    machine, layout = host.machine, host.layout
    conf = host.files.text(layout.redis_conf)
    if not host.files.exists(layout.redis_conf) or re.search(f"(?m)^# {MARK}", conf):
        return None, None
    if not machine.systemd.is_active(layout.redis_server):
        has_data = _has_data(machine, value_in(conf, "dir") or layout.redis_data_folder)
        return FoundRedis("stopped", 0, ()) if has_data else None, None
    port = int(next(reversed(values_in(conf, "port")), DEFAULT_PORT))
    redis = host.as_admin(Endpoint(LOOPBACK, port))
    if not (info := redis.info()):
        return FoundRedis("closed", 0, ()), None
    return _usage(machine, redis, info), redis.config("dir").get("dir")


def _has_data(machine: Machine, folder: str) -> bool:
    search = ("-type", "f", "-size", f"+{EMPTY_BYTES}c", "-print", "-quit")
    return bool(machine.commands.output("find", folder, *search))


def _usage(machine: Machine, redis: Redis, info: dict[str, str]) -> FoundRedis:
    databases = " ".join(value for name, value in info.items() if re.fullmatch(r"db\d+", name))
    others = (each for each in redis.clients() if not each["cmd"].startswith("client"))
    jvms = machine.commands.output("pgrep", "-a", "-x", "java").splitlines()
    return FoundRedis(
        state="runs",
        keys=sum(map(int, re.findall(r"\bkeys=(\d+)", databases))),
        clients=tuple(sorted({each["addr"].rpartition(":")[0] for each in others})),
        has_traffic=any(info.get(name, "0") != "0" for name in TRAFFIC_COUNTERS),
        has_jvm=any(PORT_OPTION not in each for each in jvms),
    )


def found_settings(host: RedisHost) -> Iterator[str]:
    files, layout = host.files, host.layout
    is_own = any(MARK in files.text(each) for each in (layout.redis_conf, layout.redis_settings))
    if files.exists(layout.redis_conf) and not is_own:
        if not _is_packaged(host.machine, layout.redis_server, layout.redis_conf):
            yield layout.redis_conf
        if files.exists(layout.redis_users):
            yield layout.redis_users
    if is_customised_sentinel(files.text(layout.sentinel_conf)):
        yield layout.sentinel_conf


def _is_packaged(machine: Machine, package: str, path: str) -> bool:
    checksum = machine.commands.output("md5sum", path).partition(" ")[0]
    listed = machine.commands.output("dpkg-query", "-W", "-f", r"${Conffiles}\n", package)
    return f" {path} {checksum}" in listed


def is_customised_sentinel(conf: str) -> bool:
    """Sentinel rewrites even an unedited file, so only other servers than the package's count."""
    servers = re.findall("^sentinel (?:monitor|known-).*", conf, re.MULTILINE)
    return MARK not in conf and any(not each.endswith(PACKAGES_PRIMARY) for each in servers)
