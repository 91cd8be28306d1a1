"""Logged-in visitors count up while their sessions move from release to release."""

import json

import pytest

from lab.counting import User, counter_data
from tests.lab.conftest import SEEN
from tests.lab.counters import counting
from tests.lab.rig import WORKER, Rig

FIVE_MB = 5 * 2**20
# The requests that were open at one crash fail at about the same time.
SAME_CRASH_SECONDS = 0.5


def edition(name, **more):
    return f"release_label={name}", f"app_environment={json.dumps({'EDITION': name, **more})}"


def crashes_behind(failures):
    """Return the fewest moments at which all of these requests were open."""
    moments = []
    for began, ended, _ in sorted(failures, key=lambda each: each[1]):
        if not moments or began > moments[-1] + SAME_CRASH_SECONDS:
            moments.append(ended)
    return len(moments)


def assert_all_have_moved(rig, visitors, name):
    assert {user.ask("POST", "/count").split()[-1] for user in visitors.users} == {name}
    for server in rig.members("app"):
        assert list(rig.slots(server)) == ["active"]
        assert rig.run(server, "pgrep -c java") == "1\n"
        assert rig.run(server, "ls -A /var/lib/session-cluster-sessions/*@both") == ""
    assert (visitors.lost_sessions, visitors.lost_updates) == (0, 0), str(visitors)


@pytest.mark.parametrize(
    ("boot", "servers"),
    [
        ("4", 2),
        pytest.param("4", 1, marks=pytest.mark.sweep),
        pytest.param("2.7", 1, marks=pytest.mark.sweep),
        pytest.param("2.7", 2, marks=pytest.mark.sweep),
    ],
)
def test_releases_a_crash_and_rollbacks_lose_nothing(boot, servers, request):
    app = counter_data(boot)
    with Rig.of(f"session-handover{WORKER}", "bookworm", servers=servers).running() as rig:
        rig.deploy_well(*app)
        with counting(rig.address("lb1"), users=40) as visitors:
            large = User(visitors.address).log_in()
            large.ask("GET", f"/ballast?bytes={FIVE_MB}")
            for name, watch in zip("abcde", (0, 3, 0, 0, 0), strict=True):
                output = rig.deploy_well(*app, *edition(name), f"watch_seconds={watch}").output
                assert "wait for one restart" not in output and ", 0 ended." in output
                assert_all_have_moved(rig, visitors, name)
                visitors.join(users=1, parallel=2)
            assert not visitors.failures

            crashed = rig.deploy(*app, *edition("bad", CRASH_AFTER="400"), "watch_seconds=120")
            assert "has crashed" in crashed.output and "Rolled back: " in crashed.output
            assert_all_have_moved(rig, visitors, "e")
            at_crash = list(visitors.failures)
            assert 1 <= crashes_behind(at_crash) <= servers, at_crash

            for name in "dc":
                rig.deploy_well(*app, script="rollback.py")
                assert_all_have_moved(rig, visitors, name)
        request.node.user_properties.append((SEEN, f"Boot {boot} on {servers}: {visitors}"))
        assert visitors.failures == at_crash
        assert (visitors.lost_sessions, visitors.lost_updates) == (0, 0), str(visitors)
        assert large.ask("GET", "/ballast?bytes=1") == str(FIVE_MB)
