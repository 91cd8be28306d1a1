"""Real nginx: visitors leave the server that has their session only if it can't be reached."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.unit.doubles.loopback_site import edge, visitor

FIRST = f"{1:010}"
ON_FIRST = {"Cookie": f"JSESSIONID=1.{FIRST}"}
NEW_SESSION = {"X-Set-Cookie": "JSESSIONID=2"}
BOUND_BY = {
    "session ID": ("cookie", ON_FIRST),
    "affinity cookie": ("cookie", {"Cookie": f"image_studio_server={FIRST}"}),
    "session ID without a slot": ("cookie", {"Cookie": "JSESSIONID=1"}),
    "address": ("ip_hash", {"X-Auth-Token": "1"}),
}


@pytest.mark.parametrize(("balancing", "headers"), BOUND_BY.values(), ids=BOUND_BY)
@pytest.mark.parametrize(
    ("method", "path", "status"), [("GET", "/late", 504), ("POST", "/vanish", 502)]
)
def test_only_a_dead_server_loses_its_visitors(tmp_path, balancing, headers, method, path, status):
    with edge(tmp_path, balancing, read_timeout=1) as site, ThreadPoolExecutor(4) as pool:

        def ask(path, method=method):
            with visitor(site) as client:
                return client.request(method, path, headers=headers)

        own = ask("/").json()["server"]
        assert {each.status_code for each in pool.map(ask, [path] * 4)} == {status}
        assert ask("/").json()["server"] == own
        site.stop([app.name for app in site.apps].index(own))
        # A GET could use a connection that the stopped app still has.
        assert own not in {ask("/", "POST").json()["server"] for _ in range(5)}


@pytest.mark.parametrize("method", ["GET", "HEAD"])
@pytest.mark.parametrize(("other_lacks", "status"), [("/nowhere", 200), ("/", 404)])
def test_other_server_sets_no_cookie_with_an_asset(tmp_path, method, other_lacks, status):
    with (
        edge(tmp_path, "cookie", asset_paths=["/assets/"], hsts_seconds=60) as site,
        visitor(site) as client,
    ):
        site.apps[0].lacks, site.apps[1].lacks = "/assets/new", other_lacks
        own, other = (
            client.request(method, f"/assets/{name}", headers=ON_FIRST | NEW_SESSION)
            for name in ("old", "new")
        )
        assert [app.begun[f"{method} /assets/new"] for app in site.apps] == [1, 1]
    assert own.cookies["JSESSIONID"] == "2"
    assert other.status_code == status and "Set-Cookie" not in other.headers
    assert other.headers.get_list("Strict-Transport-Security") == ["max-age=60"] * (status == 200)


@pytest.mark.parametrize(
    ("method", "down"), [("POST", ()), ("DELETE", ()), ("GET", ("app2",))], ids=str
)
def test_404_is_the_own_servers_if_no_other_may_be_asked(tmp_path, method, down):
    with (
        edge(tmp_path, "cookie", down=down, asset_paths=["/assets/"]) as site,
        visitor(site) as client,
    ):
        site.apps[0].lacks = "/"
        response = client.request(method, "/assets/a", headers=ON_FIRST)
        assert site.begun(f"{method} /assets/a") == 1
    assert (response.status_code, response.text) == (404, "not here")


@pytest.mark.parametrize(("dead", "status"), [(0, 200), (1, 404)])
def test_asset_while_a_server_is_dead(tmp_path, dead, status):
    with edge(tmp_path, "cookie", asset_paths=["/assets/"]) as site, visitor(site) as client:
        site.apps[0].lacks = "/"
        site.stop(dead)
        assert client.get("/assets/a", headers=ON_FIRST).status_code == status


@pytest.mark.parametrize("state", ["draining", "standby"])
def test_asset_of_the_previous_release_is_served_without_cookies(tmp_path, state):
    with edge(tmp_path, "cookie", asset_paths=["/assets/"]) as site, visitor(site) as client:
        site.load({}, {"state": state})
        site.apps[0].lacks = "/assets/old"
        assert client.get("/assets/old").json()["server"] == "app2"
        assert {client.get("/").json()["server"] for _ in range(4)} == {"app1"}


@pytest.mark.parametrize("cookie", ["JSESSIONID=1.{}", "image_studio_server={}"])
def test_id_of_a_stopped_slot_leads_to_the_one_that_has_its_sessions(tmp_path, cookie):
    with edge(tmp_path, "cookie", sticky_by="cookie") as site, visitor(site) as client:
        site.load({}, {"families": ("000000",)})
        for slot, server in (("000000beef", "app2"), (FIRST, "app1")):
            headers = {"Cookie": cookie.format(slot)}
            assert {client.get("/", headers=headers).json()["server"] for _ in range(4)} == {server}
