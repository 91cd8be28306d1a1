"""The IDs with which an operator accepts a named harm, in the setting `accept_differences`."""

from collections.abc import Iterable
from hashlib import sha256

ID_LENGTH = 6


def difference_id(*description: str) -> str:
    digest = sha256("\n".join(description).encode()).hexdigest()
    # Begin the ID with a letter, so that `--data` doesn't parse it as a number.
    return "abcdef"[int(digest[-8:], 16) % 6] + digest[: ID_LENGTH - 1]


def accepting_option(ids: Iterable[str]) -> str:
    return f"--data accept_differences={','.join(dict.fromkeys(ids))}"
