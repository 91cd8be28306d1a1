"""The main check of `clustered`: an upload through the load balancer ends up in Redis.

The assertions have complete messages, so pytest need not add to them: PYTEST_DONT_REWRITE
"""

from collections.abc import Iterator

import pytest
from testinfra.host import Host

from roles.engine.member import Member
from roles.redis.access import redis_access
from session_cluster.shared.cluster.journey import proves_sessions
from session_cluster.verify.target import Target
from tests.verify.cookies import check_session_cookie
from tests.verify.deployed import Deployed
from tests.verify.evidence import Evidence, check, mismatch
from tests.verify.looking import check_served, servers_seen
from tests.verify.redis_sessions import RedisSessions
from tests.verify.smoke import SmokeVisitor, smoke_visitor
from tests.verify.without_session import skip_without_session


def test_every_server_serves_the_session_that_redis_holds(
    visitor: SmokeVisitor,
    redis_host: Host,
    store: RedisSessions,
    deployed: Deployed,
    evidence: Evidence,
) -> None:
    deployed.check_profile(evidence)

    # Upload a picture through the load balancer. For another app, `journey` sets the steps.
    visitor.arrive()
    check_session_cookie(visitor, evidence)

    # Ask the Redis host for spring:session:sessions:<id>. Any of the cookies may hold the ID.
    keys = [f"{store.namespace}:sessions:{session_id}" for session_id in visitor.session_ids()]
    stored = [key for key in keys if redis_host.run(store.cli("EXISTS", key)).stdout == "1\n"]
    if not stored and not visitor.expects_session:
        _check_servers(visitor, "every app server serves the visitor", evidence)
        skip_without_session(visitor)
    assert len(stored) == 1, _missing_session(store, visitor, stored)
    key = stored[0]

    try:
        _check_servers_keep_session(visitor, key, evidence)

        key_type = redis_host.check_output(store.cli("TYPE", key))
        assert key_type == "hash", store.mismatch("TYPE", key, expected="hash", found=key_type)

        ttl, timeout = int(redis_host.check_output(store.cli("TTL", key))), store.timeout(key)
        found = f"{ttl} s"
        assert timeout.allows(ttl), store.mismatch("TTL", key, expected=timeout.ttls, found=found)
        evidence.saw(store.member.name, f"{key} exists, TTL {ttl} s{timeout.remark}")

        _check_uploaded_bytes(store, key, visitor, evidence)
    finally:
        # The logout comes first, because the app's own logout needs the session.
        visitor.log_out()
        store.delete(key)

    left = redis_host.check_output(store.cli("EXISTS", key))
    assert left == "0", store.mismatch("EXISTS", key, expected="0 after its deletion", found=left)
    evidence.saw(store.member.name, f"deleted the test session {key}")


@pytest.fixture
def visitor(site: Target, lb: Member, evidence: Evidence) -> Iterator[SmokeVisitor]:
    """Provide an HTTP client with cookies; the test runs once for each load balancer."""
    with smoke_visitor(site, lb, evidence) as visitor:
        yield visitor


@pytest.fixture
def store(target: Target) -> RedisSessions:
    return RedisSessions(target, redis_access(target.cluster.redis_group).member)


@pytest.fixture
def redis_host(target: Target, store: RedisSessions) -> Host:
    """Return testinfra's connection to the Redis host; for an external Redis, to an app server."""
    return target.host(store.member)


def _missing_session(store: RedisSessions, visitor: SmokeVisitor, stored: list[str]) -> str:
    store.check_login()
    cookies = ", ".join(sorted(visitor.visitor.cookies)) or "none"
    return mismatch(
        store.member.name,
        "Redis contains the visitor's session, and one cookie has its ID",
        expected=f"one key {store.namespace}:sessions:… for the visitor's cookies ({cookies})",
        found=" and ".join(stored) or "none: the app stores it elsewhere, or has created none",
        command=store.list_sessions_command(),
    )


def _check_servers_keep_session(visitor: SmokeVisitor, key: str, evidence: Evidence) -> None:
    session_id = key.rpartition(":")[2]
    cookie = visitor.session_ids()[session_id]
    _check_servers(visitor, "every app server serves the same session", evidence)
    visitor.check(
        "the visitor keeps the same session",
        expected=True,
        found=visitor.session_ids().get(session_id) == cookie or "another session",
    )


def _check_servers(visitor: SmokeVisitor, what: str, evidence: Evidence) -> None:
    served = servers_seen(visitor)
    check_served(
        visitor,
        what,
        expected=sorted(server.name for server in visitor.target.cluster.app),
        found=sorted(served),
    )
    requests = len(visitor.requests)
    visitor.rule_out_error_page()
    checks_content = proves_sessions(visitor.visitor.journey)
    evidence.saw(
        visitor.lb.name,
        f"{requests} requests of one visitor, served by {' and '.join(sorted(served))}; the "
        f"journey's last step {'always correct' if checks_content else 'checks no content'}",
    )


def _check_uploaded_bytes(
    store: RedisSessions, key: str, visitor: SmokeVisitor, evidence: Evidence
) -> None:
    journey, name = store.target.cluster.settings.journey, store.member.name
    attributes = [step.attribute for step in journey if step.attribute]
    if not attributes:
        evidence.saw(name, f"the session has the fields {', '.join(store.fields(key))}")
    for attribute in attributes:
        field, size = f"sessionAttr:{attribute}", len(visitor.proof)
        encoding = store.holds(key, field, visitor.proof)
        check(
            name,
            f"{field} of {key} contains what the visitor sent",
            expected=f"the same {size} bytes",
            found=f"the same {size} bytes"
            if encoding
            else f"different bytes; the session has the fields {store.fields(key)}",
            command=store.shown("HGET", key, field),
        )
        evidence.saw(
            name, f"{field} contains exactly what the visitor sent ({size} bytes, {encoding})"
        )
