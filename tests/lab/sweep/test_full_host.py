"""One VM of 1 GB gets ever more sessions with pictures of 2 MB, until the kit refuses a swap."""

import os

import pytest
from PIL import Image

from lab.story import Visitor
from lab.topology import Topology
from tests.lab.rig import STICKY, Rig

pytestmark = pytest.mark.sweep

# Noise can't be compressed, so a picture of this many pixels per side takes 2 MB.
SIDE = 816


@pytest.fixture(scope="module")
def rig():
    with Rig(Topology("sweep-full-host", "bookworm", {"app": 1}, memory_gb=1)).running() as rig:
        yield rig


@pytest.fixture(scope="module")
def visitors():
    return []


def arrive(rig, visitors, count):
    for _ in range(count):
        noise = Image.frombytes("RGB", (SIDE, SIDE), os.urandom(SIDE * SIDE * 3))
        visitors.append(Visitor(rig, noise))
        visitors[-1].upload()


def missing_pictures(visitors):
    return [answer for each in visitors if (answer := each.missing_picture())]


def test_swap_restarts_in_place_if_two_jvms_leave_no_memory_for_the_sessions(rig, visitors):
    rig.deploy_well(STICKY)
    arrive(rig, visitors, 95)
    assert "in place on app1" in rig.deploy_well().output
    # A JVM that kept the sessions' heap would leave about 250 MB.
    assert int(rig.run("app1", "grep MemAvailable /proc/meminfo").split()[1]) > 350 * 1024
    assert not missing_pictures(visitors)


def test_swap_that_would_not_fit_is_refused_before_any_change(rig, visitors):
    arrive(rig, visitors, 65)
    started, outcome = rig.started(), rig.deploy(STICKY)
    assert outcome.exit_code == 1 and "MB of memory" in outcome.output, outcome.output
    assert rig.started() == started and not missing_pictures(visitors)
