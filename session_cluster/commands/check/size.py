"""Measures a session in Redis, and what it costs per request."""

from collections.abc import Iterator

from session_cluster.commands.check.browser import Browser
from session_cluster.commands.check.redis import LocalRedis
from session_cluster.commands.check.report import Finding, SessionCost, size_text
from session_cluster.shared.visits.sessions import session_keys

ATTRIBUTE = "sessionAttr:"
# Warn above this many bytes. Redis sends the whole session for each request, so at this size 500
# requests a second saturate a 1 Gbit/s link.
LARGE = 250_000
# A session counts as growing only if it gains at least this many bytes. A smaller gain may just be
# a number or a date that became longer.
LEAST_GROWTH = 100


def stored_sizes(browser: Browser, redis: LocalRedis) -> dict[str, int]:
    """Return the bytes in each field of a visitor's session hash; {} if Redis has no such hash."""
    keys = session_keys(browser.settings, browser.cookies)
    return next(filter(None, map(redis.field_sizes, keys)), {})


def measure(browser: Browser, redis: LocalRedis, sticky_ms: float | None) -> SessionCost:
    """Measure the session's cost by repeating the visitor's last step; raises StepFailedError."""
    redis.ask("config", "resetstat")
    sent = len(browser.requests)
    milliseconds = browser.milliseconds()
    traffic = redis.traffic() // (len(browser.requests) - sent)
    sizes = stored_sizes(browser, redis)
    attributes = {
        name.removeprefix(ATTRIBUTE): size
        for name, size in sizes.items()
        if name.startswith(ATTRIBUTE) and size
    }
    return SessionCost(sum(sizes.values()), attributes, traffic, milliseconds, sticky_ms)


def size_findings(before: dict[str, int], cost: SessionCost) -> Iterator[Finding]:
    """Report a session that is large, or that grows when a page is merely reloaded.

    `before` holds the sizes of the session's fields before the reloads.
    """
    sizes = cost.attributes
    if cost.bytes > LARGE:
        name = max(sizes, key=sizes.__getitem__)
        yield Finding(
            "size",
            f'The attribute "{name}" has {size_text(sizes[name])}, which every request loads. '
            f"1,000 sessions need {cost.bytes / 1e6:.1f} GB in Redis.",
            "Keep large data in a database or an object store, and only its ID in the session.",
            severity="warning",
        )
    if cost.bytes - sum(before.values()) >= LEAST_GROWTH:
        name = max(sizes, key=lambda each: sizes[each] - before.get(ATTRIBUTE + each, 0))
        yield Finding(
            "size",
            f'The session grows when a page is only reloaded, most of all its attribute "{name}".',
            "Check that the app limits what it collects there.",
            severity="warning",
        )
