"""Finds requests of one session that overwrite each other's attributes.

With sessions in Redis, each request works on its own copy of the session, so concurrent requests
can lose an update. This module forces such a race, so that the result doesn't depend on timing. It
uses the probe, which is Java code that the `check` command adds to the app:

1. A request, called `held`, loads the session. The probe then pauses that request.
2. A second request, called `overtaking`, changes the session and saves it.
3. The probe resumes `held`, which may now overwrite the change with its outdated copy.
"""

from collections.abc import Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress

import httpx

from session_cluster.commands.check.attributes import Use, read_uses
from session_cluster.commands.check.browser import RESPONSE_SECONDS, TAG, Browser
from session_cluster.commands.check.instance import LocalApp
from session_cluster.commands.check.processes import wait_until
from session_cluster.commands.check.report import Finding
from session_cluster.shared.visits.visitor import REQUEST_ID, rebuild_cookie_header
from session_cluster.shared.visits.walk import Unique

# Prefixes of Spring's attributes, which are skipped because the app can't fix races on them.
SPRING = ("org.springframework.", "SPRING_SECURITY_")


def suspects(uses: Sequence[Use]) -> list[tuple[Use, Use]]:
    """Return the pairs of requests that may cause a lost update.

    A `Use` records what one request did with one session attribute. In each pair, the first request
    reads and saves an attribute. The second request is the last recorded request that changes the
    same attribute.
    """
    saved = [use for use in uses if use.saved_by and not use.attribute.startswith(SPRING)]
    changing = {use.attribute: use for use in saved if use.changes}
    reading = {(use.attribute, use.request): use for use in saved if use.before}
    return [(use, changing[name]) for (name, _), use in reading.items() if name in changing]


def race_findings(browser: Browser, instances: Sequence[LocalApp]) -> Iterator[Finding]:
    """Replay pairs of a visitor's requests concurrently, and report each lost update."""
    sent = {each.request.headers[TAG]: each.request for each in browser.responses}
    uses = read_uses(instances)
    in_order = [use for tag in sent for use in uses if use.tag == tag]
    for number, (to_hold, overtaker) in enumerate(suspects(in_order)):
        tags = f"held-{number}", f"overtaking-{number}"
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(_repeat, browser, sent[to_hold.tag], tags[0])
            _wait_until_held(waiting, instances)
            _repeat(browser, sent[overtaker.tag], tags[1])
            was_overtaken = any(each.ask("release") for each in instances)
        found = {use.tag: use for use in read_uses(instances) if use.attribute == to_hold.attribute}
        held, overtaking = map(found.get, tags)
        if was_overtaken and held and overtaking and overwrites(held, overtaking):
            yield _finding(held, overtaking)


def overwrites(held: Use, overtaking: Use) -> bool:
    """Return whether `held` saved the attribute without having read the change by `overtaking`."""
    return bool(held.saved_by and overtaking.saved_by) and held.before not in ("", overtaking.after)


def _wait_until_held(request: Future[None], instances: Sequence[LocalApp]) -> None:
    wait_until(
        lambda: request.done() or any(each.ask("holds") for each in instances), RESPONSE_SECONDS
    )


def _repeat(browser: Browser, sent: httpx.Request, tag: str) -> None:
    """Resend a request with different input, so that it changes the session again.

    The original request may contain `browser.name`, the unique text that the test visitor enters in
    forms. That text is replaced by a new text of the same length.
    """
    old, new = browser.name, Unique().text
    url, body = str(sent.url).replace(old, new), sent.read().replace(old.encode(), new.encode())
    request = browser.client.build_request(sent.method, url, headers=sent.headers, content=body)
    request.headers[TAG] = tag
    del request.headers[REQUEST_ID]
    rebuild_cookie_header(browser.client, request)
    with suppress(httpx.HTTPError):
        browser.client.send(request)


def _finding(held: Use, overtaking: Use) -> Finding:
    if not held.changes and held.saved_by == "set" and held.place:
        return Finding(
            "race",
            f"{held.request} sets the {held.subject} without changing it, and so undoes the "
            f"change of a concurrent {overtaking.request}.",
            "Set the attribute only in requests that change it.",
            held.place,
        )
    # The library drops a change in place rather than overwrite another request's change.
    problem = (
        f"{held.request} loses its change to the {held.subject} if a concurrent "
        f"{overtaking.request} changes it too."
        if held.saved_by == "change"
        else f"{held.request} overwrites the change that a concurrent {overtaking.request} makes "
        f"to the {held.subject}."
    )
    return Finding(
        "race",
        problem,
        "If visitors send both at once (two tabs, scripts), use one attribute for each item, or "
        "keep the data in a database.",
        held.place,
        "warning",
    )
