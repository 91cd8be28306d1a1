"""Clustered: every app server serves every session, because Redis stores them."""

from roles.engine.member import Member
from roles.redis.access import redis_access
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.journey import StartPage
from session_cluster.shared.visits.sessions import expects_session
from session_cluster.verify.target import Target
from tests.verify.cookies import check_session_cookie
from tests.verify.evidence import Evidence, check
from tests.verify.looking import check_served, servers_seen
from tests.verify.redis_sessions import RedisSessions, expiry_key
from tests.verify.smoke import SmokeVisitor, smoke_visitor

# Spring's indexed repository keeps a session's hash longer, for listeners to its expiry.
INDEXED_EXTRA_SECONDS = 300
NO_CONTENT = "only routing was checked: the journey's last step expects no content"
NO_SESSION = (
    "no session was checked, because the start page creates none: a `journey` can log in "
    "(docs/journey.md)"
)


def test_every_server_serves_the_session_that_redis_holds(
    target: Target, cluster: Cluster, lb: Member, evidence: Evidence
) -> None:
    with smoke_visitor(target, lb) as visitor:
        visitor.arrive()
        check_session_cookie(visitor, evidence)
        if expects_session(cluster.settings, visitor.visitor.cookies):
            _check_session(
                RedisSessions(target, redis_access(cluster.redis_group).member),
                visitor,
                evidence,
            )
        else:
            _check_servers(visitor, evidence)
            is_start_page = isinstance(cluster.settings.journey[-1], StartPage)
            evidence.saw(lb.name, NO_SESSION if is_start_page else NO_CONTENT)


def _check_session(redis: RedisSessions, visitor: SmokeVisitor, evidence: Evidence) -> None:
    key, cookie = _find_session(redis, visitor)
    try:
        _check_servers(visitor, evidence)
        visitor.check(
            "the visitor keeps the same session",
            expected=True,
            found=visitor.session_keys().get(key) == cookie or "another session",
        )
        _check_key(redis, key, evidence)
        _check_fields(redis, key, visitor, evidence)
    finally:
        # First, because the app's own logout needs the session.
        visitor.log_out()
        redis.delete(key)
    check(
        redis.member.name,
        f"the test session {key} is deleted",
        expected="0 left",
        found=f"{redis.ask('EXISTS', key)} left",
        command=redis.shown("EXISTS", key),
    )
    evidence.saw(redis.member.name, f"deleted the test session {key}")


def _find_session(redis: RedisSessions, visitor: SmokeVisitor) -> tuple[str, str]:
    """Return the key of the visitor's session, and the name of its cookie."""
    keys = visitor.session_keys()
    present = redis.present(keys)
    cookies = ", ".join(sorted(visitor.visitor.cookies)) or "none"
    namespace = redis.target.cluster.settings.session_namespace
    check(
        redis.member.name,
        "Redis contains the visitor's session, and one cookie has its ID",
        expected=f"one key {namespace}:sessions:… for the visitor's cookies ({cookies})",
        found=f"one key {namespace}:sessions:… for the visitor's cookies ({cookies})"
        if len(present) == 1
        else " and ".join(present) or "none: the app stores its sessions elsewhere",
        command=redis.shown_sessions(),
    )
    return present[0], keys[present[0]]


def _check_servers(visitor: SmokeVisitor, evidence: Evidence) -> None:
    served = servers_seen(visitor)
    check_served(
        visitor,
        "every app server serves the same session",
        expected=sorted(server.name for server in visitor.target.cluster.app),
        found=sorted(served),
    )
    requests = len(visitor.requests)
    visitor.rule_out_error_page()
    evidence.saw(
        visitor.lb.name,
        f"{requests} requests of one visitor, served by "
        f"{' and '.join(sorted(served))}; the journey's last step always correct",
    )


def _check_key(redis: RedisSessions, key: str, evidence: Evidence) -> None:
    name = redis.member.name
    check(
        name,
        f"{key} is a hash, like Spring's sessions",
        expected="hash",
        found=redis.ask("TYPE", key),
        command=redis.shown("TYPE", key),
    )
    longest = redis.target.cluster.settings.session_timeout_seconds
    longest += INDEXED_EXTRA_SECONDS if redis.present([expiry_key(key)]) else 0
    seconds = int(redis.ask("TTL", key))
    check(
        name,
        "the session expires after session_timeout at the latest",
        expected=f"a TTL from 1 to {longest} s",
        found=f"a TTL from 1 to {longest} s" if 0 < seconds <= longest else f"{seconds} s",
        command=redis.shown("TTL", key),
    )
    evidence.saw(name, f"{key} exists, TTL {seconds} s")


def _check_fields(
    redis: RedisSessions, key: str, visitor: SmokeVisitor, evidence: Evidence
) -> None:
    journey, name = redis.target.cluster.settings.journey, redis.member.name
    attributes = [step.attribute for step in journey if step.attribute]
    if not attributes:
        evidence.saw(name, f"the session has the fields {', '.join(redis.fields(key))}")
    for attribute in attributes:
        field, size = f"sessionAttr:{attribute}", len(visitor.proof)
        encoding = redis.holds(key, field, visitor.proof)
        check(
            name,
            f"{field} of {key} contains what the visitor sent",
            expected=f"the same {size} bytes",
            found=f"the same {size} bytes"
            if encoding
            else f"different bytes; the session has the fields {redis.fields(key)}",
            command=redis.shown("HGET", key, field),
        )
        evidence.saw(
            name, f"{field} contains exactly what the visitor sent ({size} bytes, {encoding})"
        )
