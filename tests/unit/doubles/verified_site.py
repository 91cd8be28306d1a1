"""A pytest plugin that lets `verify` check an imitated site, without any connection.

The variable IMITATED_SITE holds the fields of `ImitatedSite` as JSON.
"""

import json
import os
import shlex
from base64 import b64encode
from dataclasses import dataclass, field
from itertools import cycle
from types import SimpleNamespace
from uuid import uuid4

import httpx

from session_cluster.shared.visits import clients, site
from session_cluster.shared.visits.visitor import cookie_jar
from session_cluster.verify.target import Target
from tests.unit.doubles.short_facts import with_replies
from tests.verify import access_log

SERVERS = ("app1", "app2")
LOGIN_FORM = (
    '<form method="post" action="/login"><input name="username">'
    '<input name="password" type="password"></form>'
)


@dataclass
class ImitatedSite:
    """An app whose start page creates no session, and whose page /account needs a login."""

    # The session profile of each app server.
    profiles: list[str] = field(default_factory=lambda: ["clustered", "clustered"])
    uses_redis: bool = True
    redis_responds: bool = True
    requires_https: bool = False
    cookie: str = "SESSION"
    reports_cookie: bool = True
    start_page_headers: dict[str, str] = field(default_factory=dict)
    # A session's TTL in Redis, and its field maxInactiveInterval in hexadecimal.
    ttl: int = 1800
    timeout: str = ""

    def __post_init__(self):
        self.sessions = {}

    def respond(self, request):
        if self.requires_https:
            return httpx.Response(302, headers={"Location": f"https://{request.url.host}/"})
        session = request.headers.get("Cookie", "").removeprefix(f"{self.cookie}=")
        if request.method == "OPTIONS":
            self.sessions.pop(session, None)
            return httpx.Response(200, headers={clients.TEST_HEADER: "end"})
        if request.method == "POST":
            return self._log_in(httpx.QueryParams(request.read().decode())["username"])
        if request.url.path == "/account":
            return httpx.Response(200, html=self.sessions.get(session, LOGIN_FORM))
        if request.url.path == "/":
            return httpx.Response(200, html="Welcome", headers=self.start_page_headers)
        return httpx.Response(404)

    def _log_in(self, user):
        session = str(uuid4())
        self.sessions[session] = user
        cookie = f"{self.cookie}={session}; Path=/; HttpOnly; SameSite=Lax"
        return httpx.Response(302, headers={"Location": "/account", "Set-Cookie": cookie})

    def client(self, settings, address, *_):
        transport = httpx.MockTransport(self.respond)
        return httpx.Client(base_url=f"http://{address}", cookies=cookie_jar(), transport=transport)

    def served_by(self, *_):
        return set(SERVERS[:1] if "sticky" in self.profiles else SERVERS)

    def facts(self, member, *_):
        profile = dict(zip(SERVERS, cycle(self.profiles)))[member.name]
        cookie = self.cookie if self.reports_cookie else "JSESSIONID"
        return with_replies([f"profile {profile}", f"blue_cookie {cookie}"])

    # The methods of testinfra's Host, for the Redis host.

    def file(self, path):
        return SimpleNamespace(exists=True)

    def check_output(self, command):
        return self.run(command).stdout.strip()

    def run(self, command):
        reply = self._reply(shlex.split(command)) if self.redis_responds else ""
        return SimpleNamespace(stdout=f"{reply}\n", stderr="", failed=not self.redis_responds)

    def _reply(self, words):
        keys = [word for word in words if ":sessions:" in word]
        stored = self.sessions if self.uses_redis else {}
        replies = {
            "EXISTS": sum(key.partition(":sessions:")[2] in stored for key in keys),
            "DEL": 0,
            "TYPE": "hash",
            "TTL": self.ttl,
            "HKEYS": "creationTime",
            "HGET": b64encode(bytes.fromhex(self.timeout) + b"\n").decode(),
        }
        return replies[words[words.index(keys[0]) - 1]]


def _imitate(imitated):
    Target.connect = Target.root_errors = Target.hang_up = lambda self: []
    Target.host = lambda self, member: imitated
    Target.ask = lambda self, *arguments: imitated.facts(*arguments)
    Target.certificate = lambda self, lb: None
    site.connection_error = lambda address, port: None
    clients.lb_client = imitated.client
    access_log.served_by = imitated.served_by


_imitate(ImitatedSite(**json.loads(os.environ["IMITATED_SITE"])))
