"""The same overlapping requests leave the same session with the library as without it.

The only differences allowed are the improvements that .github/details/sessions.md names.
"""

import os
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from random import Random

import pytest

from lab.counting import CLIENTS, CLIENTS_JAR, counter_jar
from roles.profile import Profile
from tests.apps.histories import Browser, Request, at_once, generate
from tests.apps.local_swap import NEW_ID, OLD_ID, local_swap

pytestmark = pytest.mark.thorough
SWEEP = pytest.mark.sweep
SEED = int(os.environ.get("HISTORY_SEED", "1"))
HISTORIES = int(os.environ.get("HISTORIES", "20"))
REDIS = "--spring.session.data.redis"
INDEXED = f"{REDIS}.repository-type=indexed"
IMMEDIATE = f"{REDIS}.flush-mode=immediate"


def during(slow, *others):
    """Return a history in which requests or waits (None) happen while a request is paused."""
    between = [each for other in others for each in (at_once(other) if other else [("wait", None)])]
    return [*at_once(Request("tea", "add")), ("begin", slow), *between, ("finish", slow)]


KEPT_ALIVE = (None, Request("ping", "read"), None)
# These histories have once been worse with the library, so they don't depend on the seed.
KNOWN = [
    during(Request("page", "show"), Request("milk", "add")),
    during(Request("page", "show"), Request("empty", "clear")),
    during(Request("page", "read"), Request("milk", "add-in-place")),
    during(Request("second", "login"), Request("first", "login")),
    during(Request("page", "read", "dispatched"), Request("ann", "login")),
    during(Request("milk", "add"), Request("ann", "login")),
    during(Request("events", "show", "completed"), *KEPT_ALIVE),
    during(Request("download", "show", "committed"), *KEPT_ALIVE),
    during(Request("upload", "add"), *KEPT_ALIVE),
    during(Request("events", "add", "completed"), None, None),
    during(Request("events", "read", "dispatched"), None, None),
    [*at_once(Request("late", "late-note", "committed"))],
]


@dataclass
class Overlap:
    """What has happened while a request was open."""

    session_id: str | None
    others: list[Request] = field(default_factory=list)
    waits: int = 0


def is_lost_by_spring_session(request):
    return request.action == "add-in-place" or request.style == "completed"


class Comparison:
    """Plays a history in two browsers, and compares their sessions after each event."""

    def __init__(self, apps, kit, plain):
        self.apps, self.kit, self.plain = apps, kit, plain
        self.overlaps, self.extra_items = {}, set()

    def play(self, history):
        for kind, request in history:
            if kind == "wait":
                self.wait()
            elif kind == "begin":
                self.begin(request)
            elif not self.finish(request):
                # An improvement has left the two sessions different for good.
                return

    def wait(self):
        self.kit.wait()
        self.plain.wait()
        for overlap in self.overlaps.values():
            overlap.waits += 1

    def begin(self, request):
        if self.apps.in_redis and is_lost_by_spring_session(request):
            self.extra_items.add(request.name)
        self.kit.begin(request)
        # Improvement: setting an unchanged object again is like only reading it.
        is_skipped = request.action == "read-in-scope" and self.apps.skips_unchanged
        self.plain.begin(replace(request, action="read") if is_skipped else request)
        state = self.kit.look()
        assert self.content(state) == self.content(self.plain.look()), request
        for overlap in self.overlaps.values():
            overlap.others.append(request)
        self.overlaps[request] = Overlap(state.get("id"), list(self.overlaps))

    def finish(self, request):
        """Return whether the two sessions are still the same."""
        overlap, before = self.overlaps.pop(request), self.kit.look()
        assert self.content(before) == self.content(self.plain.look()), request
        outcome, plain_outcome = self.kit.finish(request), self.plain.finish(request)
        after, plain_after = self.kit.look(), self.plain.look()
        is_same = self.content(after) == self.content(plain_after)
        if self.apps.in_redis and overlap.session_id not in (None, before.get("id")):
            # Improvement: a request whose session has ended or has a new ID harms nothing. It may
            # finish without an error, unless that would confirm a change that is lost.
            assert is_same or after == before, request
            sets_attribute = request.action in ("add", "note", "clear", "logout-in-session")
            may_finish = plain_outcome == "failed" and not sets_attribute
            assert outcome == plain_outcome or may_finish, request
            return is_same
        if self.apps.in_redis and overlap.waits > 1 and not overlap.session_id and after == {}:
            # Improvement: the request's new session has expired, and is not left half-written.
            was_stored = request.style != "plain" or self.apps.flushes_at_once
            assert is_same or was_stored, request
            return is_same
        saves_late = self.apps.in_redis and not self.apps.flushes_at_once
        if saves_late and overlap.waits and overlap.session_id and not plain_after:
            # Improvement: a slow request doesn't end a session that other requests have kept alive.
            assert bool(after) == (request.action != "logout"), request
            return is_same
        assert (outcome, self.content(after)) == (plain_outcome, self.content(plain_after)), request
        has_session = overlap.session_id and overlap.session_id == before.get("id")
        has_added = request.action.startswith("add") and plain_outcome != "failed"
        if has_session and has_added and self.is_alone(overlap):
            assert request.name in after["items"], request
        return True

    def is_alone(self, overlap):
        """Return whether no overlapping request has written the basket."""
        return all(other.action in ("read", "note", "late-note") for other in overlap.others)

    def content(self, state):
        """Return a session without its ID, and without the items that only the library saves."""
        if not state:
            return state
        items = state["items"] and [each for each in state["items"] if each not in self.extra_items]
        return state["user"], state["note"], items


@dataclass
class Apps:
    kit: str
    plain: str
    in_redis: bool
    flushes_at_once: bool
    skips_unchanged: bool


@contextmanager
def two_apps(folder, profile, jar, options):
    with ExitStack() as stack:
        site, _ = stack.enter_context(local_swap(folder, jar, *options))
        kit = stack.enter_context(site.running(profile, NEW_ID))
        plain = stack.enter_context(site.running(profile, OLD_ID, has_library=False))
        is_immediate = IMMEDIATE in options
        writes_each_set = is_immediate or any(each.startswith("--sealed") for each in options)
        skips_unchanged = profile.in_redis and not writes_each_set
        yield Apps(kit, plain, profile.in_redis, is_immediate, skips_unchanged)


def in_redis(boot, *options, name, marks=()):
    return pytest.param(Profile.CLUSTERED, counter_jar(boot), options, id=name, marks=marks)


def with_client(name):
    return pytest.param(Profile.CLUSTERED, CLIENTS_JAR, CLIENTS[name], id=name)


@pytest.mark.parametrize(
    ("profile", "jar", "options"),
    [
        in_redis("4", name="Boot 4, Lettuce"),
        *map(with_client, ["Lettuce with a pool", "Jedis", "Redisson"]),
        in_redis("2.7", "--json=plain", name="Boot 2.7, indexed, JSON"),
        in_redis("4", INDEXED, "--sealed=encrypted", name="indexed, encrypted", marks=SWEEP),
        in_redis("4", IMMEDIATE, "--sealed=timestamped", name="immediate, timestamp", marks=SWEEP),
        pytest.param(Profile.STICKY, counter_jar("4"), (), id="Tomcat", marks=SWEEP),
    ],
)
def test_library_keeps_whatever_the_app_keeps_without_it(tmp_path, profile, jar, options):
    random = Random(SEED)
    histories = [*KNOWN, *(generate(random) for _ in range(HISTORIES))]
    differences = []
    with two_apps(tmp_path, profile, jar, options) as apps:
        for number, history in enumerate(histories):
            with Browser(apps.kit) as kit, Browser(apps.plain) as plain:
                try:
                    Comparison(apps, kit, plain).play(history)
                except AssertionError as difference:
                    differences.append(f"History {number} of seed {SEED}: {history}\n{difference}")
    assert not differences, "\n\n".join(differences)
