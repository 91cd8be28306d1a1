"""Users who count up in their sessions, and are compared with the runs meanwhile."""

import json
from contextlib import contextmanager

import lab.counting
from tests.lab.agreement import assert_runs_agree

# The folder through which two JVMs share their sessions during a handover.
COPIES = "/var/lib/session-cluster-sessions/*@both"


@contextmanager
def counting(address, users, parallel=2):
    with lab.counting.counting(address, users, parallel) as visitors:
        yield visitors
    assert_runs_agree(visitors.requests, [user.lost_at for user in visitors.users if user.lost_at])


def environment(**variables):
    """Return the setting that gives the app these environment variables."""
    return f"app_environment={json.dumps(variables)}"


def edition(name, **variables):
    """Return the settings for a release that puts this name into its responses."""
    return f"release_label={name}", environment(EDITION=name, **variables)


def assert_unharmed(visitors):
    assert not (visitors.failures or visitors.lost_sessions or visitors.lost_updates), str(visitors)


def assert_all_have_moved(rig, visitors, name):
    """Check that only this edition runs, and that no copy of a session is left on disk."""
    assert {user.ask("POST", "/count").split()[-1] for user in visitors.users} == {name}
    for server in rig.members("app"):
        assert list(rig.slots(server)) == ["active"]
        assert rig.run(server, "pgrep -c java") == "1\n"
        assert rig.run(server, f"ls -A --ignore=jobs {COPIES}") == ""
    assert (visitors.lost_sessions, visitors.lost_updates) == (0, 0), str(visitors)
