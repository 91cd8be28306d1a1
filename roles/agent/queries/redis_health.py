"""Checks that Redis accepts the app's writes, and reports evictions."""

import re
from contextlib import suppress
from typing import NamedTuple

from roles.agent.health.of_redis import RedisHealth
from roles.agent.health.symptoms import NO_ANSWER, Symptom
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


def main(
    machine: Machine, layout: RedisLayout, app: RedisApp, asked: RedisHealthQuery
) -> RedisHealth:
    host, key = RedisHost(machine, layout), f"{asked.session_namespace}{SESSIONS}health:check"
    as_app = host.as_app(app, host.endpoint())
    try:
        reply, _ = as_app.ask_all([("HMSET", key, "a", "b"), ("DEL", key)])
    except UnreachableError:
        return RedisHealth(redis_symptoms=(_no_answer(host),))
    is_rejected = isinstance(reply, RejectedError)
    outage = _rejection(host, reply.code, asked.replicas) if is_rejected else ()
    evictions = _evictions(host)
    return RedisHealth(
        redis_accepts_writes=not is_rejected,
        redis_evicts=bool(evictions),
        redis_symptoms=(*outage, *evictions),
    )


def _rejection(host: RedisHost, code: str, replicas: int) -> tuple[Symptom, ...]:
    if code not in REFUSALS:
        return (_no_answer(host),)
    # With several Redis hosts, only the primary has to accept writes.
    if code == "READONLY" and replicas:
        return ()
    return (Symptom("redis", is_down=True, sentence=f"Redis refuses writes ({code})"),)


def _no_answer(host: RedisHost) -> Symptom:
    log, sentence = host.layout.redis_log, NO_ANSWER
    if re.search(DAMAGED, "\n".join(host.log_end(log, 20))):
        sentence += (
            f", because its data is damaged: read {log}, and `session-cluster docs operating`"
        )
    return Symptom("redis", is_down=True, sentence=sentence)


def _evictions(host: RedisHost) -> tuple[Symptom, ...]:
    redis, layout, now = host.redis(), host.layout, int(host.machine.clock.now())
    if not (info := redis.info()):
        return ()
    total = total_evictions(info, redis.attempt("GET", layout.redis_evictions_key))
    record = next_record(
        parse_record(host.files.text(layout.redis_evictions_file)), info, total, now
    )
    # A concurrent check may be writing the same file.
    with suppress(OSError):
        host.files.write(layout.redis_evictions_file, record.text(), 0o644)
    if not record.recent:
        return ()
    sentence = (
        f"Redis has evicted {record.recent} sessions or other expiring keys within the last "
        f"{(now - record.since) // 60 + 1} min, at its memory limit of {record.limit // 2**20} MB: "
        "raise redis_memory_percent, or add memory to the host, and deploy"
    )
    return (Symptom("redis", is_down=False, sentence=sentence),)
