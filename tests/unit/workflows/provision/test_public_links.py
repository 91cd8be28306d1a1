"""A deploy doesn't add a public address between two hosts. These tests open no connection."""

import pytest

from roles.engine.member import InventoryHost
from roles.lb.backends import Backend
from roles.profile import Profile
from session_cluster.commands.deploy.hosts import preflight_refusal
from session_cluster.shared.cluster.cluster import GROUPS, build_cluster
from session_cluster.shared.cluster.public_links import added_links_error
from tests.advice import settings_in
from tests.unit.doubles.examples import KEPT_REVISIONS, facts
from tests.unit.doubles.role import FRESH_HOST, group_data

# Addresses for documentation don't count as public, so these are those of AS112's sink.
PUBLIC, PUBLIC_2, PUBLIC_IPV6 = "192.175.48.1", "192.175.48.6", "2620:4f:8000::1"
PRIVATE, PRIVATE_2 = "10.0.0.1", "10.0.0.2"


def refusal(lb, app, redis, found=None, stored=(), **data):
    groups = {"lb": lb, "app": app, "redis": redis}
    defaults = {key: value for name in ("all", *GROUPS) for key, value in group_data(name).items()}
    cluster = build_cluster(
        InventoryHost(host, tuple(name for name in GROUPS if host in groups[name]), defaults | data)
        for host in dict.fromkeys([*lb, *app, *redis])
    )
    return added_links_error(cluster, lambda member: found or facts(), lambda: stored)


@pytest.mark.parametrize(
    ("lb", "app", "redis", "data", "contents"),
    [
        ([PUBLIC], [PUBLIC], [PUBLIC], {}, []),
        ([PRIVATE], [PRIVATE_2], ["172.16.0.1"], {}, []),
        (["100.64.0.1"], ["100.127.0.1"], ["100.64.0.1"], {}, []),
        (["fd00::1"], ["fd00::2"], ["fd00::1"], {}, []),
        ([PUBLIC], [PUBLIC, PUBLIC_2], [PUBLIC], {}, ["cookies", "password"]),
        ([PUBLIC], [PRIVATE], [PRIVATE], {}, ["cookies"]),
        (["fd00::1"], [PUBLIC_IPV6], [PUBLIC_IPV6], {}, ["cookies"]),
        ([PRIVATE], [PRIVATE], [PUBLIC], {}, ["password"]),
        ([PRIVATE], [PRIVATE], [PUBLIC], {"redis_tls": True}, []),
        ([PRIVATE], [PUBLIC], [PUBLIC_2], {"redis_tls": True}, ["cookies"]),
        ([PRIVATE], [PRIVATE], [PUBLIC], {"session_profile": "sticky"}, []),
    ],
)
def test_only_unencrypted_connections_at_public_addresses_are_refused(
    lb, app, redis, data, contents
):
    error = refusal(lb, app, redis, **data) or ""
    assert [each for each in ("cookies", "password") if each in error] == contents


def test_advised_option_accepts_these_addresses_and_no_further_one():
    two = [PUBLIC], [PUBLIC, PUBLIC_2], [PUBLIC]
    accepted = settings_in(refusal(*two, accept_differences="c41f07"), "add --data")
    assert "c41f07" in accepted["accept_differences"]
    assert not refusal(*two, stored=accepted["accept_differences"].split(","))
    assert refusal(*two, **accepted) is None
    error = refusal([PUBLIC], [PUBLIC, PUBLIC_2, PUBLIC_IPV6], [PUBLIC], **accepted)
    assert f"public addresses: {PUBLIC_IPV6}." in error


def test_site_that_already_uses_its_public_addresses_is_refused_only_a_new_connection():
    backend = Backend("0123456789", f"{PUBLIC_2}:8080", Profile.STICKY)
    sticky = facts(backends=(backend,))
    hosts = [PUBLIC], [PUBLIC_2], [PUBLIC]
    assert refusal(*hosts, sticky, session_profile="sticky") is None
    assert "redis_tls = True" in refusal(*hosts, sticky)
    assert refusal(*hosts, facts(backends=(backend,), redis_in_clear=(PUBLIC,))) is None


@pytest.mark.parametrize(
    ("resolved", "data", "is_refused"),
    [(PUBLIC, {}, True), (PUBLIC, {"redis_tls": True}, False), (PRIVATE_2, {}, False)],
)
def test_external_redis_is_judged_by_the_address_of_its_name(resolved, data, is_refused):
    found = facts(external_redis_addresses=(resolved,))
    error = refusal([PRIVATE], [PRIVATE], [], found, redis_address="redis.internal", **data)
    assert (f"{resolved} (redis_address)" in (error or "")) is is_refused


@pytest.mark.parametrize(("work", "is_refused"), [("deploy", True), ("rollback", False)])
def test_deploy_is_refused_in_the_preflight_but_a_rollback_never(
    hosts, monkeypatch, work, is_refused
):
    monkeypatch.setattr("ipaddress.IPv4Address.is_global", True)
    for name in ("app1", "app2"):
        hosts.all_facts[name] = [*FRESH_HOST.splitlines(), *KEPT_REVISIONS]
    assert ("without encryption" in preflight_refusal(hosts.run(work))) is is_refused


@pytest.mark.parametrize(("uses_tls", "in_clear"), [("false", ("[fd00::1]",)), ("true", ())])
def test_host_reports_the_redis_that_it_reaches_in_clear(host, uses_tls, in_clear):
    host.activate_slot()
    variables = {"HOST": "fd00::1", "PORT": 6379, "SSL_ENABLED": uses_tls}
    lines = (f'SPRING_DATA_REDIS_{name}="{value}"\n' for name, value in variables.items())
    host.write("state/slots/blue/checked/environment", "".join(lines))
    found = host.facts(plain_external_redis="localhost")
    assert found.redis_in_clear == in_clear
    assert "127.0.0.1" in found.external_redis_addresses
