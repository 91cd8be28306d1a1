"""The load balancers' error pages are accessible, in a real browser."""

import pytest

from lab.topology import PROJECT
from tests.browser.accessible import assert_accessible
from tests.browser.chromium import chromium

pytestmark = pytest.mark.thorough
ERROR_PAGES = sorted((PROJECT / "templates/nginx/html").iterdir())


@pytest.fixture(scope="module")
def browser():
    with chromium() as started:
        yield started


@pytest.mark.parametrize("file", ERROR_PAGES, ids=lambda file: file.name)
def test_error_page_is_accessible(browser, file):
    page = browser.new_page()
    page.goto(file.as_uri())
    assert_accessible(page)
