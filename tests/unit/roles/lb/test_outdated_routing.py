"""Real nginx and hold service: a worker with an outdated routing finds sessions on a new slot."""

import json
import subprocess
from contextlib import closing, contextmanager
from dataclasses import replace
from http.client import HTTPConnection

import pytest

from roles.lb.backends import Backend
from roles.lb.cookies import CookieNames
from roles.lb.upstream import ProxiedApp, render_upstream
from tests.unit.doubles.held_lock import hold_lock
from tests.unit.doubles.hold_service import hold_service
from tests.unit.doubles.loopback_nginx import reload_nginx
from tests.unit.doubles.loopback_site import edge, visitor
from tests.unit.doubles.shell_scripts import text_of_script
from tests.unit.roles.lb.test_behind_own_site import PLAIN
from tests.unit.roles.lb.test_session_cookies import (
    CLUSTERED,
    NEW_SERVER,
    OLD_SERVER,
    STICKY,
    TOMCATS,
    server_for,
)

FAMILY = "aaaaaa"
OLD, NEW, GONE = f"{FAMILY}0001", f"{FAMILY}0002", "c" * 10
ON_OLD, ON_NEW, ON_GONE = (f"JSESSIONID={TOMCATS}.{slot}" for slot in (OLD, NEW, GONE))
AFFINITY = "JSESSIONID=1; image_studio_server="
# The old and the new slot's profiles, the old slot's next state, and a cookie of each slot.
CUTOVERS = {
    "draining": (STICKY, STICKY, "draining", ON_OLD, ON_NEW),
    "handover": (STICKY, STICKY, "standby", ON_OLD, ON_NEW),
    "new server": (STICKY, STICKY, "active", ON_OLD, ON_NEW),
    "affinity cookie": (STICKY, STICKY, "draining", AFFINITY + OLD, AFFINITY + NEW),
    "large cookies": (STICKY, STICKY, "draining", ON_OLD, f"a={'x' * 7000}; {ON_NEW}"),
    "to clustered": (STICKY, CLUSTERED, "draining", ON_OLD, "DESK=1"),
    "to sticky": (CLUSTERED, STICKY, "draining", "DESK=1", ON_NEW),
    "to sticky with a moved session": (CLUSTERED, STICKY, "draining", ON_GONE, ON_NEW),
}


@pytest.fixture(
    scope="module",
    params=["", pytest.param(PLAIN, marks=pytest.mark.thorough)],
    ids=["kit's site", "nginx_site"],
)
def site(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp("outdated")
    with edge(folder, own=request.param, asset_paths=["/assets/"]) as running, hold_service(folder):
        yield running


def slots(site, old_profile=STICKY, new_profile=STICKY):
    first, second = (f"127.0.0.1:{app.server_port}" for app in site.apps)
    return Backend(OLD, first, old_profile, families=(FAMILY,)), Backend(NEW, second, new_profile)


def upstream(site, backends):
    names = {each.id: "DESK" for each in backends if each.profile.in_redis}
    return render_upstream(site.settings, backends, ProxiedApp(cookies=CookieNames(None, names)))


def load(site, *backends):
    (site.folder / "upstream.conf").write_text(upstream(site, backends))
    reload_nginx(site.folder)


def announce(site, *backends):
    variables = {
        "upstream": upstream(site, backends) if backends else "",
        "upstream_file": f"{site.folder}/upstream.conf",
        "announced_file": f"{site.folder}/announced",
        "outdated_routings": f"{site.folder}/outdated",
        **hold_lock(site.folder / "state"),
    }
    subprocess.run(
        ["sh"], input=text_of_script("announce_routing", variables), text=True, check=True
    )


@pytest.mark.parametrize("cutover", CUTOVERS)
def test_new_session_is_found_before_the_reload_and_by_an_old_worker(site, cutover):
    old_profile, new_profile, state, old_cookie, new_cookie = CUTOVERS[cutover]
    old, new = slots(site, old_profile, new_profile)
    load(site, old)
    with closing(HTTPConnection("127.0.0.1", site.port, timeout=10)) as spare:
        spare.connect()
        announce(site, replace(old, state=state), new)
        assert server_for(site, new_cookie) == NEW_SERVER
        # Another load balancer may not know the new slot yet, so it gets no new visitor.
        assert server_for(site, old_cookie) == server_for(site, "theme=dark") == OLD_SERVER
        announce(site)
        assert server_for(site, new_cookie) == OLD_SERVER

        load(site, replace(old, state=state), new)
        spare.request("POST", "/", "text", {"Cookie": new_cookie})
        answer = json.load(spare.getresponse())
    assert (answer["server"], answer["body"]) == (NEW_SERVER, len("text"))


def test_outdated_worker_reroutes_streams_and_assets_and_still_searches_for_assets(site):
    old, new = slots(site)
    # With two slots, nginx searches for assets.
    before = (old, replace(new, id=GONE, state="draining"))
    load(site, *before)
    announce(site, *before, new)
    site.apps[1].lacks = "/assets/old.js"
    with visitor(site) as client:
        client.headers["Cookie"] = ON_NEW
        stream = client.get("/", headers={"Accept": "text/event-stream"})
        answers = [stream, client.get("/assets/both.js"), client.get("/assets/old.js")]
    assert [each.json()["server"] for each in answers] == [NEW_SERVER, NEW_SERVER, OLD_SERVER]


def test_moved_sessions_go_round_robin_without_the_hold_service_also_after_a_rollback(site):
    in_redis = slots(site, CLUSTERED, CLUSTERED)
    for backends in (in_redis, slots(site), in_redis):
        load(site, *backends)
    with visitor(site) as client:
        answers = [client.get("/", headers={"Cookie": ON_GONE}).json() for _ in range(6)]
    assert sorted(each["server"] for each in answers) == [OLD_SERVER] * 3 + [NEW_SERVER] * 3
    # A request that the hold service has routed would use a new connection.
    assert len({(each["server"], each["from_port"]) for each in answers}) == len(in_redis)


@contextmanager
def slow_upload(site, cookie, path="/", accept="*/*"):
    """Begin an upload, and yield a function that finishes it and returns who has received it."""

    def finish():
        connection.send(body)
        answer = json.load(connection.getresponse())
        assert answer["body"] == len(body)
        return answer["server"]

    body = bytes(200_000)
    headers = {"Cookie": cookie, "Accept": accept, "Content-Length": len(body)}
    with closing(HTTPConnection("127.0.0.1", site.port, timeout=10)) as connection:
        connection.request("POST", path, headers=headers | {"Expect": "100-continue"})
        assert connection.sock.recv(1024).startswith(b"HTTP/1.1 100")
        yield finish


@pytest.mark.parametrize(
    "upload",
    [
        (ON_GONE,),
        ("",),
        ("theme=dark",),
        (ON_GONE, "/assets/"),
        (ON_GONE, "/", "text/event-stream"),
    ],
    ids=["session", "new visitor", "other cookie", "asset path", "asks for events"],
)
def test_slow_upload_follows_the_sessions_out_of_redis(site, upload):
    old, new = slots(site, CLUSTERED, STICKY)
    load(site, old)
    with slow_upload(site, *upload) as finish:
        load(site, replace(new, prefixes=TOMCATS[0]), replace(old, state="draining"))
        assert finish() == NEW_SERVER


def test_slow_upload_follows_its_session_into_redis(site):
    old, new = slots(site, STICKY, CLUSTERED)
    load(site, old)
    with slow_upload(site, ON_OLD) as finish:
        load(site, new)
        assert finish() == NEW_SERVER


def test_slow_upload_avoids_a_slot_that_has_begun_to_restart(site):
    old, new = slots(site, CLUSTERED, CLUSTERED)
    load(site, old)
    with slow_upload(site, "DESK=1") as finish:
        load(site, replace(old, held_by="run"), new)
        assert finish() == NEW_SERVER
