"""Starts Debian's Chromium for browser tests.

The headless build needs half as much CPU time as the complete browser.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from shutil import which

from playwright.sync_api import Browser, sync_playwright

LAUNCHER = Path(__file__).with_name("without_netlink.py")


@contextmanager
def chromium() -> Iterator[Browser]:
    """Start the browser, and close it at the end."""
    assert which("chromium-headless-shell"), "Chromium is missing: install it with `make browser`."
    with (
        sync_playwright() as playwright,
        playwright.chromium.launch(executable_path=LAUNCHER) as browser,
    ):
        yield browser
