"""A Spring release that fails after its cutover is rolled back.

test_watch_with_alarm.py has further cases with light app servers. The sweep has all of them, for
the figures in docs/benchmarks.md.
"""

from itertools import product

import pytest

from tests.lab import releases
from tests.lab.watching import SAID, assert_rolled_back

PAGES = ["/image", "/compose", "/image/raw", "/image"]
FIRST, *OTHERS = product(["clustered", "sticky"], SAID)


@pytest.mark.parametrize(
    ("profile", "fault"),
    [FIRST, *(pytest.param(*each, marks=pytest.mark.sweep) for each in OTHERS)],
)
def test_faulty_release_is_rolled_back(settled, target, tmp_path, profile, fault):
    data = ["session_profile=sticky"] * (profile == "sticky")
    rig = settled.after_a_deploy(*data)
    faulty = releases.with_fault(tmp_path / "faulty.jar", fault)
    assert_rolled_back(rig, target, PAGES, fault, tmp_path, *data, *faulty)
    rig.verify_well(*data, only="healthy or releases")
