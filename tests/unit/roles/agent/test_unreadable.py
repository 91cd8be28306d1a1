"""Which unreadable sessions a server lets its JVMs end, over releases and rollbacks."""

import pytest

from roles.agent.queries import read_faults
from roles.agent.slots.slot import read_slot
from roles.agent.steps import allow_unreadable
from roles.agent.steps.allow_unreadable import Allowance
from tests.unit.doubles.lone_server import LoneServer

CART = "shop.Cart:-42"


@pytest.fixture
def server():
    """The revision "new" is being checked, and may end the sessions of "old" that have a cart."""
    server = LoneServer()
    server.release("blue", "old", "clustered")
    assert server.start("green", "new", "clustered")
    allowance = Allowance("old", CART, "blueclustered")
    allow_unreadable.main(server.machine, server.layout, allowance)
    return server


def allowed(server):
    return server.files.text(server.layout.unreadable).splitlines()


def test_later_release_still_ends_those_sessions_but_no_others(server):
    assert server.do("accept", "green")
    assert allowed(server) == [f"{CART} old", "* blueclustered"]
    assert server.start("blue", "newer", "clustered")
    assert allowed(server) == [f"{CART} old"]


def test_allowance_of_a_failed_release_hides_nothing_from_the_next(server):
    assert server.do("revert", "green") and server.start("green", "next", "clustered")
    assert allowed(server) == ["* blueclustered"]


def test_only_the_new_jvms_faults_are_reported(server):
    for name, fault in (("blue", "shop.Other"), ("green", CART)):
        description = read_slot(server.files, server.layout, name).runtime("/app")
        server.files.write(description, f"ready 1\nunreadable {fault}\nunreadable $(a b)\n")
    assert read_faults.main(server.machine, server.layout).faults == [CART]
