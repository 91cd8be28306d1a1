"""Which tests `make test` runs, and which it leaves to `make test-all` and, in shares, to CI."""

from collections import Counter
from pathlib import Path

import pytest

from tests.durations import seconds_of

SHARES = 6


def is_core(item: pytest.Item) -> bool:
    """Return whether `make test` runs a test: of those on lab hosts only the ones marked core."""
    if item.path.relative_to(item.config.rootpath).parts[1] == "lab":
        return item.get_closest_marker("core") is not None
    return item.get_closest_marker("thorough") is None


def shares(items: list[pytest.Item]) -> dict[Path, int]:
    """Return the share of each test file, from 1, so that all take about equally long."""
    files: Counter[Path] = Counter()
    for item in items:
        files[item.path] += seconds_of(item)
    seconds, found = dict.fromkeys(range(1, SHARES + 1), 0.0), {}
    for file in sorted(files, key=lambda file: (-files[file], file)):
        found[file] = min(seconds, key=seconds.__getitem__)
        seconds[found[file]] += files[file]
    return found


def select(items: list[pytest.Item], part: str) -> list[pytest.Item]:
    """Return the tests of a part: core, rest, or a share of the rest such as rest/1."""
    name, _, share = part.partition("/")
    if name == "core":
        return [item for item in items if is_core(item)]
    rest = [item for item in items if not is_core(item)]
    share_of = shares(rest)
    return [item for item in rest if share in ("", str(share_of[item.path]))]
