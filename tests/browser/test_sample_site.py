"""Test the sample site and the load balancers' error pages in a browser."""

from collections.abc import Iterator
from itertools import product
from pathlib import Path

import pytest
from playwright.sync_api import Browser

from lab.topology import PROJECT
from tests.apps.local_app import local_app
from tests.browser.accessible import assert_accessible
from tests.browser.chromium import chromium
from tests.browser.journey import journey
from tests.browser.people import KINDS, LANGUAGES, SCREENS, Kind, arrive
from tests.browser.person import Language, Person
from tests.browser.pictures import Picture
from tests.lab.rig import JAR_BOOT4

pytestmark = pytest.mark.thorough
ERROR_PAGES = sorted((PROJECT / "templates/nginx/html").iterdir())


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    with chromium() as browser:
        yield browser


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    folder = tmp_path_factory.mktemp("site")
    with local_app(folder, JAR_BOOT4, "--spring.profiles.active=dev") as address:
        yield address


@pytest.mark.parametrize("kind", KINDS, ids="-".join)
def test_complete_journey_works_for_each_kind_of_visitor(
    browser: Browser, site: str, kind: Kind
) -> None:
    for _ in journey(arrive(browser, site, kind)):
        pass


def _upload(person: Person, picture: Picture) -> None:
    person.choose_file("upload.label", picture)
    person.press_button("upload.button")
    person.expect_page("upload.title", picture)


def test_going_back_shows_the_newest_picture(browser: Browser, site: str) -> None:
    person = arrive(browser, site, KINDS[0])
    first, second = Picture.unique(60, 40), Picture.unique(40, 60)
    person.page.goto("/")
    _upload(person, first)
    person.follow_link("upload.next")
    person.fill_in("edit.width", 50)
    person.press_button("edit.crop.button")
    person.expect_page("edit.title", first.cropped(50, 40))
    person.follow_link("edit.next")
    person.choose_file("compose.label", first)
    person.press_button("compose.button")
    person.expect_page("result.title", first.cropped(50, 40))
    person.follow_link("result.again")
    _upload(person, second)

    person.move_in_history(-2)
    person.expect_page("compose.title", second)
    person.expect_message("problem.no-result")
    person.move_in_history(-3)
    person.expect_page("edit.title", second)
    assert person.field_value("edit.width") == "40"


def test_page_from_back_forward_cache_is_requested_again(browser: Browser, site: str) -> None:
    page = arrive(browser, site, KINDS[0]).page
    page.goto("/")
    # Playwright disables the back/forward cache, so send the event of a restored page.
    with page.expect_request("**/image"):
        page.evaluate("dispatchEvent(new PageTransitionEvent('pageshow', {persisted: true}))")


@pytest.mark.parametrize(("language", "screen"), list(product(LANGUAGES, SCREENS)))
def test_every_page_is_accessible(
    browser: Browser, site: str, language: Language, screen: str
) -> None:
    person = arrive(browser, site, Kind(language, screen, "mouse"))
    page, picture = person.page, Picture.unique(60, 40)
    page.goto("/")
    assert_accessible(page)
    person.press_button("upload.button")
    person.expect_message("problem.no-file")
    assert_accessible(page)
    _upload(person, picture)
    assert_accessible(page)
    person.follow_link("upload.next")
    person.press_button("edit.rotate.button")
    person.expect_page("edit.title", picture.rotated())
    assert_accessible(page)
    person.follow_link("edit.next")
    person.expect_page("compose.title", picture.rotated())
    assert_accessible(page)
    person.choose_file("compose.label", picture)
    person.press_button("compose.button")
    person.expect_page("result.title", picture.rotated().with_overlay(picture))
    assert_accessible(page)
    page.goto("/nothing")
    assert_accessible(page)


@pytest.mark.parametrize("file", ERROR_PAGES, ids=lambda file: file.name)
def test_error_page_of_load_balancer_is_accessible(browser: Browser, file: Path) -> None:
    page = browser.new_page()
    page.goto(file.as_uri())
    assert_accessible(page)
