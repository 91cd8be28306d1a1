"""Creates visitors of the sample site, with different languages, screens and input devices."""

from typing import NamedTuple

from playwright.sync_api import Browser

from tests.browser.hands import Hand, Keyboard, Mouse
from tests.browser.person import Language, Person

HANDS: dict[str, Hand] = {"mouse": Mouse(), "keyboard": Keyboard()}
# Width and height in pixels.
SCREENS = {"desk": (1280, 800), "phone": (360, 740)}


class Kind(NamedTuple):
    """A kind of visitor: a language, a key of SCREENS and a key of HANDS."""

    language: Language
    screen: str
    hand: str


# Each pair of a language, a screen and an input device occurs once.
KINDS = [
    Kind("en", "desk", "mouse"),
    Kind("en", "phone", "keyboard"),
    Kind("ko", "desk", "keyboard"),
    Kind("ko", "phone", "mouse"),
]


def arrive(browser: Browser, site: str, kind: Kind) -> Person:
    """Return a new visitor of that kind, with separate cookies."""
    width, height = SCREENS[kind.screen]
    context = browser.new_context(
        base_url=site, locale=kind.language, viewport={"width": width, "height": height}
    )
    return Person(context.new_page(), HANDS[kind.hand], kind.language)
