"""keep-room.lua deletes cache entries, and no sessions, from a real Redis that is nearly full."""

import pytest

from roles.agent.redis import room
from roles.agent.redis.room import marked_prefixes
from roles.redis.files import redis_rights, service_files
from roles.redis.own_data import OwnData
from roles.redis.paths import RedisPaths
from session_cluster.commands.check.redis import local_redis
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.redis_vms import redis_vms

FILL = "for i = 1, 30 do redis.call('set', ARGV[1] .. i, string.rep('x', 1e5)) end"
EXPIRING = FILL.replace("1e5)", "1e5), 'ex', ARGV[2] + i")


KEEP_ROOM = service_files(RedisPaths("site"))[RedisPaths.redis_room_command]


def prefixes_of(settings, own_data=None):
    """Return the script's arguments for an ACL file in which the app is the second user."""
    rights = redis_rights(settings, own_data=own_data)
    return marked_prefixes(f"user default on ~* +@all\nuser shop on {rights}\n")


@pytest.mark.parametrize("namespace", ["spring:session", "geocache:session"])
def test_only_cache_entries_are_deleted(namespace, tmp_path):
    own_prefixes = ["products::", "PageCache:", "locks::"]
    settings = cluster(session_namespace=namespace, redis_key_prefixes=own_prefixes).settings
    caches = prefixes_of(settings, OwnData(frozenset(["products::", "PageCache:"])))
    prefixes = [f"{namespace}:sessions:", *own_prefixes]

    with local_redis(settings, tmp_path) as redis:
        for prefix in prefixes:
            redis.ask("eval", FILL, "0", prefix)
        redis.ask("config", "set", "maxmemory", "8mb", "maxmemory-policy", "noeviction")
        redis.ask("eval", KEEP_ROOM, "0", *caches)
        sessions, products, pages, locks = (
            len(redis.ask("keys", f"{prefix}*").split()) for prefix in prefixes
        )

    assert (sessions, locks) == (30, 30)
    # The entries are picked at random, so a few may be left.
    assert products < 10 and pages < 10


def test_service_sets_the_policy_that_the_script_names_and_restores_it(tmp_path, monkeypatch):
    monkeypatch.setattr(room, "LOOKS_PER_CONNECTION", 1)
    with redis_vms(tmp_path) as vms:
        (vm,) = vms.all
        assert vms.configure(vm, redis_key_prefixes=["products::"]).succeeded
        room.keep_room(vm.host)
        assert vm.ask("CONFIG", "GET", room.POLICY)[1] == "noeviction"
        room.restore_policy(vm.host)
        assert vm.ask("CONFIG", "GET", room.POLICY)[1] == "volatile-ttl"


def test_full_redis_without_cache_entries_may_evict_sessions(tmp_path):
    with local_redis(cluster(redis_key_prefixes=["products::"]).settings, tmp_path) as redis:
        redis.ask("eval", FILL, "0", "spring:session:sessions:")
        redis.ask("config", "set", "maxmemory", "2mb", "maxmemory-policy", "noeviction")
        assert redis.ask("eval", KEEP_ROOM, "0", "products::").strip() == "volatile-ttl"


@pytest.mark.parametrize(
    "prefixes", [[], ["products::", "locks:", "orders::7:"]], ids=["only app", "listed"]
)
def test_full_redis_gives_up_caches_then_sessions_and_nothing_else(prefixes, tmp_path):
    settings = cluster(redis_key_prefixes=prefixes).settings
    sessions = "spring:session:sessions:"
    words = prefixes_of(settings, OwnData(frozenset(["products::"])))

    def left_under(limit):
        redis.ask("config", "set", "maxmemory", limit, "maxmemory-policy", "noeviction")
        # The script's random sample can miss a key, which the service's next call then finds.
        answers = [redis.ask("eval", KEEP_ROOM, "0", *words) for _ in range(5)]
        # An answer would be a policy with which Redis evicts the locks.
        assert not any(answers)
        kinds = "products::[0-9]", sessions, "locks:", "orders::7:", "products::lock"
        return [len(redis.ask("keys", f"{each}*").split()) for each in kinds]

    with local_redis(settings, tmp_path) as redis:
        redis.ask("eval", EXPIRING, "0", sessions, "1800")
        redis.ask("eval", EXPIRING, "0", "locks:", "100")
        redis.ask("eval", FILL, "0", "products::")
        redis.ask("eval", FILL, "0", "orders::7:")
        redis.ask("hset", "products::lock", "owner", "1")
        caches, *others = left_under("16mb")
        assert caches < 30 and others == [30, 30, 30, 1]
        caches, kept, *others = left_under("10mb")
        assert caches == 0 and 0 < kept < 30 and others == [30, 30, 1]
        assert redis.ask("exists", f"{sessions}1", f"{sessions}30") == "1"
        assert left_under("2mb") == [0, 0, 30, 30, 1]


def test_listed_prefix_inside_a_cache_is_spared_and_unlisted_cache_is_not_touched(tmp_path):
    own = ["cache:", "cache:blocks::", "blocks::", "blocks::jobs:"]
    settings = cluster(redis_key_prefixes=own).settings
    caches = prefixes_of(settings, OwnData(frozenset(["cache:blocks::", "blocks::", "theirs::"])))
    prefixes = [settings.session_keys, *own, "theirs::"]
    with local_redis(settings, tmp_path) as redis:
        for prefix in prefixes:
            redis.ask("eval", FILL, "0", prefix)
        redis.ask("config", "set", "maxmemory", "8mb", "maxmemory-policy", "noeviction")
        redis.ask("eval", KEEP_ROOM, "0", *caches)
        evicted = [p for p in prefixes if len(redis.ask("keys", f"{p}[0-9]*").split()) < 30]
    assert evicted == ["cache:blocks::", "blocks::"]
