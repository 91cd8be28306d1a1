"""The reply of queries/redis_health.py."""

from dataclasses import dataclass

from roles.agent.health.symptoms import Symptom


@dataclass(frozen=True, kw_only=True)
class RedisHealth:
    """What the health checks of a Redis have found."""

    redis_accepts_writes: bool = False
    redis_evicts: bool = False
    redis_symptoms: tuple[Symptom, ...] = ()
