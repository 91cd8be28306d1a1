"""Find the lab that a test needs, and the state in which it needs it."""

import pytest

# One load balancer with Spring or with light app servers, two of them, or a test file's own lab.
LABS = ("spring", "light", "two-lbs", "own")


def _fixtures(item: pytest.Item) -> set[str]:
    """Return the names of a test's fixtures, including those that its parameters name."""
    call = getattr(item, "callspec", None)
    named = [value for value in call.params.values() if isinstance(value, str)] if call else []
    return {*getattr(item, "fixturenames", ()), *named}


def needs_bare_hosts(item: pytest.Item) -> bool:
    """Return whether a test has to run before the first deploy to its hosts."""
    fixtures = _fixtures(item)
    return "bookworm" in fixtures and not fixtures & {"settled", "settled_spring"}


def lab_of(item: pytest.Item) -> str:
    """Return the name of the lab that a test needs."""
    fixtures = _fixtures(item)
    if fixtures & {"settled_two", "two_lbs"}:
        return "two-lbs"
    if "bookworm" in fixtures:
        return "spring"
    if "settled" in fixtures:
        return "light" if item.get_closest_marker("light") else "spring"
    return "light" if "light" in getattr(item, "fixturenames", ()) else "own"


def starting_state(item: pytest.Item) -> tuple[bool, bool]:
    """Return a key that is equal for tests which need no deploy between them.

    Only tests whose fixture restores the lab have one of their own; others keep their order.
    """
    fixtures = _fixtures(item)
    if "settled" not in fixtures or not {"cluster", "sticky"} & {*item.fixturenames}:
        return False, False
    return "sticky" in item.fixturenames, item.get_closest_marker("in_place") is not None
