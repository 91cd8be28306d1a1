"""Sessions in Redis behave like Tomcat's, with real apps and the kit's Redis user."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from uuid import uuid4

import httpx
import pytest

from lab.counting import counter_jar
from roles.agent.machine.network import TEST_HEADER
from roles.profile import Profile
from tests.apps.local_swap import NEW_ID, local_swap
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
                tab.get("/cart/resume")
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
        pytest.param(["4", INDEXED], id="Boot 4, indexed"),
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


def test_page_reads_its_session_once_and_a_change_is_written_once(site, shopper):
    size = 100_000
    shopper.client.post("/note", data={"text": "n" * size})
    for _ in range(20):
        shopper.ask("add", item="i" * (size // 20))
    for page, transfers in (("size", 2), ("add", 3)):
        site.redis.ask("config", "resetstat")
        shopper.ask(page, item="milk")
        assert site.redis.traffic() // size == transfers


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
@pytest.mark.parametrize("repository", ["default", "indexed"])
def test_half_written_session_has_ended_in_boot_3_1(tmp_path, repository):
    option = f"--spring.session.redis.repository-type={repository}"
    with (
        clustered(tmp_path, notes(tmp_path, "3.1", "redis"), option) as site,
        httpx.Client(base_url=site.url, timeout=60) as client,
    ):
        client.post("/", data={"text": "tea"})
        assert client.get("/").text == "Note: tea"
        leave_half_written(site, site.redis.ask("keys", "spring:session:sessions:????????-*"))
        assert client.get("/").text == "Note: null"
        assert client.options("/", headers={TEST_HEADER: "end"}).headers[TEST_HEADER] == "end"


@pytest.mark.parametrize(
    "options",
    [
        pytest.param([f"{REDIS}.save-mode=on-set-attribute"], id="property"),
        pytest.param([INDEXED, "--saves.always=true"], id="customizer", marks=pytest.mark.sweep),
    ],
)
def test_apps_own_save_mode_wins(tmp_path, options):
    """The first mode never saves the milk, and with the second one the slow request undoes it."""
    with clustered(tmp_path, counter_jar("4"), *options) as site, shopping(site) as shopper:
        with shopper.paused_in("read-slowly") as tab:
            tab.get("/cart/add?item=milk")
        assert shopper.ask("show") == "[tea]"


@pytest.mark.sweep
@pytest.mark.parametrize(("boot", "prefix"), [("4", REDIS), ("2.7", "--spring.session.redis")])
def test_immediate_flushes_and_no_timeout_by_default(tmp_path, boot, prefix):
    options = f"{prefix}.flush-mode=immediate", "--spring.session.timeout=0"
    with clustered(tmp_path, counter_jar(boot), *options) as site, shopping(site) as shopper:
        shopper.ask("add", item="milk")
        assert (shopper.ask("show"), shopper.ask("timeout")) == ("[tea, milk]", "-1")
