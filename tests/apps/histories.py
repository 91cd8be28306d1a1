"""Generates one browser's overlapping requests, and plays them against the counter app.

A request reads its session when it begins, and acts on the session when it finishes. The app
pauses the request in between, so a history always overlaps in the same way.
"""

import json
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException
from select import select
from time import monotonic
from urllib.parse import urlencode, urlsplit

PATIENCE_SECONDS = 60
# A session outlives one such wait, but not two in a row.
WAIT_MINUTES = 20
EVENTS, MOST_OPEN = 12, 3
BASKET_ACTIONS = ("read", "show", "add", "add-in-place")
OTHER_ACTIONS = ("clear", "note", "login", "logout", "logout-in-session")
# The actions that a request of each style can have. The pause of a "committed" request comes after
# its response has begun. The other two styles are asynchronous, and name how the request ends.
STYLES = {
    "plain": (*BASKET_ACTIONS, *OTHER_ACTIONS, "login", "read-in-scope", "late-note"),
    "committed": (*BASKET_ACTIONS, "clear", "note", "logout", "read-in-scope", "late-note"),
    "dispatched": (*BASKET_ACTIONS, *OTHER_ACTIONS),
    "completed": BASKET_ACTIONS,
}


@dataclass(frozen=True)
class Request:
    name: str
    action: str
    style: str = "plain"


def at_once(request):
    return [("begin", request), ("finish", request)]


def generate(random):
    """Return a list of events: ("begin", request), ("finish", request) or ("wait", None)."""
    events, unfinished = at_once(Request("tea", "add")), []
    for number in range(EVENTS):
        style = random.choice(["plain", *STYLES])
        request = Request(f"r{number}", random.choice(STYLES[style]), style)
        (kind,) = random.choices(["begin", "finish", "at once", "wait"], [3, 3, 3, 2])
        if kind == "wait":
            events.append(("wait", None))
        elif kind == "finish" and unfinished:
            events.append(("finish", unfinished.pop(random.randrange(len(unfinished)))))
        elif kind == "begin" and len(unfinished) < MOST_OPEN:
            unfinished.append(request)
            events.append(("begin", request))
        else:
            events += at_once(request)
    return events + [("finish", request) for request in unfinished]


class Browser:
    """Keeps the cookies that the responses set, in the order in which the responses arrive."""

    def __init__(self, url):
        self._address, self._cookies, self._open = urlsplit(url).netloc, {}, {}
        self._control = self._connect()

    def __enter__(self):
        self._tell("/ageing/forget")
        return self

    def __exit__(self, *_):
        for name in list(self._open):
            self.finish(Request(name, ""))
        self._control.close()

    def begin(self, request):
        connection, response = self._connect(), None
        self._send(connection, "/script/run", **vars(request))
        if request.style == "committed":
            response = self._receive(connection)
        deadline = monotonic() + PATIENCE_SECONDS
        while not (is_paused := self._tell("/script/is-paused", name=request.name) == "true"):
            assert monotonic() < deadline, f"{request} has neither paused nor failed"
            if response.status != 200 if response else select([connection.sock], [], [], 0.002)[0]:
                break
        self._open[request.name] = connection, response, is_paused

    def finish(self, request):
        """Return "done", "refused" if the action has thrown, or "failed" for an error status."""
        connection, response, is_paused = self._open.pop(request.name)
        if is_paused:
            self._tell("/script/resume", name=request.name)
        response = response or self._receive(connection)
        self._await_last_save(connection, response)
        connection.close()
        outcome = self._tell("/script/outcome", name=request.name)
        return outcome if response.status == 200 else "failed"

    def wait(self):
        self._tell("/ageing/pass", minutes=WAIT_MINUTES)

    def look(self):
        """Return the session's content; {} without a session, and None if the page fails."""
        self._send(self._control, "/script/state")
        response = self._receive(self._control)
        body = self._await_last_save(self._control, response)
        return json.loads(body) if response.status == 200 else None

    def _connect(self):
        return HTTPConnection(self._address, timeout=PATIENCE_SECONDS)

    def _send(self, connection, path, **query):
        cookie = "; ".join(f"{name}={value}" for name, value in self._cookies.items() if value)
        connection.request("GET", f"{path}?{urlencode(query)}", headers={"Cookie": cookie})

    def _receive(self, connection):
        response = connection.getresponse()
        for header in response.headers.get_all("Set-Cookie", []):
            name, _, value = header.partition(";")[0].partition("=")
            self._cookies[name] = value
        return response

    def _await_last_save(self, connection, response):
        """Return the body. Tomcat reads a connection's next request only after that save."""
        body = b""
        try:
            body = response.read()
            connection.request("OPTIONS", "*")
            connection.getresponse().read()
        except (HTTPException, ConnectionError):
            # Tomcat closes the connection if the save fails.
            connection.close()
        return body

    def _tell(self, path, **query):
        self._control.request("GET", f"{path}?{urlencode(query)}")
        response = self._control.getresponse()
        text = response.read().decode()
        assert response.status == 200, text
        return text
