"""Collects the secrets that this process has read, and masks them in the text of any failure.

Code that reads a secret calls `remember`. Code that reports a failure calls `masked_failure`.
"""

import json
import re
from collections.abc import Callable, Iterable
from functools import cache
from html import escape
from urllib.parse import quote, quote_plus

HIDDEN = "***"
# Matches values that are unlikely to be secrets, even if their name suggests a secret: booleans, as
# in password-policy.enabled=true, and texts of up to three characters.
NO_SECRET = re.compile(r"(?i)true|false|.{0,3}")
# Matches addresses and folders, which a .env file has next to its secrets. Errors must name them.
PLACE = re.compile(
    r"localhost|\d+(\.\d+){3}|https?://[a-z0-9.-]+(:\d+)?/?"
    r"|/(app|data|etc|home|mnt|opt|root|run|srv|tmp|usr|var)(/[\w.-]*)*"
)
# A secret such as "test" is masked only as a whole word, so that "tests/verify" stays readable.
SHORT_WORD = re.compile(r"[a-z]{1,8}")
# Matches a secret in an environment file from a host, which this process may never have read.
SECRET_VARIABLE = re.compile(r'(_(?:PASSWORD|SECRET|TOKEN|KEY)=")(?:[^"\\]|\\.)+')
# pytest, pydantic and the kit's messages replace the middle of a long value with an ellipsis.
ELLIPSIS = re.compile(r"(\.\.\.|…)")
SHORTEST_FRAGMENT = 4
ESCAPES: tuple[Callable[[str], str], ...] = (
    str,
    lambda text: repr(text)[1:-1],
    # repr() escapes ' only in a text that has both kinds of quotes.
    lambda text: repr(f'{text}"')[1:-2],
    lambda text: ascii(text)[1:-1],
    lambda text: repr(text.encode(errors="replace"))[2:-1],
    lambda text: json.dumps(text)[1:-1],
    lambda text: json.dumps(text, ensure_ascii=False)[1:-1],
    # The quoting of shlex, and of systemd's environment files.
    lambda text: text.replace("'", "'\"'\"'"),
    lambda text: re.sub(r'([\\"`])', r"\\\1", text),
    lambda text: quote(text, errors="replace"),
    lambda text: quote_plus(text, errors="replace"),
    escape,
)

_secrets = set[str]()
_public = set[str]()


def remember(secrets: Iterable[str]) -> None:
    lines = _lines(secrets)
    _secrets.update(e for e in lines if not NO_SECRET.fullmatch(e) and not PLACE.fullmatch(e))


def remember_public(names: Iterable[str]) -> None:
    """Exempt texts that the kit prints anyway, such as a host's name, even if a secret equals one.

    Masking such a text would garble the advice in an error, and give the secret away.
    """
    _public.update(names)


def known_secrets() -> set[str]:
    return _secrets - _public


def masked_failure(text: str) -> str:
    """Mask all known secrets, also those whose start or end has been cut off."""
    parts = ELLIPSIS.split(without_secrets(text, known_secrets()))
    spellings = _spellings(known_secrets())
    for index in range(1, len(parts), 2):
        for secret in spellings:
            parts[index - 1] = _without_start_of(secret, parts[index - 1])
            parts[index + 1] = _without_start_of(secret[::-1], parts[index + 1][::-1])[::-1]
    return SECRET_VARIABLE.sub(rf"\1{HIDDEN}", "".join(parts))


def without_secrets(text: str, secrets: Iterable[str]) -> str:
    """Mask each of `secrets`, whether it is written plainly or escaped."""
    for secret in _spellings(secrets):
        if SHORT_WORD.fullmatch(secret):
            # A word may also follow an escape, such as \n, %20 or a terminal's colour.
            start = r"(\b|\\[nrt]|%[0-9A-F]{2}|\[[0-9;]*m)"
            text = re.sub(rf"{start}{secret}\b", rf"\1{HIDDEN}", text)
        else:
            text = text.replace(secret, HIDDEN)
    return text


def _lines(secrets: Iterable[str]) -> set[str]:
    """Return each line of a secret separately, because a log may split or indent the lines."""
    return {line.strip() for secret in secrets for line in secret.splitlines()} - {""}


def _spellings(secrets: Iterable[str]) -> list[str]:
    """Return the longest spelling first, because one secret may contain another."""
    spellings = {spelling for line in _lines(secrets) for spelling in _escaped(line)}
    return sorted(spellings, key=len, reverse=True)


@cache
def _escaped(secret: str) -> set[str]:
    """Escape twice, as in the repr() of a shell command that quotes the secret."""
    return {outer(inner(secret)) for inner in ESCAPES for outer in ESCAPES}


def _without_start_of(secret: str, text: str) -> str:
    """Mask the end of `text` if `secret` starts with it."""
    for length in range(min(len(secret), len(text)), SHORTEST_FRAGMENT - 1, -1):
        if text.endswith(secret[:length]):
            return text[:-length] + HIDDEN
    return text
