"""Checks that Redis accepts the app's writes, and reports evictions."""

import re
from contextlib import suppress
from typing import NamedTuple

from roles.agent.facts import Facts, say_facts
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import RejectedError, UnreachableError
from roles.agent.redis.evictions import next_record, parse_record, total_evictions
from roles.agent.redis.host import RedisHost
from roles.agent.redis.layout import RedisApp, RedisLayout
from roles.agent.redis.sessions import SESSIONS

REFUSALS = ("READONLY", "MISCONF", "OOM", "NOREPLICAS", "NOPERM", "BUSY")
DAMAGED = "redis-check-aof|AOF loading aborted|Invalid AOF"


class RedisHealthQuery(NamedTuple):
    """Where the app may write, and how many replicas the site has."""

    session_namespace: str
    replicas: int


def main(machine: Machine, layout: RedisLayout, app: RedisApp, asked: RedisHealthQuery) -> None:
    say_facts(machine, _health_facts(RedisHost(machine, layout), app, asked))


def _health_facts(host: RedisHost, app: RedisApp, asked: RedisHealthQuery) -> Facts:
    key, as_app = (
        f"{asked.session_namespace}{SESSIONS}health:check",
        host.as_app(app, host.endpoint()),
    )
    try:
        reply, _ = as_app.ask_all([("HMSET", key, "a", "b"), ("DEL", key)])
    except UnreachableError:
        yield "symptom", _no_answer(host)
        return
    if not isinstance(reply, RejectedError):
        yield "redis_accepts_writes", True
    elif reply.code not in REFUSALS:
        yield "symptom", _no_answer(host)
    # With several Redis hosts, only the primary has to accept writes.
    elif not (reply.code == "READONLY" and asked.replicas):
        yield "symptom", f"down redis refuses_writes {reply.code}"
    yield from _evictions(host)


def _no_answer(host: RedisHost) -> str:
    log = host.layout.redis_log
    is_damaged = re.search(DAMAGED, "\n".join(host.log_end(log, 20)))
    return f"down redis no_answer_damaged {log}" if is_damaged else "down redis no_answer"


def _evictions(host: RedisHost) -> Facts:
    redis, layout, now = host.redis(), host.layout, int(host.machine.clock.now())
    if not (info := redis.info()):
        return
    total = total_evictions(info, redis.attempt("GET", layout.redis_evictions_key))
    record = next_record(
        parse_record(host.files.text(layout.redis_evictions_file)), info, total, now
    )
    # A concurrent check may be writing the same file.
    with suppress(OSError):
        host.files.write(layout.redis_evictions_file, record.text(), 0o644)
    if record.recent:
        minutes = (now - record.since) // 60 + 1
        yield "symptom", f"degraded redis evicts {record.recent} {minutes} {record.limit // 2**20}"
