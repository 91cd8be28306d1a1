"""Computes a host's health and configuration drift, as a pure function of the host's facts.

The commands `status` and `verify` use this module on the control machine. The systemd timer that
writes Prometheus metrics uses this module on the host. The facts are the lines that
session_cluster/shared/run/scripts/facts.sh prints.
"""

from base64 import b64decode
from collections.abc import Iterator, Sequence
from itertools import permutations
from typing import NamedTuple

from roles.agent.facts import ReportedFacts
from roles.agent.health.of_redis import RedisHealth
from roles.agent.health.symptoms import (
    NO_ANSWER,
    NOT_READY,
    NOT_SERVING,
    Symptom,
    Symptoms,
    parse_warning,
)
from roles.agent.hold.backends import UpstreamEntry, backends_in
from roles.agent.redis.facts import FoundReplication, InstalledRedis
from roles.agent.slots.facts import DeployedApp

REDIS_ROOM_UNIT = "session-cluster-redis-room.service"


class Expected(NamedTuple):
    """The settings that a host's health depends on."""

    own_address: str
    virtual_ip: str
    tls: str
    replicas: int


class Health(NamedTuple):
    """The problems of a host in one role (lb, app or redis). An empty field means no problem."""

    # Why the host serves no visitors.
    outage: str
    # Why the host could not take over in a failover.
    failover_problem: str
    # The problems that the health checks have found.
    symptoms: Sequence[Symptom]
    # How the host differs from its last deploy.
    drift: Sequence[str]

    @property
    def main_problem(self) -> str:
        return self.outage or self.failover_problem

    @property
    def problems(self) -> list[str]:
        found = (self.main_problem, *(each.sentence for each in self.symptoms), *self.drift)
        return list(dict.fromkeys(filter(None, found)))


def health_of(role: str, facts: ReportedFacts, expected: Expected) -> Health:
    found = [each for reply in facts.replies(Symptoms) for each in reply.found]
    found += facts.reply(RedisHealth).redis_symptoms
    symptoms = [each for each in found if each.role == role]
    outage = next((each.sentence for each in symptoms if each.is_down), "") or _outage(role, facts)
    failover_problem = _failover_problem(role, facts, expected)
    return Health(outage, failover_problem, symptoms, list(_drift(role, facts, expected)))


def warnings_in(facts: ReportedFacts) -> tuple[str, ...]:
    return (*facts.reply(DeployedApp).slot_warnings, *map(parse_warning, facts.all("warning")))


def is_other_certificate(served: bytes | None, installed: bytes | None) -> bool:
    """Return whether two PEM chains begin with different certificates; False if either is empty."""
    first, second = (
        b"".join((pem or b"").split()).partition(b"-----END")[0] for pem in (served, installed)
    )
    return bool(first and second) and first != second


def _outage(role: str, facts: ReportedFacts) -> str:
    if role == "lb":
        return "" if _serves_site(facts) else NOT_SERVING
    if role == "app":
        return "" if facts.reply(DeployedApp).answered == 200 else NOT_READY
    redis = facts.reply(InstalledRedis)
    if not redis.redis_answers or not redis.redis_replication:
        return NO_ANSWER
    follows = redis.redis_replication.is_primary or redis.redis_replication.link_is_up
    return "" if follows else "Redis does not follow the primary"


def _serves_site(facts: ReportedFacts) -> bool:
    """Return whether nginx runs, has the site enabled, and has a usable upstream server.

    A server that the kit is restarting counts as usable, although it is marked `down` in the
    upstream block. Requests for that server do not fail: nginx delays them until the restart ends.
    """
    has_server = any(each.endswith(" up") for each in facts.all("upstream"))
    is_enabled = facts["nginx"] == "active" and bool(facts["site_enabled"])
    return is_enabled and (has_server or any(each.held_by for each in _backends(facts)))


def _backends(facts: ReportedFacts) -> list[UpstreamEntry]:
    return backends_in("".join(f"# Backend: {line}\n" for line in facts.all("backend")))


def _contested_hosts(facts: ReportedFacts) -> list[str]:
    """Return the app servers that share a session ID prefix with another server."""
    pairs = permutations(_backends(facts), 2)
    return sorted({a.host for a, b in pairs if a.host != b.host and {*a.prefixes} & {*b.prefixes}})


def _failover_problem(role: str, facts: ReportedFacts, expected: Expected) -> str:
    if role == "lb" and expected.virtual_ip and facts["keepalived"] != "runs":
        return "keepalived does not run"
    if role == "redis" and expected.replicas:
        redis = facts.reply(InstalledRedis)
        if redis.sentinel_primary != _primary_of(redis.redis_replication, expected):
            return "Sentinel is down, or names another primary"
    return ""


def _primary_of(replication: FoundReplication | None, expected: Expected) -> str | None:
    if replication is None:
        return None
    return expected.own_address if replication.is_primary else replication.primary_address


def _drift(role: str, facts: ReportedFacts, expected: Expected) -> Iterator[str]:
    if role == "lb":
        yield from _lb_drift(facts, expected)
    elif role == "app":
        yield from _app_drift(facts)
    else:
        yield from _redis_drift(facts.reply(InstalledRedis))
    if (facts["firewall_files"] or facts["port_filter_files"]) and not facts["firewall_loaded"]:
        yield "the firewall is not what the last deploy loaded"


def _lb_drift(facts: ReportedFacts, expected: Expected) -> Iterator[str]:
    if is_other_certificate(b64decode(facts["shown_certificate"]), b64decode(facts["certificate"])):
        yield "nginx has not loaded its new certificate: deploy again"
    if expected.tls == "acme" and facts["certificate"] and not facts["acme_renews"]:
        yield "its certificate is not renewed (certbot.timer)"
    if stopped_keepalived := _failover_problem("lb", facts, expected):
        yield stopped_keepalived
    if facts["lb_installed"] not in ("", facts["lb_loaded"]):
        yield "nginx' files are not what the last deploy loaded"
    if hosts := _contested_hosts(facts):
        yield f"nginx routes the same session IDs to {' and '.join(hosts)}: deploy again"
    if facts["lacks_hold"]:
        yield "the service that holds requests does not run"
    if facts["lb_installed"] and not facts["site_enabled"]:
        yield "the site is not enabled"


def _app_drift(facts: ReportedFacts) -> Iterator[str]:
    app = facts.reply(DeployedApp)
    if app.healthy not in (None, app.fingerprint):
        yield "its files are not what the last deploy left"
    if app.exposed:
        yield "other users can read its environment or its properties"
    if app.active and not app.slot("active").is_fresh:
        yield "the app's files have changed since its JVM started"
    if app.release not in (None, *app.whole):
        yield f"release {app.release} has missing or modified files"
    if facts["old_app"] and facts["adoption"] == "done" and not facts["old_draining"]:
        yield "the app from before the adoption still runs: deploy again"


def _redis_drift(redis: InstalledRedis) -> Iterator[str]:
    if redis.redis not in (None, redis.redis_files):
        yield "Redis' files are not what the last deploy loaded"
    if redis.redis_service == "stopped":
        yield (
            f"{REDIS_ROOM_UNIT} does not run: caches may take the sessions' memory, "
            "and a failover may lose writes"
        )
    if redis.rotates_passwords:
        yield (
            "a rotation of the Redis passwords is unfinished, so the old passwords are still valid"
        )
