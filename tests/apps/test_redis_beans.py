"""An app with its own Redis code starts in both profiles, or is told what to change."""

from io import BytesIO
from zipfile import ZipFile

import pytest

from roles.app.artifact import read_artifact
from roles.app.log import log_summary
from roles.profile import Profile
from session_cluster.shared.cluster.redis_use import data_without_redis, forced_redis_sessions
from tests.apps.counter_visitors import Visitor
from tests.apps.local_swap import NEW_ID, OLD_ID, local_swap
from tests.apps.redis_beans import UNUSED, Variants
from tests.unit.doubles.examples import site_of

pytestmark = pytest.mark.thorough
OWN_DATA = ("Stock", "Coupon", "Coupons", "Campaign", "Caches", "Listener")


@pytest.fixture(scope="module")
def variants(tmp_path_factory):
    return Variants(tmp_path_factory.mktemp("variants"), "4")


def settings_of(jar, redis=("192.0.2.21",), **data):
    data = {"session_profile": "sticky", "app_jar": str(jar), **data}
    return site_of(["192.0.2.1"], ["192.0.2.11"], list(redis), **data).settings


def findings(jar, **data):
    app = read_artifact(jar), settings_of(jar, **data)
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
        ("Stock FactoryInField", "name a Redis in the inventory"),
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
        swap.settings = swap.settings.with_app(lambda: None, has_redis=False)
        stack.enter_context(swap.running(Profile.STICKY, OLD_ID))
    log = (tmp_path / OLD_ID / "app.log").read_text().splitlines()
    assert remedy in log_summary(log, [])[-1]


def test_app_keeps_its_own_data_in_both_profiles_with_no_setting(variants, tmp_path):
    with local_swap(tmp_path, variants.having("OwnFactory", *OWN_DATA)) as (swap, _):
        for profile, slot_id in ((Profile.STICKY, OLD_ID), (Profile.CLUSTERED, NEW_ID)):
            swap.redis.ask("FLUSHALL")
            with swap.running(profile, slot_id) as url:
                assert has_login_in_redis(swap, url) == profile.in_redis
                keys = swap.redis.ask("KEYS", "*").split()
                assert {"shop:stock", "shop:coupons:spring"} <= set(keys)
                assert swap.redis.ask("PUBLISH", "news", "hello") == "1"
        assert not swap.redis.ask("ACL", "LOG")


def test_only_active_annotations_are_reported(variants):
    annotated, unused = variants.having("Annotated"), variants.having(*UNUSED)
    assert "kit.counter.Annotated in app_jar has @EnableRedisHttpSession" in findings(annotated)
    assert not findings(annotated, session_profile="clustered")
    assert not findings(unused) and not findings(unused, spring_profiles="redis,dev")
    included = {"spring.profiles.include": "redis"}
    assert "BehindProfile$Sessions" in findings(unused, spring_properties=included)


@pytest.mark.parametrize("name", ["Stock", "Coupon", "Caches", "Listener", "Seeding"])
def test_own_data_is_reported_unless_the_inventory_has_a_redis(variants, name):
    jar = variants.having(name)
    assert f"own data in Redis (kit.counter.{name})" in findings(jar, redis=[])
    assert not findings(jar) and settings_of(jar).uses_redis


def test_beans_that_nothing_uses_are_no_own_data(variants):
    assert settings_of(variants.having(*UNUSED, "OwnFactory")).own_data is None


@pytest.mark.parametrize(("package", "is_own"), [("kit/counter", True), ("org/other", False)])
def test_own_data_is_found_in_the_apps_modules_but_not_in_libraries(variants, package, is_own):
    library, path = BytesIO(), variants.having(f"module-{is_own}")
    with ZipFile(library, "w") as nested:
        nested.write(next(variants.folder.rglob("Stock.class")), f"{package}/Stock.class")
    with ZipFile(path, "a") as jar:
        jar.writestr("BOOT-INF/lib/common.jar", library.getvalue())
    assert bool(settings_of(path).own_data) == is_own


@pytest.mark.parametrize(
    ("keys", "prefixes"),
    [("", {"offers::"}), ("PrefixedKeys", {"shop:offers::"}), ("ComputedKeys", set())],
)
def test_cache_keys_are_known_unless_the_app_computes_them(variants, keys, prefixes):
    assert settings_of(variants.having("Offers", keys)).own_data.caches == prefixes


def test_cached_class_is_reported_only_if_it_surely_is_not_serializable(variants):
    jar = variants.having("Offers", "Offer", "Bargain", "Stored")
    assert read_artifact(jar).redis_code.caches.unserializable == ("kit.counter.Offer",)
