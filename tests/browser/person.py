"""Uses the sample site in a browser, and checks its texts and pictures."""

from functools import cache
from http import HTTPStatus
from pathlib import Path
from typing import Literal
from urllib.parse import urlsplit

import javaproperties
from playwright.sync_api import Locator, Page, Request, TimeoutError, expect

from lab.topology import PROJECT
from tests.browser.hands import Hand
from tests.browser.pictures import PAINT, Picture

Language = Literal["en", "ko"]
TEXTS = PROJECT / "sample-app/src/main/resources"
FILES = {"en": "messages.properties", "ko": "messages_ko.properties"}
# In milliseconds; long enough for a busy machine.
TIMEOUT = 60_000
PAGES = ("upload.title", "edit.title", "compose.title", "result.title")
# Marks the current page, because it stays visible until the next one has loaded.
MARK_AS_LEFT = "() => { window.wasLeft = true; }"
READ_PAGE = f"""() => {{
    if (window.wasLeft || document.readyState !== "complete") return "";
    return `${{document.querySelector("h1")?.textContent}}, ${{({PAINT})()}}`;
}}"""
FIND_VIEW = f"views => {{ const seen = ({READ_PAGE})(); return views.includes(seen) && seen; }}"


class SessionLostError(AssertionError):
    """The site has lost the visitor's picture."""


@cache
def texts(language: Language) -> dict[str, str]:
    """Return the site's texts in that language."""
    text = (TEXTS / FILES[language]).read_text(encoding="utf-8")
    return dict(javaproperties.loads(text))


class Person:
    """Finds elements by their texts, never by markup; `sent` has the paths of submitted forms."""

    def __init__(self, page: Page, hand: Hand, language: Language) -> None:
        self.page, self.hand, self.texts = page, hand, texts(language)
        self.sent: list[str] = []
        page.set_default_timeout(TIMEOUT)
        # This listener keeps Playwright intercepting file choosers. Without one, it stops after
        # each file, and sometimes too late.
        page.on("filechooser", lambda _: None)
        page.on("request", self._record_form)

    def follow_link(self, link: str) -> None:
        self._leave(self._link(link))

    def press_button(self, button: str) -> None:
        self._leave(self.page.get_by_role("button", name=self.texts[button], exact=True))

    def choose_file(self, label: str, picture: Picture) -> None:
        self.hand.choose_file(self.page.get_by_label(self.texts[label], exact=True), picture.file)

    def fill_in(self, label: str, number: int) -> None:
        self.hand.fill_in(self.page.get_by_label(self.texts[label], exact=True), str(number))

    def download(self, link: str) -> Picture:
        """Download a picture, and return it."""
        with self.page.expect_download() as download:
            with self.page.expect_response("**/download") as response:
                self.hand.press(self._link(link))
            if response.value.status == HTTPStatus.NOT_FOUND:
                raise SessionLostError("There is no picture to download any more.")
        return Picture.read(Path(download.value.path()))

    def expect_message(self, message: str) -> None:
        """Check that a message has the focus, so that screen readers read it out."""
        expect(self.page.get_by_text(self.texts[message])).to_be_focused(timeout=TIMEOUT)

    def expect_page(self, title: str, picture: Picture) -> None:
        """Wait for a page with that title and picture.

        Raises SessionLostError if one of the site's pages appears without a picture instead.
        """
        expected = f"{self.texts[title]}, {picture.pixels}"
        without_picture = [f"{self.texts[page]}, " for page in PAGES]
        try:
            seen = self.page.wait_for_function(
                FIND_VIEW, arg=[expected, *without_picture], polling=50
            )
        except TimeoutError:
            found = self.page.evaluate(READ_PAGE) or "no new page"
            raise AssertionError(
                f"{self.page.url}: expected {expected[:80]}…, found {found[:80]}…"
            ) from None
        if seen.json_value() != expected:
            raise SessionLostError(f"{self.page.url} has no picture, expected {expected[:80]}…")

    def reload(self) -> None:
        self.page.reload(wait_until="commit")

    def move_in_history(self, pages: int) -> None:
        """Go that many pages forward in the browser's history, or back if negative."""
        with self.page.expect_navigation(wait_until="commit"):
            self.page.evaluate("pages => history.go(pages)", pages)

    def _link(self, name: str) -> Locator:
        return self.page.get_by_role("link", name=self.texts[name], exact=True)

    def _leave(self, element: Locator) -> None:
        self.page.evaluate(MARK_AS_LEFT)
        self.hand.press(element)

    def _record_form(self, request: Request) -> None:
        if request.method == "POST":
            self.sent.append(urlsplit(request.url).path)
