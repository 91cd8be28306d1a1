"""The only app of a Redis gets every key while one of its releases needs that."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from roles.agent.redis.users import cache_prefixes
from roles.agent.slots.facts import Revision
from roles.app.artifact import read_artifact
from roles.app.caches import CacheCode
from roles.app.classes import RedisCode
from roles.app.redis_needs import RedisNeed
from roles.engine.errors import RefusedError
from roles.profile import Profile
from roles.redis.desired import desired_redis
from roles.redis.preflight import shared_redis_error
from session_cluster.commands.deploy.app_harms import refuse_known_harm
from session_cluster.features.firewall import rules
from session_cluster.features.firewall.steps import block_other_hosts, prepare_ports
from session_cluster.shared.cluster import redis_use
from session_cluster.shared.cluster.peers import app_peers
from session_cluster.shared.cluster.redis_use import redis_warnings
from session_cluster.shared.run import run as run_module
from session_cluster.shared.run.decision import Decision
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.role import FRESH_HOST

SESSIONS = "spring:session:*"
PRICES = CacheCode(is_on=True, names=frozenset(["prices"]))
CACHING, TEMPLATE = RedisCode(caches=PRICES), RedisCode(needs=(RedisNeed("shop.Stock"),))
NO_CODE = RedisCode()
OWNER = f"redis_users site {SESSIONS} prices::* *"
NEIGHBOUR = "redis_users blog blog:*"
STORED = "redis_data_of 0ld.1 rates::*,*"
REVISION = [
    "revision 0ld.1",
    "installed 0ld",
    "revisions 0ld.1 0ld sum1 sticky",
    "blue_revision 0ld.1",
]


@pytest.fixture
def deploy(hosts, tmp_path, monkeypatch):
    def run_of(code=NO_CODE, redis=(), app=(), libraries=(), work="deploy", **data):
        names = "spring-data-redis-4.0", "spring-session-data-redis-4.0", *libraries
        jar = write_app(tmp_path / f"{len([*tmp_path.iterdir()])}.jar", *names)
        artifact = replace(read_artifact(jar), redis_code=code)
        for module in (redis_use, run_module):
            monkeypatch.setattr(module, "read_artifact", lambda path: artifact)
        fresh = FRESH_HOST.splitlines()
        users = ["redis_users default *", *redis]
        hosts.all_facts = {"redis1": [*fresh, *users], "app1": [*fresh, *app]}
        return hosts.run(work, **{"app_jar": str(jar), "app_name": "site", **data})

    return run_of


def keys(run):
    rights = desired_redis(run.redis, run.cluster.redis[0]).rights
    return [each[1:] for each in rights.split() if each.startswith("~")]


def refusal(run):
    try:
        refuse_known_harm(run, run.decision.new_artifact)
    except RefusedError as error:
        return str(error)
    return ""


@pytest.mark.parametrize("profile", ["sticky", "clustered"])
@pytest.mark.parametrize(
    ("app", "expected"),
    [
        ({"code": TEMPLATE}, ["*"]),
        ({"code": CACHING}, ["prices::*", "*"]),
        ({"libraries": ["shedlock-provider-redis-spring-6.9.0"]}, ["*"]),
        ({"code": CACHING, "redis_key_prefixes": ["prices::"]}, ["prices::*"]),
    ],
)
def test_app_with_its_own_data_gets_redis_in_both_profiles(deploy, profile, app, expected):
    run = deploy(**app, session_profile=profile)
    assert keys(run) == [SESSIONS, *expected] and app_peers(run.cluster).redis
    assert not refusal(run) and not redis_warnings(run.decision.artifact, run.settings)


@pytest.mark.parametrize(
    "app", [{}, {"code": CACHING, "spring_properties": {"spring.cache.type": "simple"}}]
)
def test_app_with_only_sessions_gets_only_them(deploy, app):
    assert keys(deploy(**app)) == [SESSIONS]
    assert not deploy(**app, session_profile="sticky").settings.uses_redis


@pytest.mark.parametrize(
    ("properties", "caches"),
    [
        ({"cache-names": "rates, a b,*"}, ["prices::", "rates::"]),
        ({"redis.key-prefix": "shop:"}, ["shop:prices::"]),
        ({"redis.use-key-prefix": False}, []),
    ],
)
def test_only_keys_that_surely_are_caches_are_emptied(deploy, properties, caches):
    properties = {f"spring.cache.{name}": value for name, value in properties.items()}
    run = deploy(CACHING, spring_properties=properties)
    assert run.cache_prefixes() == caches
    assert bool(redis_warnings(run.decision.artifact, run.settings)) == (not caches)


@pytest.mark.parametrize(
    ("computes_keys", "properties", "caches"),
    [
        (False, {"redis.key-prefix": "cache:"}, ["cache:blocks::"]),
        (True, {}, ["cache:blocks:"]),
        (True, {"cache-names": "rates"}, ["cache:blocks:", "rates::"]),
    ],
)
def test_listed_prefix_is_a_cache_only_if_the_app_declares_it(
    deploy, computes_keys, properties, caches
):
    code = CacheCode(
        True, frozenset(["blocks"]), key_prefixes=None if computes_keys else frozenset()
    )
    run = deploy(
        RedisCode(caches=code),
        redis=[NEIGHBOUR],
        redis_key_prefixes=["locks::", "cache:blocks:", "cache:noblocks:", "rates::"],
        spring_properties={f"spring.cache.{name}": value for name, value in properties.items()},
    )
    rights = desired_redis(run.redis, run.cluster.redis[0]).rights
    assert run.cache_prefixes() == cache_prefixes(f"user site on {rights}") == caches


def test_rights_and_caches_last_while_a_stored_revision_needs_them(deploy):
    assert keys(deploy(redis=[OWNER], app=[STORED])) == [SESSIONS, "rates::*", "*"]
    assert keys(deploy(CACHING, app=[STORED])) == [SESSIONS, "prices::*", "rates::*", "*"]
    assert keys(deploy(redis=[OWNER], without="app2")) == [SESSIONS, "prices::*", "*"]
    assert keys(deploy(redis=[OWNER])) == [SESSIONS]


@pytest.mark.parametrize("data", [{}, {"redis_key_prefixes": ["prices::", "locks::"]}])
def test_revision_records_its_caches_for_a_rollback_without_the_jar(deploy, host, data):
    run = deploy(CACHING, **data)
    environment = run.decision.revision_files(run.cluster.app[0])["environment"]
    for name, text in {"environment": environment, "release": "r1", "fingerprint": "f1"}.items():
        host.write(f"state/revisions/r1.1/{name}", f"{text}\n")
    stored = f"redis_data_of r1.1 {host.facts().redis_data_of['r1.1']}"
    assert deploy(app=[stored], work="rollback", **data).cache_prefixes() == ["prices::"]


@pytest.mark.parametrize(("stored", "is_closed"), [([STORED], False), ([], True)])
def test_redis_stays_open_to_a_jvm_whose_successor_needs_none(deploy, stored, is_closed):
    app = [*RUNNING, *REVISION, *stored]
    run = deploy(redis=["redis sum", "ssh_port 22"], app=app, session_profile="sticky")
    assert bool([*block_other_hosts._inner(run, run.cluster.redis[0])]) == is_closed


@pytest.mark.parametrize("stored", [[STORED], []], ids=["own data", "no Redis"])
def test_rollback_gives_redis_back_although_the_settings_need_none(deploy, monkeypatch, stored):
    restored = Revision("0ld.1", "0ld", "sum1", Profile.STICKY)
    monkeypatch.setattr(Decision, "kept_revision", restored)
    prepare = Mock()
    monkeypatch.setattr(rules, "prepare_ports", prepare)
    run = deploy(app=stored, work="rollback", session_profile="sticky")
    prepare_ports(run, run.cluster.redis[0])
    opened = [service.port for service in prepare.call_args.args[2]]
    assert (opened, run.cache_prefixes()) == ((["6379/tcp"], ["rates::"]) if stored else ([], []))


def test_second_app_is_refused_until_the_first_lists_its_prefixes(deploy):
    def error(first):
        run = deploy(redis=[first], app_name="blog", session_namespace="blog")
        member = run.cluster.redis[0]
        return shared_redis_error(run.redis.group, member, run.facts(member))

    assert 'site\'s keys in its redis_key_prefixes, including ["prices::"]' in error(OWNER)
    assert error(OWNER.removesuffix(" *")) is None


@pytest.mark.parametrize("code", [TEMPLATE, CACHING])
def test_app_in_a_shared_redis_must_list_its_prefixes(deploy, code):
    run = deploy(code, redis=[NEIGHBOUR], app=[STORED])
    assert "also serves blog" in refusal(run)
    assert keys(run) == [SESSIONS] and not run.cache_prefixes()
    assert not refusal(deploy(code, redis=[NEIGHBOUR], redis_key_prefixes=["prices::"]))


def test_list_of_prefixes_must_have_the_caches(deploy):
    run = deploy(CACHING, redis=[OWNER], redis_key_prefixes=["locks:"])
    assert 'Set redis_key_prefixes = ["locks:", "prices::"].' in refusal(run)


def test_cached_class_that_redis_cannot_store_is_refused(deploy):
    code = RedisCode(caches=replace(PRICES, unserializable=("shop.Price",)))
    text = refusal(deploy(code, session_profile="sticky"))
    assert "can't store shop.Price" in text and '"spring.cache.type": "simple"' in text
    assert not refusal(deploy(code, spring_properties={"spring.cache.type": "simple"}))
