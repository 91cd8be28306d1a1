"""Sticky: one app server serves a source network and keeps its sessions in memory."""

from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.visits.sessions import session_cookie_names
from session_cluster.verify.target import Target
from tests.verify.cookies import check_session_cookie
from tests.verify.deployed import Deployed
from tests.verify.evidence import Evidence, check
from tests.verify.looking import check_served, servers_seen
from tests.verify.redis_sessions import RedisSessions
from tests.verify.smoke import SmokeVisitor, smoke_visitor
from tests.verify.without_session import skip_without_session


def test_one_server_serves_a_source_and_redis_gains_no_key(
    site: Target, cluster: Cluster, lb: Member, deployed: Deployed, evidence: Evidence
) -> None:
    deployed.check_profile(evidence)
    with smoke_visitor(site, lb, evidence) as visitor:
        visitor.arrive()
        check_session_cookie(visitor, evidence)
        server, requests = _only_server(visitor, "this machine"), len(visitor.requests)
        visitor.rule_out_error_page()
        evidence.saw(lb.name, f"{requests} requests of one visitor, all served by {server}")
        if not _has_session(visitor, deployed):
            skip_without_session(visitor)
        # Look before the visitor logs out, which would delete a session from Redis.
        for member in cluster.redis:
            _check_not_in_redis(visitor, RedisSessions(site, member), evidence)


def test_several_source_networks_reach_every_server(
    site: Target, cluster: Cluster, lb: Member, deployed: Deployed, evidence: Evidence
) -> None:
    sources = site.visitor_addresses(lb)
    if not sources:
        evidence.skip(lb.name, "only one source network was checked: this machine has no others")
    deployed.check_profile(evidence)
    served = []
    for source in sources:
        with smoke_visitor(site, lb, evidence, source) as visitor:
            visitor.arrive()
            served.append(_only_server(visitor, source))
    check(
        lb.name,
        f"requests from {len(sources)} source networks reach all app servers",
        expected=sorted(server.name for server in cluster.app),
        found=sorted(set(served)),
        command=f"sudo tail {site.paths.access_log}",
    )
    shares = ", ".join(f"{name} serves {served.count(name)}" for name in sorted(set(served)))
    evidence.saw(lb.name, f"of {len(sources)} source networks, {shares}")


def _only_server(visitor: SmokeVisitor, source: str) -> str:
    """Repeat the visitor's last request, and return the one server that has served them all."""
    served = servers_seen(visitor, rounds=1)
    check_served(
        visitor,
        f"one app server serves all requests from {source}",
        expected=1,
        found=len(served) if len(served) == 1 else f"{len(served)}: {sorted(served)}",
    )
    return served.pop()


def _has_session(visitor: SmokeVisitor, deployed: Deployed) -> bool:
    """Return whether the visitor has a session cookie or token, or content that others lack."""
    browser = visitor.visitor
    names = session_cookie_names(visitor.target.cluster.settings) | deployed.cookie_names
    has_cookie = not names.isdisjoint(browser.cookies)
    is_recognized = has_cookie or browser.walk.has_token or browser.walk.shows_own_content
    return is_recognized or visitor.needs_cookies()


def _check_not_in_redis(visitor: SmokeVisitor, redis: RedisSessions, evidence: Evidence) -> None:
    keys = [f"{redis.namespace}:sessions:{session_id}" for session_id in visitor.session_ids()]
    if not keys or not redis.is_installed():
        return
    name, count = redis.member.name, redis.count_as_administrator(keys)
    if count is None:
        evidence.saw(name, "Redis was not checked: it doesn't respond")
        return
    check(
        name,
        "the app doesn't store the visitor's session in Redis",
        expected="0 keys",
        found=f"{count} keys",
        command=redis.list_sessions_command(),
    )
    evidence.saw(name, "Redis has no key for the test session")
