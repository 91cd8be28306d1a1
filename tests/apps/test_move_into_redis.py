"""Sessions move from Tomcat's memory into Redis, with real apps and the kit's Redis user."""

import re
from base64 import b64encode
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from functools import partial
from http.server import BaseHTTPRequestHandler, HTTPServer
from itertools import product
from threading import Thread
from time import time
from uuid import uuid4

import httpx
import pytest
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

from lab.counting import counter_jar
from lab.visitor_threads import VisitorThreads
from roles.agent.limits import DEFAULT_SESSION_SECONDS
from roles.agent.machine.network import PROBE, TEST_HEADER
from roles.profile import Profile
from tests.apps.counter_visitors import Visitor, cookie_in, eventually
from tests.apps.local_swap import ALL_MOVED, NEW_ID, OLD_ID, SECRET, both_slots, local_swap
from tests.apps.old_boot import notes

pytestmark = pytest.mark.thorough
INDEXED = "--spring.session.data.redis.repository-type=indexed"
LAZY = "--spring.main.lazy-initialization=true"
OWN_COOKIE = "--server.servlet.session.cookie.name=SHOP"
MOVE = "Session-Cluster-Move"
TOMCATS_LONGEST_MESSAGE = 8192


@pytest.fixture(scope="module")
def slots(tmp_path_factory):
    with both_slots(tmp_path_factory.mktemp("swap"), "4", "--csrf=true") as swap:
        yield swap


@pytest.fixture
def swap(slots):
    """Provide an old slot that takes new visitors, and is empty again afterwards."""
    yield slots
    slots.redis.ask("CONFIG", "SET", "maxmemory", "0")
    assert ALL_MOVED in slots.give("move")
    slots.order.unlink()
    test = {"Session-Cluster-Test": "1"}
    eventually(
        lambda: cookie_in(httpx.get(f"{slots.old}/note?text=a", headers=test)).endswith(OLD_ID)
    )


def assert_login_and_token_move(swap):
    visitor = Visitor(swap.old, "ada")
    token = visitor.ask(swap.old, "/token").text
    assert swap.give("try") == ["moved 0", ALL_MOVED] and not swap.is_in_redis(visitor)
    assert swap.give("move")[1:] == [ALL_MOVED] and swap.is_in_redis(visitor)
    for url in (swap.old, swap.new):
        assert visitor.ask(url, "/note?text=put", "PUT").status_code == 403
        assert visitor.ask(url, "/note?text=put", "PUT", **{"X-CSRF-TOKEN": token}).text == "put"
    assert visitor.is_logged_in(swap.new) and visitor.is_logged_in(swap.old)
    assert_probes_leave_no_session(swap, visitor)
    assert_no_response_has_a_cookie(swap, visitor)
    assert_websocket_works_through_the_old_slot(swap, visitor)
    visitor.ask(swap.new, "/logout", "POST")
    swap.give("move")
    assert not visitor.is_logged_in(swap.new) and not visitor.is_logged_in(swap.old)


def assert_probes_leave_no_session(swap, visitor):
    def sessions():
        return set(swap.redis.ask("KEYS", "*:sessions:*").split())

    def probe():
        return httpx.get(f"{swap.new}/note?text=a", headers={TEST_HEADER: PROBE}, timeout=60)

    before = sessions()
    # More than Tomcat has idle threads, so that the next visitor gets the thread of a probe.
    assert {probe().text for _ in range(12)} == {"a"} and sessions() <= before
    assert Visitor(swap.new).ask(swap.new, "/note").text == "first"
    visitor.ask(swap.new, "/note?text=saved", **{TEST_HEADER: PROBE})
    assert visitor.ask(swap.new, "/note").text == "saved"
    swap.redis.ask("ACL", "SETUSER", swap.settings.app_name, "resetkeys")
    status = probe().status_code
    swap.redis.ask("ACL", "SETUSER", swap.settings.app_name, "~spring:session:*")
    assert status == 500


def assert_no_response_has_a_cookie(swap, visitor):
    """A shared cache may store any of these, and would give the login to other visitors."""
    assert "public" in visitor.ask(swap.new, "/site.css").headers["Cache-Control"]
    expired = f"SESSION={b64encode(str(uuid4()).encode()).decode()}"
    for cookies in (visitor.cookie, f"{expired}; {visitor.cookie}"):
        for url, path in product((swap.old, swap.new), ("/site.css", "/", "/missing.png")):
            assert "Set-Cookie" not in visitor.ask(url, path, Cookie=cookies).headers


def assert_websocket_works_through_the_old_slot(swap, visitor):
    url, cookie = f"{swap.old.replace('http', 'ws')}/echo", {"Cookie": visitor.cookie}
    with connect(url, additional_headers=cookie, proxy=None, compression=None) as socket:
        for text in ("first", "x" * (TOMCATS_LONGEST_MESSAGE - 1)):
            socket.send(text)
            assert socket.recv(timeout=60) == f"{visitor.name}: {text}"
        socket.send("x" * (TOMCATS_LONGEST_MESSAGE + 1))
        with pytest.raises(ConnectionClosed):
            socket.recv(timeout=60)


def test_login_and_token_move_and_a_logout_holds_in_both_slots(swap):
    assert_login_and_token_move(swap)


@pytest.mark.sweep
def test_lazy_app_with_the_indexed_repository_and_one_name_for_both_cookies(tmp_path):
    with both_slots(tmp_path, "4", "--csrf=true", LAZY, INDEXED, OWN_COOKIE) as swap:
        assert_login_and_token_move(swap)


@pytest.mark.parametrize(
    ("ends_by", "field", "status"),
    [("logout", "unused", 200), ("order", "unused", 200), ("logout", "text", 500)],
)
def test_request_whose_session_has_ended_fails_only_if_it_loses_a_change(
    swap, ends_by, field, status
):
    visitor = Visitor(swap.new, f"ada-{ends_by}-{field}")
    swap.redis.ask("CONFIG", "RESETSTAT")

    def form_after_logout():
        yield f"{field}=".encode()
        eventually(lambda: "cmdstat_hgetall" in swap.redis.ask("INFO", "commandstats"))
        if ends_by == "logout":
            visitor.ask(swap.new, "/logout", "POST")
        else:
            visitor.ask(swap.new, "/", "OPTIONS", **{TEST_HEADER: "end"})
        yield b"late"

    headers = {"Cookie": visitor.cookie, "Content-Type": "application/x-www-form-urlencoded"}
    late = httpx.post(f"{swap.new}/note", content=form_after_logout(), headers=headers, timeout=60)
    assert late.status_code == status and "Set-Cookie" not in late.headers
    assert visitor.ask(swap.new).text == "nobody"


def test_jvm_reports_the_scope_that_its_cookie_really_has(swap):
    header = httpx.get(f"{swap.new}/note?text=a", timeout=60).headers["Set-Cookie"]
    assert "; Path=/;" in header and "cookiescope Path=/\n" in swap.description()


def test_idle_time_goes_on(swap):
    visitor, last_request = Visitor(swap.old), time()
    eventually(lambda: time() > last_request + 2)
    swap.give("move")
    expiry = int(swap.redis.ask("PEXPIRETIME", swap.key_of(visitor.cookie))) / 1000
    timeout = swap.settings.session_timeout_seconds or DEFAULT_SESSION_SECONDS
    assert expiry == pytest.approx(last_request + timeout, abs=1)


def test_no_update_is_lost_while_the_sessions_move(swap):
    visitors = [Visitor(swap.old, f"user{number}") for number in range(6)]
    counts = {visitor: [] for visitor in visitors}

    def count(visitor):
        counts[visitor].append(int(visitor.ask(swap.old, "/count", "POST").text.split()[0]))

    with VisitorThreads() as threads:
        for visitor in visitors:
            threads.repeat(partial(count, visitor))
        swap.give("move")
        eventually(lambda: all(map(swap.is_in_redis, visitors)))
    for visitor, own in counts.items():
        assert visitor.ask(swap.new, "/count", "POST").text.split()[0] == str(len(own) + 1)


def test_old_slot_that_is_active_again_forwards_only_those_who_have_moved(swap):
    moved = Visitor(swap.old, "ada")
    swap.give("move")
    swap.give("follow")
    eventually(lambda: Visitor(swap.old).cookie.endswith(OLD_ID))
    assert moved.is_logged_in(swap.old)
    in_redis = Visitor(swap.new, "grace")
    assert in_redis.cookie.startswith("SESSION=") and in_redis.is_logged_in(swap.old)


@pytest.mark.parametrize(("phases", "status"), [(["try"], 200), (["follow", "try"], 503)])
def test_failed_lookup_stops_a_request_only_if_real_sessions_may_be_in_redis(swap, phases, status):
    visitor = Visitor(swap.new, "grace")
    for phase in phases:
        swap.give(phase)
    swap.redis.ask("ACL", "SETUSER", swap.settings.app_name, "-exists", "-hgetall")
    response = visitor.ask(swap.old)
    swap.redis.ask("ACL", "SETUSER", swap.settings.app_name, "+exists", "+hgetall")
    assert response.status_code == status and visitor.is_logged_in(swap.old)


def test_sessions_stay_in_memory_if_redis_is_full(swap):
    visitor = Visitor(swap.old, "ada")
    swap.redis.ask("CONFIG", "SET", "maxmemory", "1")
    *_, reason, code = swap.give("move")
    assert reason.startswith("stays Redis is full") and code == "code REDIS_FAILURE"
    assert visitor.is_logged_in(swap.old) and not swap.is_in_redis(visitor)


def test_no_session_moves_into_a_redis_that_would_evict_another_key_for_it(swap):
    visitor = Visitor(swap.old, "ada")
    swap.redis.ask(
        "EVAL", "for n = 1, 3000 do redis.call('SETEX', n, 60, ARGV[1]) end", "0", "x" * 999
    )
    used = re.search(r"used_memory:(\d+)", swap.redis.ask("INFO", "memory"))[1]
    swap.redis.ask("CONFIG", "SET", "maxmemory-policy", "volatile-ttl", "maxmemory", used)
    *_, reason, code = swap.give("move")
    swap.redis.ask("CONFIG", "SET", "maxmemory-policy", "noeviction")
    assert reason.startswith("stays Redis is full") and code == "code REDIS_FAILURE"
    assert visitor.is_logged_in(swap.old) and not swap.is_in_redis(visitor)


def test_logout_holds_if_redis_has_saved_a_session_without_saying_so(swap):
    visitor = Visitor(swap.old, "ada")
    # The app's writes time out, and Redis carries them out later.
    swap.redis.ask("CLIENT", "PAUSE", "60000", "WRITE")
    try:
        assert swap.give("move")[2].startswith("stays Redis has failed")
        assert visitor.ask(swap.old, "/logout", "POST").status_code == 503
    finally:
        swap.redis.ask("CLIENT", "UNPAUSE")
    eventually(lambda: visitor.is_logged_in(swap.old))
    visitor.ask(swap.old, "/logout", "POST")
    assert not visitor.is_logged_in(swap.new)


@contextmanager
def first_save_delayed(swap):
    """Relay the old slot's questions, except its first SAVE. Provide functions that resend each."""
    receiver, questions = swap.new, {}

    class Relay(BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            send = partial(httpx.post, receiver, content=body, headers=self.headers.items())
            question = self.headers[MOVE].split()[1]
            self.send_response(200)
            if question != "SAVE" or question in questions:
                answer = send(timeout=60)
                for name in (MOVE, "Session-Cluster-Answer"):
                    self.send_header(name, answer.headers[name])
            questions.setdefault(question, send)
            self.end_headers()

    with HTTPServer((httpx.URL(receiver).host, 0), Relay) as relay:
        Thread(target=relay.serve_forever).start()
        swap.new = str(httpx.URL(receiver, port=relay.server_port))
        try:
            yield questions
        finally:
            swap.new = receiver
            relay.shutdown()


def test_save_that_arrives_after_its_time_limit_undoes_no_logout(swap):
    visitor = Visitor(swap.old, "ada")
    with first_save_delayed(swap) as late:
        assert "does not answer" in swap.give("move")[2]
    assert visitor.ask(swap.old, "/logout", "POST").is_redirect
    late["SAVE"](timeout=60)
    assert not visitor.is_logged_in(swap.new)


def test_deletion_that_arrives_late_ends_no_session_that_has_moved_since(swap):
    visitor = Visitor(swap.old, "ada")
    with first_save_delayed(swap) as late:
        assert "does not answer" in swap.give("move")[2]
    assert swap.give("move") == ["moved 1", ALL_MOVED]
    late["DELETE"](timeout=60)
    assert visitor.is_logged_in(swap.new)


def test_inspection_names_what_redis_cannot_keep(swap):
    unfit, fit = Visitor(swap.old, note="lock"), Visitor(swap.old)
    reason = "the class java.lang.Object in the attribute note cannot be stored in Redis"
    assert any(line.startswith(f"unfit {reason}") for line in swap.inspect())
    assert "javaserializer 1" in swap.description()
    _, staying, _, code = swap.give("move")
    assert (staying, code) == ("staying 1", "code CLASS_OBSTACLE") and swap.is_in_redis(fit)
    assert unfit.ask(swap.old, "/note").text.startswith("java.lang.Object")
    unfit.ask(swap.old, "/note?text=plain")


def test_only_the_other_slot_can_ask_for_a_move(swap):
    swap.give("try")
    for secret, answer in ((SECRET, "done"), ("guessed", None)):
        response = httpx.post(swap.new, headers={MOVE: f"{secret} PING"})
        assert response.headers.get(MOVE) == answer


def test_apps_own_serializer_is_tried_first_and_moves_logins_once_it_is_set_up(tmp_path):
    with local_swap(tmp_path, counter_jar("2.7"), "--csrf=true") as (swap, stack):
        swap.old = stack.enter_context(swap.running(Profile.STICKY, OLD_ID))
        with swap.running(Profile.CLUSTERED, NEW_ID, options=["--json=plain"]) as swap.new:
            assert "javaserializer" not in swap.description()
            writer = Visitor(swap.old)
            assert swap.give("try") == ["moved 0", ALL_MOVED]
            writer.ask(swap.old, "/draft?text=tea")
            assert "would be altered by storing it" in swap.give("try")[2]
            writer.ask(swap.old, "/logout", "POST")

            refused = Visitor(swap.old, "grace")
            *_, reason, code = swap.give("try")
            assert code == "code OBSTACLE"
            assert "in the attribute SPRING_SECURITY_CONTEXT cannot be stored in Redis" in reason
            assert "Configure the app's GenericJackson2JsonRedisSerializer" in reason
            assert fault_of(swap) == reason.replace("stays", "unfit", 1)
            assert refused.is_logged_in(swap.old)
        swap.order.unlink()
        with swap.running(Profile.CLUSTERED, NEW_ID, options=["--json=with-logins"]) as swap.new:
            assert_login_and_token_move(swap)
            assert refused.is_logged_in(swap.new)


def fault_of(swap):
    return (swap.folder / NEW_ID / "unfit").read_text().splitlines()[1]


@pytest.mark.sweep
def test_oauth2_tokens_outside_the_sessions_prevent_the_move_but_not_the_test(tmp_path):
    client = "--spring.security.oauth2.client.registration.github.client-id=unused"
    report = tmp_path / OLD_ID / "sessions"
    with local_swap(tmp_path, counter_jar("2.7"), client) as (swap, _):
        with swap.running(Profile.STICKY, OLD_ID, options=["--tokens.in.session=true"]):
            assert {"handover 2", "gives 1"} <= set(report.read_text().splitlines())
        with swap.running(Profile.STICKY, OLD_ID) as url:
            visitor = Visitor(url, "ada")
            Visitor(url, note="lock")
            assert "gives 1" not in report.read_text()
            assert "HttpSessionOAuth2AuthorizedClientRepository" in report.read_text()
            assert swap.inspect()[-2].startswith("unfit the class java.lang.Object")
        (tmp_path / "sessions/SESSIONS.ser").rename(tmp_path / "sessions/saved.ser")
        with swap.running(Profile.CLUSTERED, NEW_ID, options=["--json=plain"]) as swap.new:
            swap.give("test", NEW_ID)
            assert "SPRING_SECURITY_CONTEXT" in fault_of(swap)
            assert not swap.is_in_redis(visitor)


@pytest.mark.thorough
@pytest.mark.parametrize("boot", ["2.7", "4"])
def test_inspection_counts_the_visitors_whose_tokens_a_restart_would_lose(tmp_path, boot):
    client = "--spring.security.oauth2.client.registration.github.client-id=unused"
    with (
        local_swap(tmp_path, counter_jar(boot), client) as (swap, _),
        swap.running(Profile.STICKY, OLD_ID) as url,
    ):
        visitor = Visitor(url, "ada")
        for grant, count in (("client_credentials", 0), ("authorization_code", 1)):
            assert visitor.ask(url, f"/authorize?grant={grant}").status_code == 200
            assert f"tokens {count}" in swap.inspect()


def test_rollback_in_place_leaves_out_only_the_sessions_that_redis_cannot_store(tmp_path):
    with local_swap(tmp_path, counter_jar("2.7")) as (swap, _):
        with swap.running(Profile.STICKY, OLD_ID) as url:
            fit, unfit = Visitor(url), Visitor(url, "ada")
        (tmp_path / "sessions/SESSIONS.ser").rename(tmp_path / "sessions/saved.ser")
        with swap.running(Profile.CLUSTERED, NEW_ID, options=["--json=plain"]) as swap.new:
            assert swap.give("load", NEW_ID)[0] == "moved 0"
            assert swap.give("salvage", NEW_ID) == ["moved 1", ALL_MOVED]
            assert swap.is_in_redis(fit) and not swap.is_in_redis(unfit)


def test_same_deploy_can_add_spring_session(tmp_path):
    with local_swap(tmp_path, notes(tmp_path, "3.1", "redis")) as (swap, stack):
        old = stack.enter_context(swap.running(Profile.STICKY, OLD_ID, notes(tmp_path, "3.1")))
        swap.new = stack.enter_context(swap.running(Profile.CLUSTERED, NEW_ID))
        cookie = cookie_in(httpx.post(old, data={"text": "from memory"}, timeout=60))
        assert swap.give("move") == ["moved 1", ALL_MOVED]
        assert "from memory" in httpx.get(swap.new, headers={"Cookie": cookie}, timeout=60).text


@pytest.mark.parametrize("boot", ["4", pytest.param("2.7", marks=pytest.mark.sweep)])
def test_stopping_jvm_waits_for_a_forwarded_request_but_not_for_an_event_stream(tmp_path, boot):
    log = tmp_path / OLD_ID / "app.log"
    with local_swap(tmp_path, counter_jar(boot)) as (swap, stack):
        old_jvm = stack.enter_context(ExitStack())
        old = old_jvm.enter_context(swap.running(Profile.STICKY, OLD_ID))
        swap.new = stack.enter_context(swap.running(Profile.CLUSTERED, NEW_ID))
        visitor = Visitor(old, "slow")
        assert ALL_MOVED in swap.give("move")
        events = httpx.stream("GET", f"{old}/events", headers={"Cookie": visitor.cookie})
        with events, ThreadPoolExecutor() as pool:
            slow = pool.submit(visitor.ask, old, "/cart/add-in-callable?item=late")
            httpx.get(f"{swap.new}/cart/await-pause", timeout=60)
            stop = pool.submit(old_jvm.close)
            eventually(lambda: "Commencing graceful shutdown" in log.read_text())
            # A JVM that doesn't wait is gone within this time.
            with pytest.raises(TimeoutError):
                stop.result(timeout=5)
            httpx.get(f"{swap.new}/cart/resume", timeout=60)
        assert slow.result().status_code == 200
        assert "Graceful shutdown complete" in log.read_text()
