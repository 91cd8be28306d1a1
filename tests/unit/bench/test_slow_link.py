"""Test the relay that delays SSH."""

from bench import slow_link


def test_each_chunk_is_delayed_once(monkeypatch):
    pauses, written = [], []
    monkeypatch.setattr(slow_link, "monotonic", lambda: sum(pauses))
    chunks = iter([b"one", b"two", b""])
    monkeypatch.setattr(slow_link, "sleep", pauses.append)
    # All chunks arrive before the first one is due.
    monkeypatch.setattr(slow_link.Thread, "start", slow_link.Thread.run)
    slow_link.relay(chunks.__next__, written.append, delay=0.06)
    assert (written, pauses) == ([b"one", b"two"], [0.06, 0])
