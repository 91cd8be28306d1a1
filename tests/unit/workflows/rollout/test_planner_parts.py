"""The planner's parts, each on slots that the test describes itself."""

from dataclasses import replace

import pytest

from roles.profile import Profile
from session_cluster.rollout.plan.backends import backends_of
from session_cluster.rollout.plan.choosing import batches
from session_cluster.rollout.plan.draining import fates
from session_cluster.rollout.plan.model import Goal, Server, Sessions, Site, Slot
from session_cluster.rollout.plan.projection import Projection

UP = Slot(
    "", "blue", state="active", revision="new", profile=Profile.STICKY, runs=True, answers=True
)
DOWN, EMPTY = replace(UP, answers=False), Slot("", "green")


def state_of(*pairs, **goal):
    """Return the servers app1, app2 and so on, each with one of the pairs of slots."""
    servers = [
        Server(f"app{n}", f"app{n}", slots=tuple(replace(slot, server=f"app{n}") for slot in pair))
        for n, pair in enumerate(pairs, start=1)
    ]
    return Projection(Site(servers, (), 0), Goal("run", (8080,), **goal))


def test_server_that_does_not_answer_makes_the_batches_smaller():
    future = state_of(*[(UP, EMPTY)] * 3, (DOWN, EMPTY), batch=3, keep=1)
    assert list(map(len, batches(future, future.active()[:3]))) == [2, 1]


@pytest.mark.parametrize(("failing", "second"), [({"app2"}, "out"), ({"app1", "app2"}, "active")])
def test_server_that_fails_the_journey_gets_no_new_visitors_unless_all_fail(failing, second):
    future = state_of((UP, EMPTY), (UP, EMPTY), failing=failing)
    backends = [each for server in future.site.servers for each in backends_of(future, server, ())]
    assert [backend.state for backend in backends] == ["active", second]


@pytest.mark.parametrize("is_forced", [False, True])
def test_only_force_restarts_a_draining_slot_with_unsaveable_sessions(is_forced):
    old = replace(UP, name="green", state="draining", revision="old", sessions=Sessions(3, 1))
    future = state_of((UP, old), draining="force" if is_forced else "move")
    restarting, stopping, unmoved = fates(future)
    assert (len(restarting), stopping, len(unmoved)) == (is_forced, [], not is_forced)
