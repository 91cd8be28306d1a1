"""The order in which `logs --follow` shows the new lines of several hosts."""

from itertools import count, islice
from types import SimpleNamespace

from roles.agent.log_search.search import Entry
from session_cluster.commands.logs import streams
from session_cluster.commands.logs.streams import HOLD_SECONDS, Found, new_entries


def stream_of(host, times_at_each_look):
    looks = ([Found(host, Entry(time, [])) for time in times] for times in times_at_each_look)
    return SimpleNamespace(is_exhausted=False, arrived=lambda: next(looks, []))


def first_shown(monkeypatch, number, *sources):
    clock = count(step=HOLD_SECONDS / 2)
    monkeypatch.setattr(streams, "monotonic", lambda: next(clock))
    monkeypatch.setattr(streams, "PAUSE_SECONDS", 0)
    return [(each.host, each.entry.time) for each in islice(new_entries(sources), number)]


def test_line_that_arrives_late_is_shown_in_its_place(monkeypatch):
    sources = stream_of("a", [[1, 3]]), stream_of("b", [[], [2]]), stream_of("silent", [])
    assert first_shown(monkeypatch, 3, *sources) == [("a", 1), ("b", 2), ("a", 3)]


def test_busy_host_with_a_slow_clock_delays_no_other_host(monkeypatch):
    sources = stream_of("slow", ([time] for time in count())), stream_of("right", [[3600]])
    assert ("right", 3600) in first_shown(monkeypatch, 5, *sources)
