"""Changes of the Redis or the namespace in which slots keep their sessions."""

from dataclasses import replace
from typing import Any

import pytest

from roles.agent.redis.facts import RedisUser
from roles.agent.slots.environment import with_profile_of
from roles.agent.slots.environment_file import parse_environment
from roles.agent.slots.facts import Revision, SlotFacts
from roles.agent.slots.session_store import SessionStore
from roles.app.files import render_environment
from roles.profile import Profile
from session_cluster.commands.deploy.redis_moves import (
    redis_move_error,
    rollback_move_error,
)
from session_cluster.rollout.outside_losses import losses_by_replacement
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf, HostFacts
from session_cluster.shared.cluster.peers import app_peers
from session_cluster.shared.cluster.redis_sessions import count_redis_sessions
from tests.unit.doubles.examples import facts, site_of

APP1, APP2, REDIS, OTHER = "192.0.2.11", "192.0.2.12", "192.0.2.21", "192.0.2.99"
SEVERAL = [REDIS, "192.0.2.22", "192.0.2.23"]
OWN = SessionStore("spring:session", (f"{REDIS}:6379",))
WITH_TLS = SessionStore("spring:session", (f"{REDIS}:6380",), uses_tls=True)
SENTINELS = OWN._replace(addresses=tuple(f"{host}:26379" for host in SEVERAL))
EXTERNAL = OWN._replace(addresses=("redis.example:6379",))
STICKY = {"session_profile": "sticky"}
WITH_CACHES = STICKY | {"redis_key_prefixes": ["cache:"]}
DEPLOY_STICKY = "`session-cluster deploy INVENTORY --data session_profile=sticky`"
DRAIN = (
    "`session-cluster drain INVENTORY --data session_profile=sticky --data allow_session_loss=true`"
)

# The slot's store, and the changes of the site.
RECONFIGURED = {
    "namespace": (OWN, {"session_namespace": "shop"}),
    "port": (OWN, {"redis_port": 6390}),
    "TLS port": (WITH_TLS, {"redis_tls": True, "redis_tls_port": 7000}),
    "TLS port without TLS": (WITH_TLS._replace(uses_tls=False), {}),
    "port of one among several": (WITH_TLS._replace(uses_tls=False), {"redis": SEVERAL}),
}
LEFT_BEHIND = {
    "host": (OWN, {"redis": [OTHER]}),
    "host with TLS": (OWN, {"redis": [OTHER], "redis_tls": True}),
    "one to several others": (EXTERNAL, {"redis": SEVERAL}),
    "all of several": (SENTINELS, {"redis": ["192.0.2.31", "192.0.2.32", "192.0.2.33"]}),
    "to external": (OWN, {"redis": [], "redis_address": "redis.example"}),
    "from external": (EXTERNAL, {}),
    "external port": (
        EXTERNAL,
        {"redis": [], "redis_address": "redis.example", "redis_port": 7000},
    ),
    "external namespace": (
        EXTERNAL,
        {"redis": [], "redis_address": "redis.example", "session_namespace": "shop"},
    ),
}
MOVES = RECONFIGURED | LEFT_BEHIND
NEED_RESTART = {
    "TLS on": (OWN, {"redis_tls": True}),
    "TLS off": (WITH_TLS, {}),
    "several to one": (SENTINELS, {"redis": SEVERAL[1:2]}),
}
HARMLESS = {
    "nothing": (OWN, {}),
    "nothing with TLS": (WITH_TLS, {"redis_tls": True}),
    "one to several": (OWN, {"redis": SEVERAL}),
    "one of several": (SENTINELS, {"redis": [*SEVERAL[1:], "192.0.2.24"]}),
    "own as external": (OWN, {"redis": [], "redis_address": REDIS}),
}


def each_of(changes: dict[str, Any]) -> pytest.MarkDecorator:
    return pytest.mark.parametrize(("store", "change"), changes.values(), ids=changes)


def site(redis: list[str] | None = None, **settings: object) -> Cluster:
    return site_of(["192.0.2.1"], [APP1, APP2], [REDIS] if redis is None else redis, **settings)


def active(store: SessionStore) -> HostFacts:
    slot = SlotFacts(name="blue", state="active", profile=Profile.CLUSTERED, session_store=store)
    return facts(slots=(slot,), active=True, answered=200)


def stopped(store: SessionStore) -> HostFacts:
    return replace(active(store), active=False, answered=0)


def failing(store: SessionStore) -> HostFacts:
    return replace(active(store), answered=503)


def draining(store: SessionStore) -> HostFacts:
    old = replace(active(store).slots[0], state="draining", until=1)
    return replace(
        active(store), slots=(old, SlotFacts(name="green", state="active", profile=Profile.STICKY))
    )


def hosts(app1: HostFacts, app2: HostFacts | None = None, sessions: int = 3) -> FactsOf:
    """Return the facts of a site whose first Redis host has some sessions; others have none."""
    found = {
        APP1: app1,
        APP2: app2 or facts(),
        REDIS: facts(redis_listens=6379, sessions_in_redis=sessions),
        OTHER: facts(redis_listens=6379, sessions_in_redis=0),
    }
    return lambda member: found.get(member.name, facts())


def refusal(found: FactsOf, **change: Any) -> str:
    changed = site(**change)
    return redis_move_error(changed, changed.member(APP1), found) or ""


@each_of(MOVES)
@pytest.mark.parametrize("state", [active, stopped, failing, draining])
def test_move_is_refused_in_every_state_of_the_slot(state, store, change) -> None:
    error = refusal(hosts(state(store)), **change)
    assert f"slot (blue) keeps sessions at {store.addresses[0]}" in error
    assert " but the settings say " in error and DRAIN in error
    assert (DEPLOY_STICKY in error) is (state is not draining)


@each_of(HARMLESS | NEED_RESTART)
@pytest.mark.parametrize("state", [active, draining])
def test_change_that_keeps_the_sessions_is_accepted(state, store, change) -> None:
    assert not refusal(hosts(state(store)), **change)


@each_of(MOVES | {"no Redis hosts": (OWN, {"redis": []})})
@pytest.mark.parametrize("state", [active, stopped, draining])
def test_sticky_deploy_is_accepted_because_it_leaves_redis_alone(state, store, change) -> None:
    assert not refusal(hosts(state(store)), **change, **STICKY)


@each_of(RECONFIGURED | NEED_RESTART)
@pytest.mark.parametrize("state", [active, draining])
def test_sticky_deploy_with_caches_may_not_lock_the_slot_out(state, store, change) -> None:
    error = refusal(hosts(state(store)), **change, **WITH_CACHES)
    assert DRAIN in error and ("1. Undo the change" in error) is (state is active)


@each_of(LEFT_BEHIND | HARMLESS)
def test_sticky_deploy_with_caches_is_accepted_if_the_slot_can_drain(store, change) -> None:
    assert not refusal(hosts(active(store)), **change, **WITH_CACHES)


@pytest.mark.parametrize("change", [{"session_namespace": "shop"}, {"redis_port": 6390}])
def test_only_draining_slot_may_be_left_without_sessions(change) -> None:
    assert not refusal(hosts(draining(OWN), sessions=0), **change)
    assert refusal(hosts(active(OWN), sessions=0), **change)
    assert refusal(hosts(draining(OWN), active(OWN), sessions=0), **change)


def test_server_that_is_down_may_catch_up_with_a_site_that_has_moved() -> None:
    moved = active(OWN._replace(namespace="shop"))
    assert not refusal(hosts(stopped(OWN), moved), session_namespace="shop")
    assert refusal(hosts(active(OWN), moved), session_namespace="shop")
    silent = replace(active(OWN), slots=(replace(active(OWN).slots[0], listens=True),), answered=0)
    assert refusal(hosts(silent, moved), session_namespace="shop")


@pytest.mark.parametrize(
    ("store", "change", "count"),
    [
        (OWN, {"session_namespace": "shop", "redis_port": 6390}, 3),
        (OWN, {"redis": [OTHER]}, None),
        (OWN, {"redis": []}, None),
        (EXTERNAL, {}, None),
        (OWN._replace(addresses=(f"{REDIS}:7000",)), {}, None),
    ],
)
def test_count_is_unknown_unless_it_comes_from_the_slots_redis(store, change, count) -> None:
    assert count_redis_sessions(site(**change, **STICKY), hosts(draining(store))) == count


def test_sessions_are_counted_on_app_server_that_has_left_the_group_redis() -> None:
    server = draining(OWN._replace(addresses=(f"{APP1}:6379",)))
    found = hosts(replace(server, redis_listens=6379, sessions_in_redis=2))
    assert count_redis_sessions(site([], **STICKY), found) == 2


@pytest.mark.parametrize("state", [active, stopped, draining])
@pytest.mark.parametrize(
    ("store", "kept", "is_own", "change", "is_refused"),
    [
        (OWN, OWN._replace(namespace="old"), True, {}, True),
        (OWN, EXTERNAL, False, {}, True),
        (EXTERNAL, OWN, True, {"redis": [], "redis_address": "redis.example"}, True),
        (OWN, OWN, True, {"redis": [OTHER]}, True),
        # The revision keeps its namespace, and gets today's hosts of the kit's own Redis.
        (OWN, OWN, True, {"session_namespace": "shop"}, False),
        (OWN, OWN._replace(addresses=(f"{OTHER}:6379",)), True, {}, False),
        (SENTINELS, OWN, True, {"redis": SEVERAL}, False),
        (WITH_TLS, OWN, True, {"redis_tls": True}, False),
        (EXTERNAL, EXTERNAL, False, {"redis": [], "redis_address": "redis.example"}, False),
        # The revision is `sticky`, so the slot drains.
        (OWN, None, False, {"redis": [OTHER]}, False),
    ],
)
def test_rollback_is_refused_if_its_revision_would_not_find_the_sessions(
    state, store, kept, is_own, change, is_refused
) -> None:
    target = Revision("0ld.1", "0ld", "sum", Profile.CLUSTERED if kept else Profile.STICKY)
    # Only the other server has kept the revision.
    keeper = facts(
        session_store_of={target.name: kept} if kept else {},
        with_own_redis=(target.name,) if is_own else (),
    )
    changed = site(**change)
    error = rollback_move_error(changed, changed.member(APP1), hosts(state(store), keeper), target)
    assert bool(error) is is_refused


@pytest.mark.parametrize(
    ("redis_keys", "warning"),
    [(None, "Redis hosts are new"), ("old:", "has changed"), ("spring:session:", None)],
)
def test_it_is_a_loss_if_only_new_app_servers_miss_the_sessions(redis_keys, warning) -> None:
    new = site()
    found = dict.fromkeys(new.members, facts(balancing="round_robin"))
    if redis_keys:
        user = RedisUser(new.settings.app_name, (redis_keys,))
        found[new.redis[0]] = facts(redis="sum", redis_users=(user,))
    sentences = losses_by_replacement(new, found)
    assert warning in sentences[0] if warning else not sentences


@pytest.mark.parametrize(
    ("change", "password"),
    [
        ({}, "new"),
        ({"redis": SEVERAL}, "new"),
        ({"redis": [OTHER]}, "old"),
        ({"session_namespace": "shop"}, "old"),
        ({"redis_port": 7000}, "old"),
    ],
)
def test_draining_slot_restarts_with_the_redis_that_has_its_sessions(change, password) -> None:
    def environment(of: Cluster, password: str):
        text = render_environment(of.settings, of.app[0], app_peers(of, password), {})
        return parse_environment(text)

    own, newer = environment(site(), "old"), environment(site(**change, **WITH_CACHES), "new")
    variables = with_profile_of(newer, own).variables
    assert variables["SPRING_DATA_REDIS_PASSWORD"] == password
    assert variables["SPRING_DATA_REDIS_HOST"] == REDIS
    assert variables["SPRING_DATA_REDIS_PORT"] == "6379"
    assert variables["SPRING_SESSION_REDIS_NAMESPACE"] == "spring:session"
