"""Prints the facts about a host's Redis and Sentinel, which roles/redis/facts.py parses."""

import re
from base64 import b64encode
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from roles.agent.facts import Facts, say_facts
from roles.agent.machine.connections import CERTIFICATE
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import Redis, RedisError
from roles.agent.redis.found import found_redis, found_settings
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
from roles.agent.redis.users import is_rotating, key_prefixes, user_lines
from roles.agent.slots.fingerprint import sum_of

# How many sessions are examined one by one. Redis lists them in a random order.
SAMPLE = 500
COUNT_SECONDS = 2


class RedisFactsQuery(NamedTuple):
    """The configured namespace, and the IDs of the kit's test sessions, separated by spaces."""

    session_namespace: str
    test_session_ids: str


def main(machine: Machine, layout: RedisLayout, app: RedisApp, asked: RedisFactsQuery) -> None:
    host, files = RedisHost(machine, layout), machine.files
    password = files.line(app.redis_password_file)
    say_facts(
        machine,
        [*_file_facts(host), *_tls_facts(host, app), *found_redis(host), *found_settings(host)],
    )
    if password:
        say_facts(machine, _service_facts(host))
    if password and host.as_app(app, host.endpoint()).attempt("PING") == "PONG":
        machine.say("redis_answers yes")
        with suppress(RedisError):
            say_facts(machine, _session_facts(host, app, asked))
    if files.line(layout.redis_admin_password_file):
        say_facts(machine, [*_info_facts(host.redis().info()), *_password_facts(host, app)])
    if files.exists(layout.sentinel_password_file):
        say_facts(machine, _sentinel_facts(host))


def _file_facts(host: RedisHost) -> Facts:
    files, layout = host.files, host.layout
    yield (
        "overcommits",
        value_in(files.text(layout.sysctl_of_redis), "vm.overcommit_memory =") or None,
    )
    yield "redis", host.loaded_sum() or None
    if not (acl := files.text(layout.redis_users)):
        return
    yield "redis_listens", host.installed_port() or None
    settings = "\n".join(map(files.text, (layout.redis_settings, layout.redis_conf)))
    yield from (
        ("redis_memory_mb", each) for each in re.findall(r"(?m)^maxmemory (\d+)mb$", settings)
    )
    for name, line in user_lines(acl).items():
        yield (
            "redis_user",
            " ".join([name, *(word for word in line.split() if word.startswith("~"))]),
        )


def _service_facts(host: RedisHost) -> Facts:
    layout, paths = host.layout, host.layout.redis_service_files.split()
    yield "redis_files", host.installed_sum()
    if host.machine.systemd.is_active(layout.redis_service_unit):
        yield "redis_service", sum_of(*map(host.files.text, paths))
    elif any(
        path.endswith(layout.redis_service_unit) and host.files.exists(path) for path in paths
    ):
        yield "redis_service", "stopped"


def _tls_facts(host: RedisHost, app: RedisApp) -> Facts:
    files, layout = host.files, host.layout
    if not files.exists(layout.redis_tls):
        return
    paths, settings = layout.redis_tls_files.split(), host.tls_settings()
    protocols = files.line(f"{layout.redis_tls}/apps/{app.app_name}")
    yield "redis_tls", f"{sum_of(*map(files.text, paths))} {protocols}"
    yield "redis_tls_renews", any(path.endswith(".timer") and files.exists(path) for path in paths)
    yield "redis_tls_listens", value_in(settings, "tls-port")
    # The file also has the private key.
    pem = files.text(file) if (file := value_in(settings, "tls-cert-file")) else ""
    chain = "".join(f"{each[0]}\n" for each in CERTIFICATE.finditer(pem))
    yield "redis_certificate", b64encode(chain.encode()).decode()


def replication_in(info: dict[str, str]) -> str:
    return " ".join(info.get(name, "") for name in ("role", "master_host", "master_link_status"))


def _info_facts(info: dict[str, str]) -> Facts:
    if not info:
        return
    yield "redis_replication", replication_in(info)
    yield "redis_online_replicas", len(online_replicas(info))
    yield "redis_used_bytes", info["used_memory"]
    yield "redis_limit_bytes", info["maxmemory"]
    yield from (
        ("redis_expiring_keys", each)
        for each in re.findall(r"\bexpires=(\d+)", info.get("db0", ""))
    )


def _session_facts(host: RedisHost, app: RedisApp, asked: RedisFactsQuery) -> Facts:
    """Count as the administrator, because the app's user may not list keys."""
    # The deployed namespace counts, because the setting may have changed since.
    prefixes = key_prefixes(
        user_lines(host.files.text(host.layout.redis_users)).get(app.app_name, "")
    )
    namespace = prefixes[0].removesuffix(":") if prefixes else asked.session_namespace
    redis, keys, clock = host.redis(), dict[str, None](), host.machine.clock
    deadline = clock.now() + COUNT_SECONDS
    for batch in redis.scan(f"{namespace}{SESSIONS}*"):
        if clock.now() > deadline:
            return
        keys |= dict.fromkeys(batch)
    sessions = session_keys(keys, asked.test_session_ids.split())
    doubtful = [key for key in sessions if expires_key(key) not in keys]
    yield "sessions_in_redis", len(sessions) - _count_logged_out(redis, doubtful[:SAMPLE])
    sizes = redis.ask_all(("MEMORY", "USAGE", key, "SAMPLES", 0) for key in sessions[:SAMPLE])
    yield (
        "redis_session_bytes",
        " ".join(str(each) for each in sizes if isinstance(each, int)) or None,
    )


def _count_logged_out(redis: Redis, keys: Sequence[str]) -> int:
    return sum(map(is_logged_out, redis.ask_all(("HGET", key, TIMEOUT_FIELD) for key in keys)))


def _password_facts(host: RedisHost, app: RedisApp) -> Facts:
    files, layout = host.files, host.layout
    shared = (app.redis_password_file, layout.sentinel_password_file)
    if files.text(app.redis_password_file):
        yield "redis_secrets", sum_of(*map(files.text, shared))
    yield (
        "rotates_passwords",
        any(is_rotating(files, each) for each in (*shared, layout.redis_admin_password_file)),
    )


def _sentinel_facts(host: RedisHost) -> Facts:
    yield "sentinel_listens", host.sentinel_conf().port or None
    yield "sentinel_primary", host.sentinel().primary_of(host.layout.redis_group) or "-"
