"""A Spring release that fails after its cutover is rolled back.

These give the figures in docs/benchmarks.md. The watch reads only nginx's log and systemd, so
test_watch_with_alarm.py has each fault with light app servers.
"""

from itertools import product

import pytest

from tests.lab import releases
from tests.lab.watching import SAID, assert_rolled_back

PAGES = ["/image", "/compose", "/image/raw", "/image"]


@pytest.mark.sweep
@pytest.mark.parametrize(("profile", "fault"), list(product(["clustered", "sticky"], SAID)))
def test_faulty_release_is_rolled_back(settled, target, tmp_path, profile, fault):
    data = ["session_profile=sticky"] * (profile == "sticky")
    rig = settled.after_a_deploy(*data)
    faulty = releases.with_fault(tmp_path / "faulty.jar", fault)
    assert_rolled_back(rig, target, PAGES, fault, tmp_path, *data, *faulty)
    rig.verify_well(*data, only="healthy or releases")
