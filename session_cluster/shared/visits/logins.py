"""Finds a site's login form and logout URL, and detects whether a login was refused."""

import re
from collections.abc import Generator, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import PurePosixPath

import httpx

from session_cluster.shared.visits.pages import form_paths, links, login_form

MOST_REDIRECTS, MOST_PAGES = 10, 12
LOGIN_WORDS = re.compile(
    r"(?<![a-z])(log.?[io]n|sign.?in|anmelden|connexion|entrar|iniciar sesi)"
    r"|войти|로그인|ログイン|登录",
    re.IGNORECASE,
)
# Matches a path that ends in "logout", "logoff" or "signout", in various spellings. Similar paths
# such as /devices/logout-all and /orders/7/sign-off must not match, because requesting them would
# trigger other actions.
LOGOUT_PATH = re.compile(r"(log.?(out|off)|sign.?out)(\.\w+|/)?$", re.IGNORECASE)
FAILURE_WORDS = re.compile(r"error|fail|invalid|denied", re.IGNORECASE)
# A generator that yields each request, receives its response, and returns the page that it found.
Search = Generator[httpx.Request, httpx.Response, httpx.Response | None]


def is_same_site(here: httpx.URL, there: httpx.URL) -> bool:
    return (there.scheme, there.netloc) == (here.scheme, here.netloc)


@dataclass
class LoginSearch:
    """Looks for the login form with GET requests, beginning at `start`."""

    client: httpx.Client | httpx.AsyncClient
    start: httpx.URL
    # Maps each URL tried so far to the final response, after following redirects.
    seen: dict[httpx.URL, httpx.Response] = field(default_factory=dict)

    def page_with_form(self) -> Search:
        """Return the first page that has a login form; None if the search finds none.

        The search begins with `start`, which may redirect to the login page. If `start` is
        /shop/cart, the search continues with /shop/login and /login, and then with /shop/ and /.
        Whenever a page has a login link, that link is tried next.
        """
        waiting = [self.start, *self._guessed_login_urls(), *self._folders()]
        while waiting and len(self.seen) < MOST_PAGES:
            url = waiting.pop(0)
            if url in self.seen:
                continue
            page = yield self.client.build_request("GET", url)
            for _ in range(MOST_REDIRECTS):
                if page.next_request is None or not is_same_site(page.url, page.next_request.url):
                    break
                page = yield page.next_request
            self.seen[url] = page
            if login_form(page):
                return page
            waiting[:0] = _login_links(page)
        return None

    def page_without_form(self) -> httpx.URL | None:
        """Guess the URL of the login page. Call this after `page_with_form` has found no form.

        The search misses a form that JavaScript renders. So return a /login URL that responded with
        a 2xx during the search. Return None if there is no such URL.
        """
        found = [url for url in self._guessed_login_urls() if url in self.seen]
        return next((url for url in reversed(found) if self.seen[url].is_success), None)

    def _folders(self) -> list[httpx.URL]:
        """Return the parent folders of `start`, such as /shop/ and / for /shop/cart.

        The app's context path is unknown, but must be one of these folders.
        """
        path = self.start.raw_path.decode().partition("?")[0]
        parents = PurePosixPath(f"{path}page").parents
        paths = (f"{str(each).rstrip('/')}/" for each in parents)
        return [self.start.copy_with(raw_path=each.encode()) for each in paths]

    def _guessed_login_urls(self) -> list[httpx.URL]:
        return [folder.join("login") for folder in self._folders()]


def _login_links(page: httpx.Response) -> Iterator[httpx.URL]:
    for target, text in links(page):
        is_login = LOGIN_WORDS.search(target) or LOGIN_WORDS.search(text)
        if is_login and (url := _within_site(page, target)):
            yield url


def logout_link(page: httpx.Response) -> str:
    """Return the path and query of the page's logout link, or ""."""
    urls = filter(None, (_within_site(page, target) for target, _ in links(page)))
    return _shortest(url.raw_path.decode() for url in urls if LOGOUT_PATH.search(url.path))


def logout_path(page: httpx.Response) -> str:
    """Return the path that the page's logout form posts to, or ""."""
    return _shortest(filter(LOGOUT_PATH.search, form_paths(page)))


def _shortest(paths: Iterator[str]) -> str:
    # Prefer the shortest path, because an admin page may also have links or forms that log out
    # other users, such as /users/7/logout.
    return min(paths, key=len, default="")


def _within_site(page: httpx.Response, target: str) -> httpx.URL | None:
    with suppress(httpx.InvalidURL, ValueError):
        url = page.url.join(target).copy_with(fragment=None)
        if is_same_site(page.url, url):
            return url
    return None


def sign_of_refusal(responses: Sequence[httpx.Response]) -> str:
    """Describe the evidence that a login was refused; "" if there is none.

    `responses` are the responses to the login request and to its redirects. If the login form
    appears again after at most one redirect, the login counts as refused. After more redirects, the
    form more likely means that the login succeeded and the session was then lost.
    """
    first, last = responses[0], responses[-1]
    if first.status_code == httpx.codes.UNAUTHORIZED:
        return "status 401"
    target = first.next_request.url.raw_path.decode() if first.next_request else ""
    if LOGIN_WORDS.search(target) and FAILURE_WORDS.search(target):
        return "a redirect to the login with an error"
    if len(responses) <= 2 and login_form(last):
        return "the login form again"
    return ""
