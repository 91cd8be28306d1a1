"""Visitors of the counter app in local JVMs."""

import httpx
from tenacity import retry, stop_after_delay, wait_fixed


class Visitor:
    """Sends only the cookie that it has been given."""

    def __init__(self, url, name="", note="first"):
        self.name, self.cookie = name, ""
        first = (
            ("/login", {"username": name, "password": "secret"})
            if name
            else ("/note", {"text": note})
        )
        self.cookie = cookie_in(httpx.post(url + first[0], data=first[1], timeout=60))

    def ask(self, url, path="/", method="GET", **headers):
        return httpx.request(
            method, url + path, headers={"Cookie": self.cookie, **headers}, timeout=60
        )

    def is_logged_in(self, url):
        return self.ask(url).text == f"Hello {self.name}"


def cookie_in(response):
    return response.headers.get_list("Set-Cookie")[-1].partition(";")[0]


@retry(stop=stop_after_delay(30), wait=wait_fixed(0.1), reraise=True)
def eventually(condition):
    assert condition()
