"""The TTL of a session must fit the timeout that the session itself stores."""

import pytest

from tests.verify.timeouts import NEVER, SessionTimeout, stored_seconds

# What Java's ObjectOutputStream writes for an Integer, up to the four bytes of the value.
JAVA = (
    b"\xac\xed\x00\x05sr\x00\x11java.lang.Integer\x12\xe2\xa0\xa4\xf7\x81\x878\x02\x00\x01I\x00\x05"
    b"valuexr\x00\x10java.lang.Number\x86\xac\x95\x1d\x0b\x94\xe0\x8b\x02\x00\x00xp"
)


@pytest.mark.parametrize(
    ("value", "seconds"),
    [
        (JAVA + b"\x00\x00\x0e\x10", 3600),
        (JAVA + b"\x00\x00\x00\n", 10),
        (JAVA + b"\x7f\xff\xff\xff", NEVER),
        (JAVA + b"\xff\xff\xff\xff", -1),
        (b"3600", 3600),
        (b'"-1"', -1),
        (b'["java.lang.Integer",3600]', 3600),
        (b"\x01\x9f3600\x00", None),
    ],
)
def test_timeout_is_read_from_java_and_json(value, seconds):
    assert stored_seconds(value) == seconds


@pytest.mark.parametrize(
    ("timeout", "allowed", "refused"),
    [
        (SessionTimeout(1800, 1800), [1, 1800, 1805], [-2, -1, 0, 1900]),
        (SessionTimeout(1800, 1800, is_indexed=True), [2100], [2200]),
        (SessionTimeout(3600, 1800), [3600], [-1, 3700]),
        (SessionTimeout(60, 1800), [60], [1800]),
        (SessionTimeout(NEVER, 1800, is_indexed=True), [NEVER, NEVER + 300], [-2]),
        (SessionTimeout(-1, 1800), [-1], [-2]),
        (SessionTimeout(None, 1800), [1, NEVER], [-2, -1]),
    ],
)
def test_ttl_must_fit_the_sessions_own_timeout(timeout, allowed, refused):
    assert list(filter(timeout.allows, allowed + refused)) == allowed


@pytest.mark.parametrize(
    ("seconds", "words"), [(NEVER, "never expires"), (-1, "never expires"), (None, "not compared")]
)
def test_special_timeout_is_named(seconds, words):
    assert words in SessionTimeout(seconds, 1800).remark
