"""Two load balancers share a virtual address, which moves if the one that has it fails."""

from functools import partial
from pathlib import Path

import pytest
from tests.lab.settled import Settled

from lab import commands
from lab.commands import LAB_INVENTORY
from lab.ledger.totals import Totals
from lab.ledger.traffic import Traffic
from session_cluster.verify.target import open_target
from tests.lab import releases
from tests.lab.lb_faults import (
    Fault,
    cut_off,
    cut_power,
    freeze,
    freeze_host,
    give_power,
    join,
    let_back,
    split,
    start,
    stop,
    unfreeze,
    unfreeze_host,
)
from tests.lab.rig import VISITORS, Rig, Seen
from tests.lab.virtual_ip import (
    hosts_with_address,
    settings,
    virtual_ip,
    wait_for_owner,
)
from tests.lab.watched import unnoticed_at

# The longest acceptable outage in seconds, and a time after which the address must have moved.
GOAL, OVER = 3, 8
unnoticed = partial(unnoticed_at, "a virtual address")


@pytest.fixture(scope="module")
def rig(settled_two: Settled) -> Rig:
    """Provide two load balancers that share an address."""
    settled_two.after_any_deploy()
    return settled_two.after_a_deploy(*settings(settled_two.rig))


def visited_meanwhile(rig: Rig, seen: Seen, fault: Fault, end: Fault) -> Totals:
    """Send traffic to the address while the load balancer that has it fails."""
    owner = wait_for_owner(rig)
    environment = commands.lab_environment(rig.topology)
    with open_target(str(LAB_INVENTORY), settings(rig), environment) as target:
        with Traffic(target, VISITORS) as traffic:
            traffic.last(2)
            fault(rig, owner)
            traffic.last(OVER)
            end(rig, owner)
            wait_for_owner(rig)
            traffic.last(2)
        seen(f"a virtual address: {fault.__name__} of its load balancer", traffic)
    totals = traffic.totals
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)
    return totals


def test_release_goes_unnoticed_at_virtual_address(rig: Rig, seen: Seen, tmp_path: Path) -> None:
    owner = wait_for_owner(rig)
    assert rig.deploy_well(*settings(rig)).changed == {}
    rig.verify_well(*settings(rig), only="virtual_ip or units")
    assert rig.status("--data", settings(rig)[0]).output.count("has the virtual address") == 1
    release = releases.light(tmp_path / "next.jar")
    with unnoticed(rig, seen, "a new release", *settings(rig)):
        rig.deploy_well(*settings(rig), release)
    assert wait_for_owner(rig) == owner


def test_keepalived_restarts_after_it_was_killed(rig: Rig) -> None:
    wait_for_owner(rig)
    for lb in rig.members("lb"):
        rig.run(lb, "pkill -KILL keepalived")
    wait_for_owner(rig)


@pytest.mark.parametrize(
    ("fault", "end"),
    [
        pytest.param(cut_off, let_back, id="cut off"),
        pytest.param(stop, start, id="nginx stopped", marks=pytest.mark.sweep),
        pytest.param(freeze, unfreeze, id="nginx hangs", marks=pytest.mark.sweep),
        pytest.param(cut_power, give_power, id="host down", marks=pytest.mark.sweep),
        pytest.param(freeze_host, unfreeze_host, id="host frozen", marks=pytest.mark.sweep),
        pytest.param(split, join, id="split", marks=pytest.mark.sweep),
    ],
)
def test_outage_is_short_if_a_load_balancer_fails(
    rig: Rig, seen: Seen, fault: Fault, end: Fault
) -> None:
    totals = visited_meanwhile(rig, seen, fault, end)
    # Excludes the usual response time, which is long because all hosts share one machine.
    assert totals.longest_pause - totals.p50 < GOAL, str(totals)


@pytest.mark.sweep
def test_virtual_address_is_reverted_if_it_does_not_respond(rig: Rig) -> None:
    rig.deploy_well()
    assert hosts_with_address(rig) == []
    # keepalived's check of nginx can't run, so no load balancer takes the address.
    for lb in rig.members("lb"):
        rig.run(lb, "chmod 0700 /etc/nginx")
    failed = rig.deploy(*settings(rig))
    for lb in rig.members("lb"):
        rig.run(lb, "chmod 0755 /etc/nginx")
    assert failed.exit_code == 1
    assert f"The site does not answer at virtual_ip {virtual_ip(rig)}, port 80" in failed.output
    assert "The host reverts the change within 45 s." in failed.output
    # The next deploy waits until the hosts have reverted the change.
    rig.deploy_well(*settings(rig))
    wait_for_owner(rig)
