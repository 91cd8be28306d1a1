"""Visitors keep their sessions through both swaps, wherever the app names its session cookie."""

import json

import httpx
import pytest

from lab.counting import counter_data, counter_jar
from lab.topology import Topology
from tests.lab.releases import with_properties
from tests.lab.rig import WORKER, Rig

CLUSTERED = "session_profile=clustered"


class Browser:
    def __init__(self, rig, name):
        self.url, self.name, self.cookies = rig.url, name, httpx.Cookies()
        self.ask("POST", "/login", data={"username": name, "password": "secret"})

    def ask(self, method, path, **content):
        with httpx.Client(base_url=self.url, cookies=self.cookies.jar, timeout=60) as client:
            return client.request(method, path, **content)

    def is_logged_in(self):
        return self.ask("GET", "/").text == f"Hello {self.name}"


@pytest.mark.parametrize(
    ("boot", "properties"),
    [
        pytest.param("4", "cookie.bean=DESK", id="4, by a bean"),
        pytest.param(
            "2.7",
            "server.servlet.session.cookie.name=DESK",
            id="2.7, in the JAR",
            marks=pytest.mark.sweep,
        ),
    ],
)
def test_visitors_stay_logged_in_through_both_swaps(boot, properties, tmp_path):
    jar = with_properties(tmp_path / "named.jar", counter_jar(boot), properties)
    # With this journey, no test visitor has a session that could reveal the name.
    sticky = (*counter_data(boot), jar, f"journey={json.dumps([{'get': '/'}])}")
    with Rig(Topology(f"session-cookies{WORKER}", "bookworm", {"app": 1})).running() as rig:
        rig.deploy_well(*sticky)
        moved = Browser(rig, "moved")
        rig.deploy_well(*sticky, CLUSTERED)
        assert "Set-Cookie" not in moved.ask("GET", "/site.css").headers
        in_redis = Browser(rig, "in-redis")
        assert list(in_redis.cookies) == ["DESK"]

        output = rig.deploy_well(*sticky).output
        assert "None will end." in output and ", 0 ended." in output
        in_memory = Browser(rig, "in-memory")
        assert any(rig.slots()["active"]["id"] in value for value in in_memory.cookies.values())
        assert moved.is_logged_in() and in_redis.is_logged_in() and in_memory.is_logged_in()
        assert rig.deploy_well(*sticky).changed == {}
