"""The steps that configure the virtual address, and their order."""

import pytest
from pyinfra.context import ctx_host

from roles.engine.installed_files import checksum
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.engine.steps import changes
from roles.lb.virtual_address import VirtualIpSettings
from session_cluster.features.virtual_ip import steps as virtual_ip
from session_cluster.features.virtual_ip.facts import VirtualIpFacts
from session_cluster.features.virtual_ip.paths import VirtualIpPaths
from tests.unit.doubles.role import OneRole, role_facts, role_settings

ADDRESS = "192.0.2.9"
LB = Member("lb1", "192.0.2.1")


def run_with(address: str, *lines: str) -> OneRole:
    """Return a run whose load balancer can have the virtual address."""
    facts = role_facts(VirtualIpFacts, "address eth0 192.0.2.1/24", *lines)
    return OneRole(role_settings(VirtualIpSettings, virtual_ip=address), {LB: facts})


def count_steps(address: str, *lines: str) -> dict[bool, int]:
    """Return the number of steps for each value of `newcomers`."""
    run = run_with(address, *lines)
    with ctx_host.use(run.host(LB)):
        return {
            newcomers: len(
                list(virtual_ip.configure_address._inner(run, LB, [LB], lambda: None, newcomers))
            )
            for newcomers in (False, True)
        }


def settled(apps: str = "image-studio") -> list[str]:
    """Return the load balancer's facts after a run."""
    files = virtual_ip.desired_files(run_with(ADDRESS), LB, [LB])
    sums = [checksum(text) for text in files.values()]
    assert next(iter(files)) == VirtualIpPaths.keepalived_conf
    return [
        "keepalived runs",
        f"keepalived_conf {sums[0]}",
        *(f"keepalived_file {each}" for each in sums[1:]),
        f"virtual_address {ADDRESS} 9 {apps}",
    ]


def test_new_load_balancers_come_last_and_settled_ones_are_skipped() -> None:
    assert count_steps(ADDRESS) == {False: 0, True: 1}
    assert count_steps(ADDRESS, *settled()) == {False: 0, True: 0}
    assert count_steps(ADDRESS, "keepalived stopped", *settled()) == {False: 1, True: 0}


def test_address_is_removed_unless_another_app_uses_it() -> None:
    assert count_steps("", *settled()) == {False: 0, True: 1}
    assert count_steps("", *settled("image-studio blog")) == {False: 0, True: 0}


@pytest.mark.parametrize(
    ("error", "scripts"), [(None, ["virtual_ip", "confirm"]), ("No answer.", ["virtual_ip"])]
)
def test_address_is_confirmed_only_if_the_site_answers_there(error, scripts, monkeypatch):
    """A host reverts a change that isn't confirmed."""
    run, called = run_with(ADDRESS), []

    def change(run, host, script, *arguments):
        called.append(script.name)
        return ScriptResult(True, [])

    monkeypatch.setattr(changes, "change", change)
    monkeypatch.setattr(changes, "reconnect", lambda host: None)
    monkeypatch.setattr(changes, "show", lambda host, result: result.succeeded)
    with ctx_host.use(run.host(LB)):
        (step,) = virtual_ip.configure_address._inner(run, LB, [LB], lambda: error, True)
    assert step.function(None, run.host(LB), *step.args) == (error is None)
    assert called == scripts
