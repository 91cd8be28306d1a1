"""An error page with status 200 fails a journey; a page for every path doesn't."""

import httpx
import pytest

from roles.app.log import MISSING_PAGE
from session_cluster.shared.visits.walk import StepFailedError
from tests.phrases import ERROR_PAGE_FOUND, JOURNEY_IS_WEAK
from tests.unit.doubles.fake_site import page, visitor

LOANS = {"get": "/app/loans", "shows": "reader"}
LAYOUT = "<title>Library</title><nav>reader <a>Report an error</a></nav>"
WORKING = f"{LAYOUT}<h1>Loans</h1><p>None</p><p>today</p>"
ERROR = LAYOUT + "<h1>Library</h1><p>{}</p><p>{}</p>"


def error_page(request, text="Something went wrong"):
    return page(ERROR.format(text, f"No {request.url.path}"))


def arrive(steps, answer):
    guest, requests = visitor(steps, answer)
    guest.arrive_and_reject_error_pages()
    return guest.walk.doubt, [request.url.path for request in requests]


@pytest.mark.parametrize("text", ["Something went wrong", "오류가 발생했습니다"])
@pytest.mark.parametrize("status", [200, 404])
def test_error_page_with_the_text_fails_its_step(text, status):
    def answer(request):
        if request.url.path == "/app/":
            return page(WORKING)
        is_missing = MISSING_PAGE in request.url.path
        return httpx.Response(status if is_missing else 200, html=error_page(request, text).text)

    with pytest.raises(StepFailedError, match=f"step 1 .* {ERROR_PAGE_FOUND}"):
        arrive([LOANS, {"get": "/app/", "shows": "reader"}], answer)


def test_text_that_the_error_page_has_too_is_doubted():
    doubt, paths = arrive(
        [LOANS], lambda each: page(WORKING) if "loans" in each.url.path else error_page(each)
    )
    assert doubt.startswith(JOURNEY_IS_WEAK)
    assert paths == ["/app/loans", f"/app/{MISSING_PAGE}"]


@pytest.mark.parametrize(
    "response",
    [
        page(WORKING),
        page(f"{WORKING}<noscript>Sorry</noscript><p hidden>Error</p><script>'error'</script>"),
        page(f"{WORKING}<p>An error has occurred</p>", **{"Accept-Ranges": "bytes"}),
        httpx.Response(200, json={"user": "reader", "error": None}),
    ],
)
def test_app_that_answers_every_path_alike_passes(response):
    doubt, _ = arrive([LOANS], lambda _: response)
    assert doubt.startswith(JOURNEY_IS_WEAK)


@pytest.mark.parametrize(
    "missing",
    [
        httpx.Response(302, headers={"Location": "/app/loans"}),
        httpx.Response(404, html=ERROR.format("Error", "")),
        None,
    ],
)
def test_site_that_tells_missing_pages_apart_passes_without_doubt(missing):
    def answer(request):
        if MISSING_PAGE not in request.url.path:
            return page(f"{WORKING}<p>Error</p>")
        if missing is None:
            raise httpx.ReadError("closed")
        return missing

    assert arrive([LOANS], answer)[0] is None


@pytest.mark.parametrize("step", [{"get": "/{unique}", "shows": "{unique}"}, {"get": "/"}])
def test_journey_without_a_fixed_text_needs_no_further_request(step):
    assert len(arrive([step], error_page)[1]) == 1


def everywhere(element):
    """Return a site that answers every path with the same page, which has this element."""
    return lambda _: page(f"{WORKING}{element}")


@pytest.mark.parametrize(
    "attributes",
    [
        'style="border:none"',
        'style="list-style: none; text-decoration: none"',
        'style="--display: none"',
        'style="display: none; display: block"',
        'style="display: block !important; display: none"',
        'style="/* display: none; */ color: red"',
        """style="content: 'a;display:none;'" """,
        'style="background: url(a;display:none;b)"',
        'style="opacity: 0.5"',
        'hidden style="display: flex"',
    ],
)
def test_error_message_with_a_style_that_shows_it_fails_its_step(attributes):
    with pytest.raises(StepFailedError, match=ERROR_PAGE_FOUND):
        arrive([LOANS], everywhere(f"<div {attributes}><p>Something went wrong</p></div>"))


@pytest.mark.parametrize(
    "element",
    [
        '<div style="display:none"><p style="display: block">Error</p></div>',
        '<p style="color: red; DISPLAY : None ;">Error</p>',
        '<p style="display: none ! important; display: block">Error</p>',
        '<p style="display: /* until needed */ none">Error</p>',
        '<p style="display: none; display:">Error</p>',
        '<div style="visibility: hidden"><p>Error</p></div>',
        '<p style="opacity: 0.0">Error</p>',
        "<dialog>Error</dialog><template><p>Error</p></template><!-- Error -->",
    ],
)
def test_hidden_error_message_fails_no_step(element):
    doubt, _ = arrive([LOANS], everywhere(element))
    assert doubt.startswith(JOURNEY_IS_WEAK)


@pytest.mark.parametrize(
    "element",
    [
        '<div style="visibility: hidden"><p style="visibility: visible">Error</p></div>',
        "<dialog open>Error</dialog>",
    ],
)
def test_error_message_that_overrides_its_hiding_fails_its_step(element):
    with pytest.raises(StepFailedError, match=ERROR_PAGE_FOUND):
        arrive([LOANS], everywhere(element))


def test_missing_page_is_requested_once_for_visitors_who_share_it():
    shared, paths = {}, []
    for _ in range(3):
        guest, requests = visitor([LOANS], lambda _: page(WORKING))
        guest.walk.missing_pages = shared
        guest.arrive_and_reject_error_pages()
        paths += [request.url.path for request in requests]
    assert paths.count(f"/app/{MISSING_PAGE}") == 1
