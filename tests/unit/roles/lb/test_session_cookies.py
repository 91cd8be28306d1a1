"""Real nginx: a visitor reaches the slot with their session, whatever the app calls its cookie."""

from base64 import b64encode
from dataclasses import replace
from uuid import UUID

import pytest

from roles.lb.backends import ADOPTED, Backend
from roles.lb.cookies import CookieNames
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.profile import Profile
from tests.unit.doubles.loopback_nginx import reload_nginx
from tests.unit.doubles.loopback_site import edge, visitor

OLD, NEW = "a" * 10, "b" * 10
OLD_SERVER, NEW_SERVER = "app1", "app2"
STICKY, CLUSTERED = Profile.STICKY, Profile.CLUSTERED
PLAIN = str(UUID("f81d4fae-7dec-41d0-a765-00a0c91e6bf6"))
ENCODED = b64encode(PLAIN.encode()).decode()
TOMCATS = "0123456789ABCDEF" * 2


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with edge(tmp_path_factory.mktemp("cookies")) as running:
        yield running


def route(site, old, new, names, old_state="draining"):
    """Load an old slot with one profile, and an active slot with another."""
    first, second = (f"127.0.0.1:{app.server_port}" for app in site.apps)
    backends = [Backend(OLD, first, old, old_state), Backend(NEW, second, new)]
    upstream = render_upstream(site.settings, backends, ProxiedApp("", names, has_swapped=True))
    (site.folder / "upstream.conf").write_text(upstream)
    reload_nginx(site.folder)


def server_for(site, cookie):
    with visitor(site) as client:
        return client.get("/", headers={"Cookie": cookie}).json()["server"]


@pytest.mark.parametrize(
    ("in_redis", "in_memory"),
    [
        ("DESK", "DESK"),
        ("DESK", "JSESSIONID"),
        ("JSESSIONID", "JSESSIONID"),
        ("__Host-desk.id", "__Host-desk.id"),
    ],
)
def test_swap_to_sticky_goes_by_the_names_that_the_jvms_report(site, in_redis, in_memory):
    route(site, CLUSTERED, STICKY, CookieNames("OVERRIDDEN", {OLD: in_redis, NEW: in_memory}))
    for value in (ENCODED, PLAIN, "own-format"):
        assert server_for(site, f"a=1; {in_redis}={value}; b=2") == OLD_SERVER
    for cookie in (f"{in_memory}={TOMCATS}.{NEW}", f"SESSION={ENCODED}", f"X{in_redis}=1"):
        assert server_for(site, cookie) == NEW_SERVER


def test_session_of_a_jvm_that_reports_no_name_is_recognized_by_its_form(site):
    route(site, CLUSTERED, STICKY, CookieNames(of_slots={NEW: "DESK"}))
    with_route = b64encode(f"{PLAIN}.node1".encode()).decode()
    for cookie in (f"DESK={ENCODED}", f"ANY={with_route}", f"SESSION={PLAIN}"):
        assert server_for(site, cookie) == OLD_SERVER
    for cookie in (f"XSRF-TOKEN={PLAIN}", f"tracker={'x' * 48}", f"DESK={TOMCATS}.{NEW}"):
        assert server_for(site, cookie) == NEW_SERVER


def test_adopted_app_keeps_its_visitors_under_the_name_that_the_new_slot_reports(site):
    route(site, STICKY, STICKY, CookieNames(of_slots={NEW: "DESK"}), ADOPTED)
    assert server_for(site, f"DESK={TOMCATS}") == OLD_SERVER
    assert server_for(site, f"DESK={TOMCATS}.{NEW}") == NEW_SERVER


def test_adopted_app_keeps_its_visitors_after_a_swap_if_both_cookies_have_one_name(site):
    names = CookieNames(of_slots={NEW: "DESK"}, of_profiles={STICKY: "DESK"})
    route(site, STICKY, CLUSTERED, names, ADOPTED)
    assert server_for(site, f"DESK={TOMCATS}") == OLD_SERVER
    assert server_for(site, f"DESK={ENCODED}") == server_for(site, f"DESK={PLAIN}") == NEW_SERVER


@pytest.mark.parametrize(
    ("in_memory", "in_redis", "deleted"),
    [("JSESSIONID", "SHOP", ["SHOP"]), ("SHOP", "SHOP", []), ("SHOP", None, [])],
)
def test_new_session_deletes_only_the_cookie_that_the_other_profile_has_used(
    site, in_memory, in_redis, deleted
):
    earlier = {CLUSTERED: in_redis} if in_redis else {}
    route(site, STICKY, STICKY, CookieNames(of_slots={NEW: in_memory}, of_profiles=earlier))
    headers = {"Cookie": "SESSION=1; SHOP=2", "X-Set-Cookie": f"{in_memory}=3"}
    with visitor(site) as client:
        cookies = client.get("/", headers=headers).headers.get_list("Set-Cookie")
    assert [each.partition("=")[0] for each in cookies if "Max-Age=0" in each] == deleted


@pytest.mark.parametrize(
    ("sent", "app_sets", "is_deleted"),
    [(OLD, "SESSION=1", True), (OLD, "", False), ("", "SESSION=1", False)],
)
def test_new_session_in_redis_deletes_a_leftover_affinity_cookie(site, sent, app_sets, is_deleted):
    route(site, CLUSTERED, CLUSTERED, CookieNames(), "active")
    headers = {"Cookie": sent and f"image_studio_server={sent}", "X-Set-Cookie": app_sets}
    with visitor(site) as client:
        response = client.get("/", headers={name: each for name, each in headers.items() if each})
    added = [each for each in response.headers.get_list("Set-Cookie") if each != app_sets]
    assert added == ["image_studio_server=; Path=/; Max-Age=0"] * is_deleted


@pytest.mark.parametrize(
    ("app", "scopes"),
    [
        (ProxiedApp("/shop"), ["Path=/shop", "Path=/shop/"]),
        (ProxiedApp("/shop", cookie_path="/"), ["Path=/"]),
        (ProxiedApp(cookie_domain="example.com"), ["Path=/; Domain=example.com"]),
    ],
)
def test_outdated_cookie_is_deleted_with_its_path_and_domain(site, app, scopes):
    backends = [Backend(NEW, f"127.0.0.1:{site.apps[0].server_port}", STICKY)]
    upstream = render_upstream(site.settings, backends, replace(app, has_swapped=True))
    (site.folder / "upstream.conf").write_text(upstream)
    reload_nginx(site.folder)
    with visitor(site) as client:
        response = client.get("/", headers={"Cookie": "SESSION=1", "X-Set-Cookie": "JSESSIONID=2"})
    deletions = [each for each in response.headers.get_list("Set-Cookie") if "Max-Age=0" in each]
    assert deletions == [f"SESSION=; {scope}; Max-Age=0" for scope in scopes]


def added_cookies(site, profile, sent, *app_sets):
    backends = [Backend(NEW, f"127.0.0.1:{site.apps[0].server_port}", profile)]
    upstream = render_upstream(site.settings, backends, ProxiedApp(has_swapped=True))
    (site.folder / "upstream.conf").write_text(upstream)
    reload_nginx(site.folder)
    with visitor(site) as client:
        headers = [("Cookie", sent), *(("X-Set-Cookie", each) for each in app_sets)]
        cookies = client.get("/", headers=headers).headers.get_list("Set-Cookie")
    return [each for each in cookies if each not in app_sets]


@pytest.mark.parametrize("partitioned", ["", "; Partitioned"])
@pytest.mark.parametrize(("profile", "name"), [(STICKY, "JSESSIONID"), (CLUSTERED, "SESSION")])
def test_added_cookies_work_in_a_frame_if_the_session_cookie_does(site, profile, name, partitioned):
    attributes = f"SameSite=None; Secure{partitioned}"
    sent = f"JSESSIONID=1; SESSION=2; image_studio_server={OLD}"
    added = added_cookies(site, profile, sent, f"{name}=3; Path=/; {attributes.lower()}")
    assert len(added) == 2 and all(each.endswith(attributes) for each in added), added


@pytest.mark.parametrize(
    ("app_sets", "is_deleted"),
    [
        (["SESSION=1"], True),
        (["other=1", f"SESSION={ENCODED}"], True),
        ([f"session={ENCODED}"], False),
        (["other=1", f"Session={PLAIN}"], False),
        (["SESSION=; Max-Age=0"], False),
    ],
)
def test_cookie_of_a_moved_session_is_deleted_only_for_a_new_session(site, app_sets, is_deleted):
    added = added_cookies(site, CLUSTERED, f"JSESSIONID={TOMCATS}.{OLD}", *app_sets)
    assert added == ["JSESSIONID=; Path=/; Max-Age=0"] * is_deleted
