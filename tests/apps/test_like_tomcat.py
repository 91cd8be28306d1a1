"""Sessions in Redis behave like Tomcat's, with real apps and the kit's Redis user."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from threading import Event
from uuid import uuid4

import httpx
import pytest

from lab.counting import counter_jar
from roles.agent.machine.network import TEST_HEADER
from roles.profile import Profile
from tests.apps.local_swap import NEW_ID, OLD_ID, local_swap
from tests.apps.old_boot import notes

pytestmark = pytest.mark.thorough
REDIS = "--spring.session.data.redis"
INDEXED = f"{REDIS}.repository-type=indexed"
YEAR = 365 * 24 * 3600


@contextmanager
def clustered(folder, jar, *options):
    with (
        local_swap(folder, jar, *options) as (site, _),
        site.running(Profile.CLUSTERED, NEW_ID) as site.url,
    ):
        yield site


class Shopper:
    def __init__(self, site, client):
        self.site, self.client = site, client
        self.ask("add", item="tea")

    def ask(self, page, **query):
        response = self.client.get(f"/cart/{page}", params=query)
        # Tomcat reads the next request of a connection only after the last save of this one.
        self.client.options("/", extensions={"target": b"*"})
        return response.raise_for_status().text

    def log_in(self, name):
        self.client.post("/login", data={"username": name, "password": "secret"})
        assert self.client.get("/").text == f"Hello {name}"

    @property
    def key(self):
        return f"spring:session:sessions:{self.ask('id')}"

    @contextmanager
    def paused_in(self, page, **query):
        """Provide a second tab, while a request of this one is paused."""
        tab = httpx.Client(base_url=self.site.url, cookies=self.client.cookies, timeout=60)
        with tab, ThreadPoolExecutor() as pool:
            request = pool.submit(self.ask, page, **query)
            httpx.get(f"{self.site.url}/cart/await-pause", timeout=60)
            try:
                yield tab
            finally:
                httpx.get(f"{self.site.url}/cart/resume", timeout=60)
            request.result()


@contextmanager
def shopping(site):
    with httpx.Client(base_url=site.url, timeout=60) as client:
        yield Shopper(site, client)


@pytest.fixture(
    scope="module",
    params=[
        pytest.param(["4"], id="Boot 4"),
        pytest.param(["2.7", "--json=with-logins"], id="Boot 2.7, indexed, JSON"),
        pytest.param(["4", INDEXED], id="Boot 4, indexed", marks=pytest.mark.sweep),
    ],
)
def site(request, tmp_path_factory):
    boot, *options = request.param
    with clustered(tmp_path_factory.mktemp("site"), counter_jar(boot), *options) as running:
        running.boot = boot
        running.is_indexed = boot == "2.7" or INDEXED in options
        yield running


@pytest.fixture
def shopper(site):
    with shopping(site) as new:
        yield new


@pytest.mark.parametrize("page", ["add", "add-after-commit"])
def test_change_in_place_is_saved(shopper, page):
    shopper.log_in(uuid4().hex)
    shopper.ask(page, item="milk")
    assert shopper.ask("show") == "[tea, milk]"


def test_removed_attribute_stays_removed_and_a_new_one_is_watched(shopper):
    shopper.ask("remove")
    shopper.ask("add-after-commit", item="milk")
    assert shopper.ask("show") == "[milk]"


@pytest.mark.parametrize("page", ["add-in-callable", "add-in-async-context"])
def test_asynchronous_change_is_saved(shopper, page):
    with shopper.paused_in(page, item="milk") as tab:
        assert tab.get("/cart/show").text == "[tea]"
    assert shopper.ask("show") == "[tea, milk]"


@pytest.mark.parametrize("page", ["read-slowly", "read-slowly-in-scope"])
def test_request_that_only_reads_undoes_no_change(shopper, page):
    with shopper.paused_in(page) as tab:
        tab.get("/cart/add?item=milk")
    assert shopper.ask("show") == "[tea, milk]"


def test_only_a_change_is_written_and_only_once(site, shopper):
    for page, writes in (("show", 1), ("add", 2)):
        site.redis.ask("config", "resetstat")
        shopper.ask(page, item="milk")
        # Every request also writes its time of access.
        assert f"cmdstat_hmset:calls={writes}," in site.redis.ask("info", "commandstats")


def test_pages_that_fill_a_cache_undo_no_simultaneous_change(site, shopper):
    """Unlike a paused request, these also hit the moment between a check and its write."""
    items, is_done = [f"item{number}" for number in range(60)], Event()

    def run(client, action, name):
        query = {"name": name, "action": action, "style": "plain", "pauses": False}
        client.get("/script/run", params=query).raise_for_status()

    def show_until_done():
        with httpx.Client(base_url=site.url, cookies=shopper.client.cookies, timeout=60) as tab:
            while not is_done.is_set():
                run(tab, "show", uuid4().hex)

    with ThreadPoolExecutor() as pool:
        tabs = [pool.submit(show_until_done) for _ in range(3)]
        try:
            for item in items:
                run(shopper.client, "add", item)
        finally:
            is_done.set()
        for tab in tabs:
            tab.result()
    assert shopper.client.get("/script/state").json()["items"] == items


def test_change_in_place_is_saved_if_redis_forbids_transactions(site, shopper):
    user = site.settings.app_name
    site.redis.ask("acl", "setuser", user, "-@transaction")
    try:
        with shopper.paused_in("add-in-callable", item="outdated") as tab:
            tab.get("/cart/add?item=milk")
    finally:
        site.redis.ask("acl", "setuser", user, "+@transaction")
    assert shopper.ask("show") == "[tea, milk]"
    assert "lacks +@transaction" in (site.folder / NEW_ID / "app.log").read_text()


def test_user_who_is_changed_in_place_is_saved_and_indexed(site, shopper):
    old, new = uuid4().hex, uuid4().hex
    shopper.log_in(old)
    shopper.ask("become", user=new)
    assert shopper.client.get("/").text == f"Hello {new}"
    if site.is_indexed:
        assert [shopper.ask("sessions", user=each) for each in (old, new)] == ["0", "1"]


@pytest.mark.parametrize("item", ["unwritable", "unreadable"])
def test_change_that_redis_cannot_keep_is_logged_and_fails_nothing(site, shopper, item):
    log = site.folder / NEW_ID / "app.log"
    before = len(log.read_text())
    for _ in range(2):
        shopper.ask("add", item=item)
    assert shopper.ask("show") == "[tea]"
    assert log.read_text()[before:].count("cannot save changes to the attribute cart") == 1


def test_app_can_mix_the_requests_repository_with_the_bean(shopper):
    shopper.ask("add-by-repositories", id=shopper.ask("id"))
    assert shopper.ask("show") == "[tea, one, two]"


@pytest.mark.parametrize("seconds", [0, -1])
def test_session_can_have_no_timeout(site, shopper, seconds):
    assert shopper.ask("timeout", seconds=seconds) == shopper.ask("timeout") == "-1"
    assert int(site.redis.ask("ttl", shopper.key)) > YEAR and shopper.ask("show") == "[tea]"
    assert shopper.ask("timeout", seconds=60) == "60"
    assert 0 < int(site.redis.ask("ttl", shopper.key)) < YEAR


def leave_half_written(site, key):
    assert site.redis.ask("hdel", key, "creationTime", "maxInactiveInterval") == "2"


def test_visitor_with_a_half_written_session_can_log_in_again(site, shopper):
    name = uuid4().hex
    shopper.log_in(name)
    leave_half_written(site, shopper.key)
    assert shopper.client.get("/").text == "nobody"
    shopper.log_in(name)
    assert shopper.ask("show") == "[]"
    if site.is_indexed:
        # Spring Session 2 still lists the half-written session.
        assert shopper.ask("sessions", user=name) == {"2.7": "2", "4": "1"}[site.boot]


@pytest.mark.sweep
def test_half_written_session_has_ended_in_boot_3_1(tmp_path):
    with (
        clustered(tmp_path, notes(tmp_path, "3.1", "redis")) as site,
        httpx.Client(base_url=site.url, timeout=60) as client,
    ):
        client.post("/", data={"text": "tea"})
        assert client.get("/").text == "Note: tea"
        leave_half_written(site, site.redis.ask("keys", "spring:session:sessions:????????-*"))
        assert client.get("/").text == "Note: null"
        assert client.options("/", headers={TEST_HEADER: "end"}).headers[TEST_HEADER] == "end"


def rename_class_of_cart(shopper, name):
    """Make the cart look as if an earlier release had stored it; return the session's key."""
    script = """local cart = redis.call('HGET', KEYS[1], 'sessionAttr:cart')
        redis.call('HSET', KEYS[1], 'sessionAttr:cart', (cart:gsub('ArrayList', ARGV[1])))"""
    shopper.site.redis.ask("eval", script, "1", key := shopper.key, name)
    return key


@contextmanager
def allowing_unreadable(site, line):
    (site.folder / "unreadable").write_text(f"{line}\n")
    try:
        yield
    finally:
        (site.folder / "unreadable").unlink()


def test_only_the_sessions_with_an_accepted_fault_end(site, shopper):
    name = uuid4().hex
    shopper.log_in(name)
    key = rename_class_of_cart(shopper, "FirstCart")
    assert shopper.client.get("/cart/show").status_code == 500
    assert "unreadable java.util.FirstCart\n" in site.description()
    with (
        shopping(site) as readable,
        shopping(site) as other,
        allowing_unreadable(site, "java.util.FirstCart old"),
    ):
        rename_class_of_cart(other, "OtherCart")
        assert shopper.ask("show") == "[]" and shopper.key != key
        assert shopper.client.get("/").text != f"Hello {name}"
        assert site.redis.ask("exists", key.replace("sessions:", "sessions:expires:")) == "0"
        assert site.is_indexed or site.redis.ask("exists", key) == "0"
        assert readable.ask("show") == "[tea]"
        assert other.client.get("/cart/show").status_code == 500


def test_unreadable_session_does_not_break_its_users_next_login(site, shopper):
    name = uuid4().hex
    shopper.log_in(name)
    rename_class_of_cart(shopper, "LoginCart")
    with shopping(site) as elsewhere, allowing_unreadable(site, "java.util.LoginCart old"):
        elsewhere.log_in(name)
        assert not site.is_indexed or elsewhere.ask("sessions", user=name) != "0"


def test_restored_release_ends_any_unreadable_session_but_shows_it_to_a_rehearsal(site, shopper):
    rename_class_of_cart(shopper, "NewerCart")
    with allowing_unreadable(site, f"* {OLD_ID}"):
        assert shopper.client.get("/cart/show").status_code == 500
    with allowing_unreadable(site, f"* {NEW_ID}"):
        assert shopper.client.get("/cart/show", headers={TEST_HEADER: "probe"}).status_code == 500
        assert shopper.ask("show") == "[]"


def test_apps_own_save_mode_wins(tmp_path):
    option = f"{REDIS}.save-mode=on-set-attribute"
    with clustered(tmp_path, counter_jar("4"), option) as site, shopping(site) as shopper:
        shopper.ask("add", item="milk")
        assert shopper.ask("show") == "[tea]"


@pytest.mark.sweep
def test_immediate_flushes_and_no_timeout_by_default(tmp_path):
    options = "--spring.session.redis.flush-mode=immediate", "--spring.session.timeout=0"
    with clustered(tmp_path, counter_jar("2.7"), *options) as site, shopping(site) as shopper:
        shopper.ask("add", item="milk")
        assert (shopper.ask("show"), shopper.ask("timeout")) == ("[tea, milk]", "-1")
