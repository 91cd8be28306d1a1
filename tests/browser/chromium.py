"""Starts Debian's Chromium, or else Google Chrome, for browser tests."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from shutil import which

from playwright.sync_api import Browser, sync_playwright

LAUNCHER = Path(__file__).with_name("without_netlink.py")
# The headless build needs half as much CPU time as the complete browser, but Ubuntu lacks it.
PROGRAMS = ("chromium-headless-shell", "google-chrome")


@contextmanager
def chromium() -> Iterator[Browser]:
    """Start the browser, and close it at the end."""
    program = next(filter(None, map(which, PROGRAMS)), None)
    assert program, "Chromium is missing: install it with `make browser`."
    environment = os.environ | {"BROWSER": program}
    with (
        sync_playwright() as playwright,
        playwright.chromium.launch(executable_path=LAUNCHER, env=environment) as browser,
    ):
        yield browser
