"""Test the selection of tests for `make test`, `make test-all` and CI."""

from pathlib import PurePosixPath
from types import SimpleNamespace

import pytest

from tests.parts import SHARES, select

ROOT = PurePosixPath("/kit")


def item(path, *marks):
    return SimpleNamespace(
        path=ROOT / path,
        nodeid=f"{path}::test",
        config=SimpleNamespace(rootpath=ROOT),
        get_closest_marker=lambda name: name if name in marks else None,
    )


CORE = [item("tests/lab/test_a.py", "core"), item("tests/unit/lab/test_b.py")]
REST = [
    *(item(f"tests/lab/test_{name}.py") for name in "acdef"),
    item("tests/unit/test_g.py", "thorough"),
]


def test_core_has_lab_tests_marked_core_and_quick_unit_tests():
    assert select([*REST, *CORE], "core") == CORE
    assert select([*REST, *CORE], "rest") == REST


def test_remaining_tests_are_in_exactly_one_share():
    shares = [select([*CORE, *REST], f"rest/{number + 1}") for number in range(SHARES)]
    assert all(shares)
    assert sorted(test.path for part in shares for test in part) == [test.path for test in REST]


def test_long_file_has_a_share_to_itself():
    long = [item("tests/lab/test_a.py") for _ in range(3)]
    short = [item(f"tests/lab/test_{name}.py") for name in range(3 * (SHARES - 1))]
    shares = [select([*long, *short], f"rest/{number + 1}") for number in range(SHARES)]
    assert long in shares
    assert [len(share) for share in shares] == [3] * SHARES


@pytest.mark.parametrize("part", ["core", "rest", "rest/1"])
def test_select_accepts_empty_list(part):
    assert select([], part) == []
