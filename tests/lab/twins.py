"""Visitors of the counter app who send each request to a lab, and to a site that is left alone."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from itertools import count
from threading import Event

import httpx

from lab.visitor_threads import VisitorThreads

PAUSE_SECONDS = 0.5
_numbers = count()


class Browser:
    def __init__(self, url):
        # With a new connection for each request, nginx's reloads can't close one that is in use.
        no_keepalive = httpx.Limits(max_keepalive_connections=0)
        self.client = httpx.Client(base_url=url, timeout=300, limits=no_keepalive, verify=False)
        self.session_id, self._numbers_of_ids = None, {}

    def ask(self, method, path, **content):
        response = self.client.request(method, path, **content)
        location = httpx.URL(response.headers.get("Location", "")).path
        return response.status_code, location, response.text if response.is_success else ""

    def session_number(self):
        """Return how many other session IDs the app has seen from this browser before."""
        self.session_id = self.ask("GET", "/cart/id")[2]
        return self._numbers_of_ids.setdefault(self.session_id, len(self._numbers_of_ids))


class Twin:
    """A logged-in visitor with a cart. Each method asserts that both sites respond alike."""

    def __init__(self, *urls):
        self.name, self._browsers = f"twin{next(_numbers)}", [Browser(url) for url in urls]
        self.log_in()
        self.shop()

    @property
    def session_id(self):
        """Return the ID that the lab's app has last shown to this visitor."""
        return self._browsers[0].session_id

    def _on_both(self, action):
        found, expected = map(action, self._browsers)
        assert found == expected, f"{self.name} got {found} instead of {expected}"
        return found

    def ask(self, method, path, **content):
        return self._on_both(lambda browser: browser.ask(method, path, **content))[2]

    def log_in(self):
        self.ask("POST", "/login", data={"username": self.name, "password": "secret"})
        self._tokens = {each: each.ask("GET", "/token")[2] for each in self._browsers}

    def shop(self):
        assert self.ask("GET", "/") == f"Hello {self.name}"
        item = f"item{next(_numbers)}"
        self.ask("GET", f"/cart/add?item={item}")
        assert item in self.ask("GET", "/cart/show")
        self._on_both(Browser.session_number)
        self._on_both(lambda b: b.ask("PUT", "/note", headers={"X-CSRF-TOKEN": self._tokens[b]}))

    @contextmanager
    def slow_upload(self):
        """Send a request whose body ends after the block. Its CSRF token needs the session."""
        browser, has_begun, may_end = self._browsers[0], Event(), Event()

        def body():
            yield bytes(100_000)
            has_begun.set()
            while not may_end.wait(PAUSE_SECONDS):
                yield b"0"

        headers = {"X-CSRF-TOKEN": self._tokens[browser]}
        with ThreadPoolExecutor() as pool:
            upload = pool.submit(browser.ask, "PUT", "/note", content=body(), headers=headers)
            try:
                assert has_begun.wait(60)
                yield
            finally:
                may_end.set()
        assert upload.result()[0] == 200

    def log_out_and_keep_cookies(self):
        copies = [httpx.Cookies(each.client.cookies) for each in self._browsers]
        self.ask("POST", "/logout")
        for browser, cookies in zip(self._browsers, copies, strict=True):
            browser.client.cookies = cookies
        return self

    def is_logged_out(self):
        return self.ask("GET", "/") == "nobody"


@contextmanager
def shopping(twins):
    """Keep these visitors busy. The first also logs in again and again, which changes its ID."""

    def shop(twin):
        if twin is twins[0]:
            twin.log_in()
        twin.shop()

    with VisitorThreads() as threads:
        for twin in twins:
            threads.repeat(partial(shop, twin), PAUSE_SECONDS)
        yield
