"""Test visitors keep, move and end their sessions, in an app that refuses a user's second login."""

from contextlib import contextmanager
from itertools import chain, repeat

import httpx
import pytest

from lab.counting import counter_jar
from roles.profile import Profile
from session_cluster.shared.cluster.journey import REFUSED_USER, read_journey
from session_cluster.shared.visits.orders import keep_session, log_out, move_session_first
from session_cluster.shared.visits.sessions import session_keys
from session_cluster.shared.visits.visitor import Visitor, cookie_jar
from session_cluster.shared.visits.walk import StepFailedError
from tests.apps.local_swap import ALL_MOVED, NEW_ID, OLD_ID, both_slots, local_swap

pytestmark = pytest.mark.thorough
REFUSES = "--logins.refuse=true"
INDEXED = "--spring.session.data.redis.repository-type=indexed"
NOTHING_COUNTED = ["moved 0", "staying 0"]
HEADER = "Session-Cluster-Test"


def arrived(url, user, mark="moving"):
    steps = [{"post": "/login", "login": [user, "secret"]}, {"get": "/", "shows": f"Hello {user}"}]
    headers = {"Connection": "close"} | ({HEADER: mark} if mark else {})
    client = httpx.Client(base_url=url, cookies=cookie_jar(), headers=headers, timeout=60)
    visitor = Visitor(client, read_journey(steps), {})
    visitor.arrive()
    return visitor


def is_logged_in(visitor, url):
    return visitor.client.get(url).text.startswith("Hello")


def assert_refused(url, user):
    with pytest.raises(StepFailedError, match=REFUSED_USER):
        arrived(url, user)


@contextmanager
def full_redis(swap):
    swap.redis.ask("CONFIG", "SET", "maxmemory", "1")
    yield
    swap.redis.ask("CONFIG", "SET", "maxmemory", "0")


@pytest.fixture(scope="module")
def swap(tmp_path_factory):
    with both_slots(tmp_path_factory.mktemp("swap"), "4", REFUSES, INDEXED) as started:
        yield started


@pytest.mark.parametrize("slot", ["old", "new"])
def test_user_can_log_in_again_at_once_and_nobody_else_is_logged_out(swap, slot):
    url = getattr(swap, slot)
    visitor, other = arrived(url, "ada"), arrived(url, "grace", mark="")
    assert_refused(url, "ada")
    log_out(visitor)
    assert not swap.redis.ask("KEYS", "*:index:*:ada").strip()
    log_out(arrived(url, "ada"))
    assert not is_logged_in(visitor, url) and is_logged_in(other, url)
    assert not keep_session(other)
    log_out(other)


def test_registry_forgets_a_session_that_redis_no_longer_has(swap):
    visitor = arrived(swap.new, "edsger")
    assert swap.redis.ask("DEL", *session_keys(swap.settings, visitor.cookies)).strip() == "1"
    log_out(visitor)
    log_out(arrived(swap.new, "edsger"))


def test_logout_behind_round_robin_reaches_the_jvm_of_the_login(swap):
    visitor = arrived(swap.new, "barbara")
    with swap.running(Profile.CLUSTERED, "ffffffffff") as second:
        log_out(arrived(second, "barbara"))
        urls = chain([second, second], repeat(swap.new))

        def balance(request):
            request.url = httpx.URL(next(urls))

        visitor.client.event_hooks = {"request": [balance]}
        log_out(visitor)
    log_out(arrived(swap.new, "barbara"))


def test_kept_sessions_move_into_redis_uncounted(swap):
    unlucky = arrived(swap.old, "unlucky")
    assert move_session_first(unlucky)
    with full_redis(swap):
        assert swap.give("try") == NOTHING_COUNTED
    visitors = first, kept, unfit, _ = [arrived(swap.old, user) for user in "abcd"]
    assert move_session_first(first) and keep_session(kept) and keep_session(unfit)
    unfit.client.get("/note?text=lock")
    assert not keep_session(unfit)

    assert swap.give("try") == NOTHING_COUNTED
    assert [is_logged_in(each, swap.new) for each in visitors] == [True, False, False, False]
    assert is_logged_in(first, swap.old)
    log_out(first)
    assert not is_logged_in(first, swap.new)
    log_out(arrived(swap.old, "a"))

    assert swap.give("move") == NOTHING_COUNTED
    assert [is_logged_in(each, swap.new) for each in visitors] == [False, True, False, False]
    swap.give("try")


def test_restart_in_place_moves_real_and_kept_sessions_which_count_only_once_accepted(tmp_path):
    with local_swap(tmp_path, counter_jar("4")) as (swap, _):
        with swap.running(Profile.STICKY, OLD_ID) as url:
            real = arrived(url, "edsger", mark="")
            kept, other = arrived(url, "ada"), arrived(url, "grace")
            assert keep_session(kept)
        (tmp_path / "sessions/SESSIONS.ser").rename(tmp_path / "sessions/saved.ser")
        with swap.running(Profile.CLUSTERED, NEW_ID) as swap.new:
            assert swap.give("load", NEW_ID) == ["moved 1", ALL_MOVED]
            assert is_logged_in(real, swap.new) and is_logged_in(kept, swap.new)
            assert not is_logged_in(other, swap.new)
        with swap.running(Profile.CLUSTERED, "ffffffffff") as url:
            assert not is_logged_in(real, url)
