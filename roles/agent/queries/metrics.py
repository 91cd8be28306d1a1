"""Prints a host's facts (its state, as collected by the kit) as Prometheus text metrics."""

from collections.abc import Iterator
from typing import NamedTuple

from roles.agent.facts import ReportedFacts, facts_in
from roles.agent.health.judging import Expected, health_of, warnings_in
from roles.agent.health.of_redis import RedisHealth
from roles.agent.machine.machine import Machine
from roles.agent.redis.facts import InstalledRedis
from roles.agent.slots.facts import DeployedApp

# write_metrics.sh passes the facts on this file descriptor.
FACTS = "/dev/fd/3"
HELP = {
    "written_timestamp_seconds": "When these metrics were written.",
    "warnings": "A disk is filling, Java was replaced, or the host has repaired something.",
    "role_needed": "1 for each role of the site.",
    "up": "1 if the service is healthy.",
    "degraded": "1 if some visitors get errors, or a slot keeps crashing.",
    "drift": "1 if the host differs from its last deploy.",
    "sessions": "Sessions in Redis, or in the memory of an app server.",
    "certificate_expiry_timestamp_seconds": "The end of the certificate.",
    "servers": "App servers in the upstream.",
    "servers_in_rotation": "App servers that are not marked down.",
    "redis_accepts_writes": "1 on a primary that does.",
    "redis_memory_bytes": "The memory that Redis uses.",
    "redis_memory_limit_bytes": "Above this, Redis evicts sessions.",
    "redis_evicting": "1 if Redis has recently evicted sessions: raise redis_memory_percent.",
    "redis_replicas": "Replicas that follow this primary.",
    "redis_replicas_expected": "Replicas in the inventory.",
    "backup_timestamp_seconds": "The last backup; 0 is none.",
    "backup_max_age_seconds": "When a backup is overdue; 0 is never.",
    "backup_failed": "1 if the last backup or its test failed.",
}


class MonitoredSite(NamedTuple):
    """The details of the site that appear in the metrics.

    `app_name` and `site` become labels. `roles` lists this host's roles, such as "lb app", and
    `needed_roles` lists all roles that the site needs.

    `backup_hours` is the maximum age of a backup, or "" on a host without backups.
    """

    app_name: str
    site: str
    roles: str
    needed_roles: str
    backup_hours: str


class Sample(NamedTuple):
    """One sample of a metric. An unknown `value` is "" or None, and is not printed."""

    name: str
    value: float | str | None
    role: str = ""


def main(machine: Machine, site: MonitoredSite, expected: Expected) -> None:
    facts = ReportedFacts(facts_in(machine.files.text(FACTS).split("\n")))
    known = [each for each in samples(facts, site, expected) if each.value not in ("", None)]
    for name in dict.fromkeys(each.name for each in known):
        metric = f"session_cluster_{name}"
        machine.say(f"# HELP {metric} {HELP[name]}\n# TYPE {metric} gauge")
        for _, value, role in (each for each in known if each.name == name):
            labels = f'app="{site.app_name}",site="{site.site}"' + (
                f',role="{role}"' if role else ""
            )
            machine.say(f"{metric}{{{labels}}} {int(value) if isinstance(value, bool) else value}")


def samples(facts: ReportedFacts, site: MonitoredSite, expected: Expected) -> Iterator[Sample]:
    roles = site.roles.split()
    yield Sample("written_timestamp_seconds", facts["now"])
    yield Sample("warnings", len(warnings_in(facts)))
    yield from (Sample("role_needed", 1, role) for role in site.needed_roles.split())
    for role in roles:
        health = health_of(role, facts, expected)
        yield Sample("up", not health.main_problem, role)
        yield Sample("degraded", any(not each.is_down for each in health.symptoms), role)
        yield Sample("drift", bool(health.drift), role)
        yield Sample("certificate_expiry_timestamp_seconds", facts[f"{role}_expiry"], role)
    if "lb" in roles:
        servers = facts.all("upstream")
        yield Sample("servers", len(servers))
        yield Sample("servers_in_rotation", sum(each.endswith(" up") for each in servers))
    app = facts.reply(DeployedApp)
    if "app" in roles and not app.profile.in_redis:
        yield Sample("sessions", app.sessions_in_memory, "app")
    if "redis" in roles:
        yield from _redis_samples(facts, expected)
    if site.backup_hours:
        yield Sample("backup_timestamp_seconds", facts["backup_time"] or 0)
        # No backup is overdue on a site that has never made or tried one.
        hours = float(site.backup_hours) if facts["backup_time"] or facts["backup_error"] else 0
        yield Sample("backup_max_age_seconds", round(3600 * hours))
        yield Sample("backup_failed", bool(facts["backup_error"]))


def _redis_samples(facts: ReportedFacts, expected: Expected) -> Iterator[Sample]:
    redis, health = facts.reply(InstalledRedis), facts.reply(RedisHealth)
    yield Sample("redis_accepts_writes", health.redis_accepts_writes)
    yield Sample("redis_memory_bytes", redis.redis_used_bytes)
    if redis.redis_used_bytes is not None:
        yield Sample("redis_memory_limit_bytes", redis.redis_limit_bytes)
    yield Sample("redis_evicting", health.redis_evicts)
    yield Sample("redis_replicas_expected", expected.replicas)
    if redis.redis_replication and redis.redis_replication.is_primary:
        yield Sample("redis_replicas", redis.redis_online_replicas)
        yield Sample("sessions", redis.sessions_in_redis, "redis")
