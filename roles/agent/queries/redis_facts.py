"""Reports the facts about a host's Redis and Sentinel."""

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from roles.agent.machine.connections import CERTIFICATE
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import Redis, RedisError
from roles.agent.redis.facts import FoundRedisTls, FoundReplication, InstalledRedis, RedisUser
from roles.agent.redis.found import found_redis, found_settings, redis_version
from roles.agent.redis.hand_over import online_replicas
from roles.agent.redis.host import RedisHost, value_in
from roles.agent.redis.layout import RedisApp, RedisLayout
from roles.agent.redis.sessions import (
    SESSIONS,
    TIMEOUT_FIELD,
    expires_key,
    is_logged_out,
    session_keys,
)
from roles.agent.redis.users import is_rotating, user_lines
from roles.agent.slots.fingerprint import sum_of

# How many sessions are examined one by one. Redis lists them in a random order.
SAMPLE = 500
COUNT_SECONDS = 2


class RedisFactsQuery(NamedTuple):
    """The configured namespace, and the IDs of the kit's test sessions, separated by spaces."""

    session_namespace: str
    test_session_ids: str


def main(
    machine: Machine, layout: RedisLayout, app: RedisApp, asked: RedisFactsQuery
) -> InstalledRedis:
    host, files = RedisHost(machine, layout), machine.files
    found = _installed(host, app)
    if files.line(app.redis_password_file):
        found = replace(found, redis_files=host.installed_sum(), redis_service=_service(host))
        if host.as_app(app, host.endpoint()).attempt("PING") == "PONG":
            found = _with_sessions(replace(found, redis_answers=True), host, app, asked)
    if files.line(layout.redis_admin_password_file):
        found = _with_passwords(_with_info(found, host.redis().info()), host, app)
    if files.exists(layout.sentinel_password_file):
        port, primary = host.sentinel_conf().port, host.sentinel().primary_of(layout.redis_group)
        found = replace(found, sentinel_listens=port or None, sentinel_primary=primary or "-")
    return found


def _installed(host: RedisHost, app: RedisApp) -> InstalledRedis:
    files, layout = host.files, host.layout
    foreign, folder = found_redis(host)
    found = InstalledRedis(
        overcommits=_number(value_in(files.text(layout.sysctl_of_redis), "vm.overcommit_memory =")),
        redis_version=redis_version(host),
        redis=host.loaded_sum() or None,
        redis_tls=_tls(host, app) if files.exists(layout.redis_tls) else None,
        found_redis=foreign,
        found_folder=folder,
        found_settings=tuple(found_settings(host)),
    )
    if not (acl := files.text(layout.redis_users)):
        return found
    settings = "\n".join(map(files.text, (layout.redis_settings, layout.redis_conf)))
    memory = re.search(r"(?m)^maxmemory (\d+)mb$", settings)
    return replace(
        found,
        redis_listens=host.installed_port() or None,
        redis_memory_mb=int(memory[1]) if memory else None,
        redis_users=tuple(_user(name, line) for name, line in user_lines(acl).items()),
    )


def _user(name: str, line: str) -> RedisUser:
    patterns = (word for word in line.split() if word.startswith("~"))
    return RedisUser(name, tuple(each.removeprefix("~").removesuffix("*") for each in patterns))


def _number(text: str) -> int | None:
    return int(text) if text.isdecimal() else None


def _service(host: RedisHost) -> str | None:
    unit, paths = host.layout.redis_service_unit, host.layout.redis_service_files.split()
    if host.machine.systemd.is_active(unit):
        return sum_of(*map(host.files.text, paths))
    is_installed = any(path.endswith(unit) and host.files.exists(path) for path in paths)
    return "stopped" if is_installed else None


def _tls(host: RedisHost, app: RedisApp) -> FoundRedisTls:
    files, layout = host.files, host.layout
    paths, settings = layout.redis_tls_files.split(), host.tls_settings()
    # The file also has the private key.
    pem = files.text(file) if (file := value_in(settings, "tls-cert-file")) else ""
    return FoundRedisTls(
        files=sum_of(*map(files.text, paths)),
        protocols=files.line(f"{layout.redis_tls}/apps/{app.app_name}"),
        renews=any(path.endswith(".timer") and files.exists(path) for path in paths),
        port=_number(value_in(settings, "tls-port")),
        chain="".join(f"{each[0]}\n" for each in CERTIFICATE.finditer(pem)).encode(),
    )


def replication_in(info: dict[str, str]) -> FoundReplication:
    link_is_up = info.get("master_link_status") == "up"
    return FoundReplication(info["role"] == "master", info.get("master_host"), link_is_up)


def _with_info(found: InstalledRedis, info: dict[str, str]) -> InstalledRedis:
    if not info:
        return found
    expiring = re.search(r"\bexpires=(\d+)", info.get("db0", ""))
    return replace(
        found,
        redis_replication=replication_in(info),
        redis_online_replicas=len(online_replicas(info)),
        redis_used_bytes=int(info["used_memory"]),
        redis_limit_bytes=int(info["maxmemory"]),
        redis_expiring_keys=int(expiring[1]) if expiring else 0,
    )


def _with_sessions(
    found: InstalledRedis, host: RedisHost, app: RedisApp, asked: RedisFactsQuery
) -> InstalledRedis:
    """Count as the administrator, because the app's user may not list keys."""
    # The deployed namespace counts, because the setting may have changed since.
    prefixes = next((each.prefixes for each in found.redis_users if each.name == app.app_name), ())
    namespace = prefixes[0].removesuffix(":") if prefixes else asked.session_namespace
    with suppress(RedisError):
        redis, keys, clock = host.redis(), dict[str, None](), host.machine.clock
        deadline = clock.now() + COUNT_SECONDS
        for batch in redis.scan(f"{namespace}{SESSIONS}*"):
            if clock.now() > deadline:
                return found
            keys |= dict.fromkeys(batch)
        sessions = session_keys(keys, asked.test_session_ids.split())
        doubtful = [key for key in sessions if expires_key(key) not in keys]
        count = len(sessions) - _count_logged_out(redis, doubtful[:SAMPLE])
        found = replace(found, sessions_in_redis=count)
        sizes = redis.ask_all(("MEMORY", "USAGE", key, "SAMPLES", 0) for key in sessions[:SAMPLE])
        known = tuple(each for each in sizes if isinstance(each, int))
        found = replace(found, redis_session_bytes=known)
    return found


def _count_logged_out(redis: Redis, keys: Sequence[str]) -> int:
    return sum(map(is_logged_out, redis.ask_all(("HGET", key, TIMEOUT_FIELD) for key in keys)))


def _with_passwords(found: InstalledRedis, host: RedisHost, app: RedisApp) -> InstalledRedis:
    files, layout = host.files, host.layout
    shared = (app.redis_password_file, layout.sentinel_password_file)
    every_file = (*shared, layout.redis_admin_password_file)
    has_password = files.text(app.redis_password_file)
    return replace(
        found,
        redis_secrets=sum_of(*map(files.text, shared)) if has_password else None,
        rotates_passwords=any(is_rotating(files, each) for each in every_file),
    )
