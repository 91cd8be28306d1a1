"""An app with its own Redis code starts in both profiles, or is told what to change."""

from dataclasses import replace

import pytest

from roles.app.artifact import read_artifact
from roles.app.classes import RedisCode
from roles.app.log import log_summary
from roles.profile import Profile
from session_cluster.shared.cluster.redis_use import data_without_redis, forced_redis_sessions
from tests.apps.counter_visitors import Visitor
from tests.apps.local_swap import NEW_ID, OLD_ID, local_swap
from tests.apps.redis_beans import UNUSED, Variants
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.role import ARTIFACT

pytestmark = pytest.mark.thorough
OWN_DATA = ("Stock", "Coupon", "Coupons", "Campaign", "Caches", "Listener")


@pytest.fixture(scope="module")
def variants(tmp_path_factory):
    return Variants(tmp_path_factory.mktemp("variants"), "4")


def findings(jar, **data):
    app = read_artifact(jar), cluster(**{"session_profile": "sticky", **data}).settings
    return " ".join([*forced_redis_sessions(*app), *data_without_redis(*app)])


def has_login_in_redis(swap, url):
    assert Visitor(url, "ada").ask(url, "/").text == "Hello ada"
    return "sessions:" in swap.redis.ask("KEYS", "*")


def test_app_with_unused_redis_beans_starts_in_both_profiles(variants, tmp_path):
    with local_swap(tmp_path, variants.having(*UNUSED)) as (swap, _):
        with swap.running(Profile.STICKY, OLD_ID) as url:
            assert not has_login_in_redis(swap, url)
        with swap.running(Profile.CLUSTERED, NEW_ID) as url:
            assert has_login_in_redis(swap, url)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("classes", "remedy"),
    [
        ("Stock FactoryInField", "redis_key_prefixes"),
        ("OwnFactory", "delete its own connection factory"),
        ("SessionList", "inject it as an ObjectProvider"),
        ("Annotated", "@EnableRedisHttpSession needs Redis"),
    ],
)
def test_app_that_needs_redis_fails_at_its_start_with_a_remedy(variants, classes, remedy, tmp_path):
    with (
        local_swap(tmp_path, variants.having(*classes.split())) as (swap, stack),
        pytest.raises(AssertionError, match="did not start"),
    ):
        stack.enter_context(swap.running(Profile.STICKY, OLD_ID))
    log = (tmp_path / OLD_ID / "app.log").read_text().splitlines()
    assert remedy in log_summary(log, [])[-1]


@pytest.mark.sweep
def test_key_prefixes_keep_the_apps_data_in_sticky(variants, tmp_path):
    jar = variants.having("OwnFactory", *OWN_DATA)
    with (
        local_swap(tmp_path, jar, redis_key_prefixes=["shop:"]) as (swap, _),
        swap.running(Profile.STICKY, OLD_ID) as url,
    ):
        assert not has_login_in_redis(swap, url)
        assert {"shop:stock", "shop:coupons:spring"} <= set(swap.redis.ask("KEYS", "*").split())


def test_caches_in_an_external_redis_are_reported():
    artifact = replace(ARTIFACT, redis_code=RedisCode(caches=frozenset(["prices"])))
    settings = cluster(session_profile="sticky").settings
    assert not data_without_redis(artifact, settings)
    external = settings.model_copy(update={"redis_address": "192.0.2.50"})
    assert "the cache prices" in data_without_redis(artifact, external)[0]


def test_only_active_annotations_are_reported(variants):
    annotated, unused = variants.having("Annotated"), variants.having(*UNUSED)
    assert "kit.counter.Annotated in app_jar has @EnableRedisHttpSession" in findings(annotated)
    assert not findings(annotated, session_profile="clustered")
    assert not findings(unused) and not findings(unused, spring_profiles="redis,dev")
    included = {"spring.profiles.include": "redis"}
    assert "BehindProfile$Sessions" in findings(unused, spring_properties=included)


@pytest.mark.parametrize("name", ["Stock", "Coupon", "Caches", "Listener"])
def test_own_data_is_reported_unless_redis_stays(variants, name):
    jar = variants.having(name)
    assert f"own data in Redis (kit.counter.{name})" in findings(jar)
    assert not findings(jar, redis_key_prefixes=["shop:"])
