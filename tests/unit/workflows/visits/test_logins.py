"""A `get` with `login` finds the login page, and a refused test user is called that."""

from urllib.parse import parse_qs

import httpx
import pytest
from pydantic import ValidationError

from session_cluster.shared.cluster.journey import read_journey
from session_cluster.shared.cluster.stored_journey import restored, stored_text
from session_cluster.shared.visits.walk import StepFailedError
from tests.unit.doubles.fake_site import page, visitor

FORM = """<form method="post" action="/shop/session"><input type="email" name="mail">
<input type="password" name="word"><input type="hidden" name="_csrf" value="t0ken"></form>"""
LOGIN = ["ada", "{env:PASSWORD}"]
JOURNEY = [{"get": "/shop/my/page", "login": LOGIN}, {"get": "/shop/my/page", "shows": "Hello"}]


def redirect(target, **headers):
    return httpx.Response(302, headers={"Location": target, **headers})


def shop(pages, refusal=None):
    """Return a site with these pages for strangers; all others are missing."""

    def answer(request):
        if request.method == "POST":
            sent = parse_qs(request.content.decode())
            assert request.url.path == "/shop/session" and sent["_csrf"] == ["t0ken"]
            if (sent["mail"], sent["word"]) != (["ada"], ["5e55ion"]):
                return refusal
            return redirect("/shop/my/page", **{"Set-Cookie": "SESSION=ada; Path=/"})
        if "Cookie" in request.headers:
            return page("Hello")
        found = pages.get(request.url.path, httpx.Response(404))
        return httpx.Response(found.status_code, headers=found.headers, content=found.content)

    return answer


def failure(steps, answer, password="5e55ion"):
    guest, requests = visitor(steps, answer, PASSWORD=password)
    with pytest.raises(StepFailedError) as failed:
        guest.arrive()
    assert password not in str(failed.value)
    return failed.value, requests


WAYS = {
    "on the page": {"/shop/my/page": page(FORM)},
    "by a redirect": {"/shop/my/page": redirect("/shop/door"), "/shop/door": page(FORM)},
    "by a link's text": {
        "/shop/my/page": page('<a href="../door">Sign in</a>'),
        "/shop/door": page(FORM),
    },
    "by a link's target": {
        "/shop/my/page": page('<a href="/shop/users/login#top"><img></a>'),
        "/shop/users/login": page(FORM),
    },
    "below the context path": {"/shop/my/page": httpx.Response(403), "/shop/login": page(FORM)},
    "from the start page": {"/shop/": page('<a href="door">로그인</a>'), "/shop/door": page(FORM)},
    "next to another site's": {
        "/shop/my/page": page('<a href="/shop/sso">Log in with SSO</a><a href="http://[">Login'),
        "/shop/sso": redirect("https://id.example/"),
        "/shop/login": page(FORM),
    },
}


@pytest.mark.parametrize("way", WAYS)
def test_login_page_is_found(way):
    guest, requests = visitor(JOURNEY, shop(WAYS[way]), PASSWORD="5e55ion")
    guest.arrive()
    assert guest.cookies == {"SESSION": "ada"}
    assert {each.url.host for each in requests} == {"shop.example"}
    assert [each.method for each in requests].count("POST") == 1


def test_no_password_is_sent_without_a_login_page():
    links = '<a href="https://id.example/login">Log in</a><a href="/blogindex">Blog</a>'
    error, requests = failure(JOURNEY, shop({"/shop/my/page": page(links)}))
    assert "step 1 (GET /shop/my/page): expected a login form, found none on" in str(error)
    assert {(each.method, each.url.host) for each in requests} == {("GET", "shop.example")}
    assert "/blogindex" not in {each.url.path for each in requests}
    assert not error.is_retryable


def test_search_ends_on_a_site_with_endless_links():
    error, requests = failure(
        JOURNEY, lambda request: httpx.Response(404, html=f'<a href="{request.url.path}/login">')
    )
    assert "found none on the 12 pages" in str(error) and len(requests) == 12


def test_server_error_is_worth_another_attempt():
    assert failure(JOURNEY, lambda _: httpx.Response(503))[0].is_retryable


def test_single_page_app_gets_springs_login():
    error, requests = failure(JOURNEY, lambda _: page("<div id=app>"))
    (posted,) = (each for each in requests if each.method == "POST")
    assert (posted.url.path, posted.content) == ("/login", b"username=ada&password=5e55ion")
    assert str(error).endswith("no page has a login form, so the login was posted to /login")


REFUSALS = {
    "a redirect to the login with an error": redirect("/shop/login?error"),
    "the login form again": page(f"Wrong password {FORM}"),
    "status 401": httpx.Response(401),
}


@pytest.mark.parametrize("sign", REFUSALS)
@pytest.mark.parametrize(
    "login", [JOURNEY[:1], [{"get": "/shop/login"}, {"post": "/shop/login", "login": LOGIN}]]
)
def test_refused_user_is_called_that(sign, login):
    site = shop({"/shop/login": page(FORM)}, REFUSALS[sign])
    error, _ = failure([*login, JOURNEY[1]], site, password="mistaken")
    assert error.number == len(login)
    assert str(error).endswith(f"found {sign}: the app has refused the test user ada")


def test_lost_session_is_not_called_a_refused_user():
    site = shop({"/shop/my/page": redirect("/shop/login"), "/shop/login": page(FORM)})

    def forgetful(request):
        request.headers.pop("Cookie", None)
        return site(request)

    error, _ = failure(JOURNEY, forgetful)
    assert error.number == 2 and "refused" not in str(error)


def test_password_field_whose_type_a_script_sets_is_found():
    form = FORM.replace('type="password"', 'autocomplete="current-password"')
    guest, _ = visitor(JOURNEY, shop({"/shop/my/page": page(form)}), PASSWORD="5e55ion")
    guest.arrive()
    assert guest.cookies == {"SESSION": "ada"}


def test_login_form_on_every_page_is_no_refusal():
    greeting = ["Hello"]
    guest, _ = visitor(JOURNEY, lambda _: page(FORM + "".join(greeting)), PASSWORD="5e55ion")
    guest.arrive()
    greeting.clear()
    with pytest.raises(StepFailedError, match="expected a page that shows Hello"):
        guest.look()


def test_login_cannot_be_the_last_step():
    with pytest.raises(ValidationError, match="a step after the login"):
        read_journey(JOURNEY[:1])


def test_hosts_keep_the_step_without_its_password():
    journey = read_journey([{"get": "/", "login": ["ada", "5e55ion"]}, JOURNEY[1]])
    text = stored_text(journey)
    assert "5e55ion" not in text and restored(text, journey) == journey
