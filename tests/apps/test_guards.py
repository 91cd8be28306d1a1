"""Generated requests go through a real nginx to a real Tomcat, whose parsers may disagree.

GUARD_SEED and GUARD_REQUESTS choose other requests, or more of them.
"""

import os
from base64 import b64decode
from random import Random
from urllib.parse import quote

import pytest

from tests.apps.behind_nginx import APP_NAME, HOST, SITES, in_front_of, mirror, send

pytestmark = pytest.mark.thorough
SEED = int(os.environ.get("GUARD_SEED", "1"))
REQUESTS = int(os.environ.get("GUARD_REQUESTS", "1500"))
COOKIE, MOVED_ID = "__Host-desk", f"{'0123456789ABCDEF' * 2}.0123456789"
ACTUATOR_PATHS = ("actuator", "actuator/metrics", "actuator/health", "actuator/health/liveness")
INTERNAL_PATHS = ("_errors/hold", "_errors/nothing", "_errors/502.html")
# What a parser may drop, decode or resolve, before or after it splits the path.
DOTS = (".", "..", "%2e", "%2e%2E", ".%2e", "%252e%252e")
SLASHES = ("/", "//", "%2f", "%2F", "\\", "%5c", "%252f")
ODDITIES = (";", ";a=b", "%3b", "#", "%23", "?", "%3f", "%00", "%0a", "%20", "\t", "%c0%ae", "x")
HOSTS = (HOST, "_", "localhost", "hold", "127.0.0.1", "[::1]", "", APP_NAME, f"{APP_NAME}-inner")
BETWEEN_JVMS = [f"Session-Cluster-{name}" for name in ("Move", "Answer", "Sequence", "Forwarded")]


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    options = (
        "--management.endpoints.web.exposure.include=health,metrics",
        f"--server.servlet.session.cookie.name={COOKIE}",
    )
    with mirror(tmp_path_factory.mktemp("app"), *options) as running:
        yield running


@pytest.fixture(scope="module", params=SITES)
def site(request, app, tmp_path_factory):
    with in_front_of(app, tmp_path_factory.mktemp("nginx"), **SITES[request.param]) as running:
        yield running


@pytest.fixture
def random():
    return Random(SEED)


def noise(random):
    """Return what may come between two segments of a path."""

    def some(*kinds):
        return "".join(random.choice(random.choice(kinds)) for _ in range(random.randrange(1, 6)))

    up = "".join(random.choice(SLASHES[1:4]) + random.choice(DOTS[:5]) for _ in range(3))
    detour = f"/x{random.choice(ODDITIES[:2])}/{random.choice(DOTS)}{random.choice(['', ';'])}"
    parameter = ";" + some(DOTS, SLASHES[2:4], ODDITIES[:3])
    return random.choice([*[""] * 4, some(DOTS, SLASHES, ODDITIES), parameter, f";{up}", detour])


def encoded(random, segment):
    def spell(letter):
        spellings = [letter, f"%{ord(letter):02x}", f"%{ord(letter):02X}", f"%25{ord(letter):02x}"]
        return random.choices([*spellings, letter.upper()], [90, 4, 4, 1, 1])[0]

    return "".join(map(spell, segment))


def disguised(random, path):
    prefix = random.choices(["", "/prefix", "/echo/..", f"http://{HOST}"], [5, 2, 1, 1])[0]
    segments = (f"{noise(random)}/{encoded(random, each)}" for each in path.split("/"))
    target = prefix + "".join(segments) + noise(random)
    return target if target.startswith(("/", "http")) else f"/{target}"


def is_from_actuator(response):
    return "actuator" in response.headers.get("Content-Type", "")


def test_no_spelling_of_a_path_reaches_actuator(app, site, random):
    targets = {disguised(random, random.choice(ACTUATOR_PATHS)) for _ in range(REQUESTS)}
    working = [each for each in targets if is_from_actuator(send(app.port, each))]
    assert len(working) > REQUESTS / 20, "without nginx, many spellings must reach Actuator"
    assert [each for each in targets if is_from_actuator(send(site.port, each))] == []


def test_no_spelling_of_a_path_reaches_an_internal_location(site, random):
    targets = {disguised(random, random.choice(INTERNAL_PATHS)) for _ in range(REQUESTS // 3)}
    responses = {each: send(site.port, each) for each in targets}
    served = {target: each for target, each in responses.items() if each.status != 404}
    # Without a hold service, its location responds with 204. Only error pages forbid caching.
    reached = [t for t, r in served.items() if r.status == 204 or "Cache-Control" in r.headers]
    assert reached == []


def test_no_host_name_gets_past_the_guards(site, random):
    forged = [f"SessionCluster{name}: {APP_NAME}-inner" for name in ("Host", "502")]
    for _ in range(REQUESTS // 10):
        name = random.choice([str, str.upper, str.title])(random.choice(HOSTS))
        host = name + random.choice(["", ".", ":80", ".:8080", ":", ":x", " x", "/x", "@x"])
        origin, header = random.choice([("", host), (f"http://{host}", HOST)])
        headers = random.sample(forged, random.randrange(3))
        actuator, page = (
            send(site.port, origin + path, *headers, host=header) for path in ("/actuator", "/echo")
        )
        assert actuator.status in (400, 404, 421), (origin, header, headers)
        assert page.echo or page.status in (400, 404, 421), (origin, header, headers)
    assert "worker_connections" not in (site.folder / "error.log").read_text()


def ordinary_url(random):
    words = ("actuator", "actuators", "_errors", "a.b", "...", ".well-known", "그림", "a b", "100%")
    words += ("a;b", "a+b", "a&b=c", "#1", "what?", "~x", "(1)", "a:b@c")
    segments = [quote(random.choice(words), safe="+&=~():@") for _ in range(random.randrange(4))]
    parameter = random.choice(["", "", ";jsessionid=1", ";a=1,2;b"])
    query = random.choice(["", "?", "?next=/actuator/../x", "?next=%2f..%2f%5c", "?a=1;b=%23"])
    return "/".join(["/echo", *segments]) + random.choice(["", "/"]) + parameter + query


def test_ordinary_urls_reach_the_app_as_they_were_sent(site, random):
    urls = {ordinary_url(random) for _ in range(REQUESTS // 3)}
    received = {url: (send(site.port, url).echo or {}).get("target") for url in urls}
    assert {url: target for url, target in received.items() if target != url} == {}


@pytest.mark.parametrize("spell", [str, str.lower, str.upper])
def test_headers_between_jvms_are_dropped(app, site, spell):
    headers = [f"{spell(name)}: 5ec4e7 PING" for name in BETWEEN_JVMS] * 2

    def received_at(port):
        names = send(port, "/echo", *headers).echo["headers"]
        return {name.title() for name in names} & set(BETWEEN_JVMS)

    assert (received_at(app.port), received_at(site.port)) == (set(BETWEEN_JVMS), set())


@pytest.fixture(scope="module")
def moved_session(app):
    """Give a session in Redis the ID that it would have after a move from Tomcat's memory."""
    form = "Content-Type: application/x-www-form-urlencoded"
    cookie = send(app.port, "/", form, method="POST", body=b"text=tea").headers["Set-Cookie"]
    own_id = b64decode(cookie.partition(";")[0].partition("=")[2]).decode()
    app.redis.ask("rename", app.key_of(f"={own_id}"), app.key_of(f"={MOVED_ID}"))


def cookie_headers(random):
    names = [COOKIE, COOKIE, COOKIE.lower(), f"x{COOKIE}", f"{COOKIE}x", f"%5F{COOKIE[1:]}", ""]
    name = random.choice([*names, "JSESSIONID", "SESSION", "theme"])
    before = random.choice(["", "a=1; ", "a=1;", "a=1, ", "a=1 ", "a=", 'a="x; ', "=", "\xa0"])
    value = random.choice(["{}", "{}", "{}", '"{}"', "{}x", "x={}"]).format(MOVED_ID)
    after = random.choice(["", "; b=2", '"', ", b=2"])
    own_line = random.choice([[], ["Cookie: first=1"]])
    return [*own_line, f"Cookie: {before}{name}{random.choice(['=', '=', ' = '])}{value}{after}"]


@pytest.mark.usefixtures("moved_session")
def test_only_the_cookies_own_name_selects_a_moved_session(site, random):
    outcomes = set()
    for _ in range(REQUESTS // 3):
        headers = cookie_headers(random)
        received = send(site.port, "/echo", *headers).echo
        has_own_cookie = [COOKIE, MOVED_ID] in received["cookies"]
        assert (received["text"] == "tea") == has_own_cookie, headers
        outcomes.add(has_own_cookie)
    assert outcomes == {True, False}
