"""Test visitors on a journey: their requests, cookies, tokens and checks."""

from urllib.parse import parse_qs

import httpx
import pytest

from session_cluster.shared.visits.walk import StepFailedError
from tests.unit.doubles.fake_site import page, visitor

LOGIN = """<title>Please sign in</title>
<form method="get" action="/search"><input type="hidden" name="wrong" value="1"></form>
<form method="post" action="/logout"><input type="hidden" name="_csrf" value="other"></form>
<form method="post" action="/shop/login">
<input name="username"><input type="hidden" name="_csrf" value="t0ken">
<input type="hidden" name="nothing"><input type="hidden" value="nameless">
</form>"""
STEPS: list[dict[str, object]] = [
    {"get": "/shop/login"},
    {"post": "/shop/login", "form": {"username": "smoke", "password": "{env:PASSWORD}"}},
    {"post": "/shop/cart", "form": {"item": "{unique}"}},
    {"get": "/shop/cart", "shows": "{unique}"},
]


class Shop:
    """An app with a login, which requires a CSRF token, and a cart in the session."""

    def __init__(self) -> None:
        self.cart = ""

    def answer(self, request: httpx.Request) -> httpx.Response:
        form = {name: values[0] for name, values in parse_qs(request.content.decode()).items()}
        match request.method, request.url.path:
            case "GET", "/shop/login":
                return page(LOGIN)
            case "POST", "/shop/login" if form["password"] == "5e55ion":
                assert form["_csrf"] == "t0ken" and "wrong" not in form
                cookie = "SESSION=me; Path=/shop; Secure; HttpOnly"
                return httpx.Response(302, headers={"Location": "/shop/cart", "Set-Cookie": cookie})
            case _ if request.headers.get("Cookie") != "SESSION=me":
                return httpx.Response(302, headers={"Location": "/shop/login"})
            case "POST", "/shop/cart":
                self.cart = form["item"]
                return httpx.Response(303, headers={"Location": "cart"})
            case _:
                return page(f"<h1>Cart</h1> {self.cart}")


def test_visitor_logs_in_fills_its_cart_and_finds_it_again() -> None:
    shop = Shop()
    shopper, requests = visitor(STEPS, shop.answer, PASSWORD="5e55ion")
    shopper.arrive()
    shopper.look()
    assert shop.cart == shopper.name and len(shopper.name) > 16
    assert [f"{each.method} {each.url.path}" for each in requests] == [
        "GET /shop/login",
        "POST /shop/login",
        "GET /shop/cart",
        "POST /shop/cart",
        "GET /shop/cart",
        "GET /shop/cart",
        "GET /shop/cart",
    ]
    ids = [each.headers["X-Request-ID"] for each in requests]
    assert ids == shopper.requests and len(set(ids)) == 7
    assert shopper.cookies == {"SESSION": "me"}
    other, _ = visitor(STEPS, shop.answer, PASSWORD="5e55ion")
    assert other.name != shopper.name and other.walk.unique.picture != shopper.walk.unique.picture


def test_lost_session_is_reported_with_the_page_shown_instead() -> None:
    shopper, _ = visitor(STEPS, Shop().answer, PASSWORD="5e55ion")
    shopper.arrive()
    shopper.client.cookies.jar.clear()
    with pytest.raises(StepFailedError) as failed:
        shopper.look()
    assert str(failed.value) == (
        "step 4 (GET /shop/cart): expected a page that shows {unique}, "
        'found a response without that text from /shop/login on the page "Please sign in"'
    )
    assert not failed.value.is_retryable


def test_picture_is_uploaded_with_its_form_and_found_again() -> None:
    steps: list[dict[str, object]] = [
        {"get": "/"},
        {"post": "/image", "file": {"image": "{unique}"}, "form": {"title": "x"}},
        {"get": "/raw", "gives": "{unique}"},
    ]
    form = "<form method=post action=image><input type=hidden name=_csrf value=t0ken></form>"
    uploads: list[bytes] = []

    def answer(request: httpx.Request) -> httpx.Response:
        if request.method == "POST":
            uploads.append(request.content)
            assert b"t0ken" in request.content and b'name="title"' in request.content
        return page(form) if request.url.path != "/raw" else httpx.Response(200, content=picture)

    shopper, _ = visitor(steps, answer)
    picture = shopper.walk.unique.picture
    shopper.arrive()
    assert picture in uploads[0] and picture.startswith(b"\x89PNG")


def test_form_with_csrf_field_is_sent_without_csrf_header() -> None:
    # Spring would only check the header, in which it expects the token in another encoding.
    steps: list[dict[str, object]] = [{"get": "/"}, {"post": "/", "form": {"name": "smoke"}}]
    form = "<form method=post action=/><input type=hidden name=_csrf value=masked></form>"
    cookie = {"Set-Cookie": "XSRF-TOKEN=t0ken; Path=/"}
    shopper, requests = visitor(
        steps, lambda request: httpx.Response(200, html=form, headers=cookie)
    )
    shopper.arrive()
    assert requests[1].content == b"_csrf=masked&name=smoke"
    assert "X-XSRF-TOKEN" not in requests[1].headers


def test_taken_values_and_csrf_header_are_sent_with_later_steps() -> None:
    steps: list[dict[str, object]] = [
        {"get": "/", "takes": {"order": "order=([0-9]+)"}},
        {"post": "/api/{order}", "json": {"name": ["{unique}", 1]}},
        {"get": "/{order}"},
    ]
    # One cookie name at two paths: an app and a proxy in front of it may both set it.
    cookies = [("Set-Cookie", f"XSRF-TOKEN=t0ken; Path={path}") for path in ("/", "/api")]
    shopper, requests = visitor(
        steps, lambda request: httpx.Response(200, text="order=12", headers=cookies)
    )
    shopper.arrive()
    assert [each.url.path for each in requests] == ["/", "/api/12", "/12"]
    assert requests[1].headers["X-XSRF-TOKEN"] == "t0ken"
    assert "X-XSRF-TOKEN" not in requests[2].headers
    assert requests[1].content == f'{{"name":["{shopper.name}",1]}}'.encode()


REGISTRATION = """<form method="post" action="/join">
<input name="name"><input type="email" name="mail"><input type="password" name="new"></form>"""
OWN_LOGIN = """<form method="POST" action="{}"><input type="hidden" name="_csrf" value="t">
<input type="email" name="mail"><input type="password" name="pw"><input type="checkbox" name="stay">
</form>"""


@pytest.mark.parametrize(
    ("html", "path", "body"),
    [
        (REGISTRATION + OWN_LOGIN.format("auth/in"), "/auth/in", "_csrf=t&mail=me&pw=5e55ion"),
        (
            OWN_LOGIN.format("https://a.example//b.example"),
            "/b.example",
            "_csrf=t&mail=me&pw=5e55ion",
        ),
        (REGISTRATION, "/login", "username=me&password=5e55ion"),
    ],
)
def test_login_fills_in_the_pages_own_form(html, path, body):
    steps = [{"get": "/login"}, {"post": "/login", "login": ["me", "{env:PW}"]}, {"get": "/"}]
    user, requests = visitor(steps, lambda _: page(html), PW="5e55ion")
    user.arrive()
    first, posted, _ = requests
    assert (posted.url, posted.content.decode()) == (first.url.copy_with(path=path), body)


def test_token_from_a_header_is_sent_as_one():
    def answer(request):
        sent = request.headers.get("X-Auth-Token", "")
        return httpx.Response(200, headers={"X-Auth-Token": "a/b="}, text=sent)

    login = {"post": "/login", "takes": {"token": "X-Auth-Token: (.+)"}}
    look = {"get": "/", "gives": "a/b="}
    visitor([login, look | {"headers": {"X-Auth-Token": "{token}"}}], answer)[0].arrive()
    with pytest.raises(StepFailedError):
        visitor([login, look], answer)[0].arrive()
