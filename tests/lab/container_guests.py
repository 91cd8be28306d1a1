"""Visitors of the guest book, who note whether the containers or the kit's site has served them."""

import re
from contextlib import contextmanager
from time import monotonic

import httpx

from lab.visitor_threads import VisitorThreads
from tests.lab.by_hand import NAME
from tests.lab.rig import wait_until

PASSWORD = "for-all-guests"
PAUSE_SECONDS = 0.25


class Guest:
    """Logs in, writes an entry into the session, and keeps looking at it."""

    def __init__(self, address, entry):
        headers = {"Host": NAME, "Connection": "close"}
        self.client = httpx.Client(
            base_url=f"https://{address}", headers=headers, verify=False, timeout=50
        )
        self.entry, self.looks = entry, []
        self._submit("/login", username="guest", password=PASSWORD)
        self._submit("/", text=entry)

    def _submit(self, path, **fields):
        token = re.search(r'name="_csrf"[^>]* value="(.+?)"', self.client.get(path).text)[1]
        assert self.client.post(path, data={**fields, "_csrf": token}).status_code == 302

    def look(self):
        self.looks.append((self._look(), monotonic()))

    def _look(self):
        """Return who has shown the entry, or what went wrong."""
        try:
            response = self.client.get("/")
        except httpx.TransportError:
            return "nobody"
        # A request that arrives just as nginx stops may get this.
        if response.status_code == 502:
            return "nobody"
        if f"<li>{self.entry}</li>" not in response.text:
            return f"status {response.status_code}"
        return response.headers.get("X-From", "kit")


@contextmanager
def staying(*guests):
    with VisitorThreads() as threads:
        for guest in guests:
            threads.repeat(guest.look, PAUSE_SECONDS)
        wait_until(lambda: all(guest.looks for guest in guests))
        yield guests


@contextmanager
def served(guests, *by):
    """Check who answers the guests during a step, and that the last of `by` does so after it."""
    starts = [len(guest.looks) - 1 for guest in guests]
    yield
    ended = monotonic()
    wait_until(lambda: all(guest.looks[-2][1] > ended for guest in guests))
    for guest, start in zip(guests, starts, strict=True):
        looks = guest.looks[start:]
        assert {who for who, _ in looks} <= set(by) and looks[-1][0] == by[-1], looks
