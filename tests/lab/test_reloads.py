"""Every response is complete while load balancers reload repeatedly."""

import pytest

from lab import commands
from session_cluster.verify.target import open_target
from tests.lab.reloading import assert_reloads_cut_nothing
from tests.lab.rig import SELF_SIGNED, SPRING, Seen
from tests.lab.settled import Settled


# nginx 1.22 is the one that cuts off responses.
@pytest.mark.parametrize(
    "either",
    ["settled", pytest.param("settled_two", marks=pytest.mark.sweep)],
    ids=["lb=1", "lb=2"],
    indirect=True,
    scope="module",
)
@pytest.mark.parametrize("seconds", [15, pytest.param(120, marks=pytest.mark.sweep)])
def test_responses_are_complete_while_load_balancers_reload(
    either: Settled, seen: Seen, seconds: int
) -> None:
    # This covers HTTP and HTTPS, each with another version of nginx.
    data = (*SPRING, *SELF_SIGNED) if len(either.rig.members("lb")) > 1 else ()
    rig = either.after_a_deploy(*data)
    environment = commands.lab_environment(rig.topology)
    with open_target(str(commands.LAB_INVENTORY), data, environment) as target:
        traffic = assert_reloads_cut_nothing(rig, target, seconds)
    seen(f"one reload per second, {rig.topology.suite}", traffic)
