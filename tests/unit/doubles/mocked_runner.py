"""A real runner with mocked parts, whose steps succeed unless a test says otherwise."""

from unittest.mock import Mock

from session_cluster.rollout.runner import Runner


def runner_for(goal, read_site, checks=None, **parts):
    passing = {"check.return_value": [], "watch.return_value": []}
    checks = checks or Mock(**passing, **{"visitors.failed_move.return_value": None})
    mocks = {
        "observer": Mock(site=read_site),
        "slots": Mock(**{"act.return_value": None}),
        "router": Mock(timed=lambda slot: slot),
        "lbs": Mock(**{"load.return_value": [], "unreached.return_value": []}),
        "progress": Mock(),
    }
    return Runner(goal=goal, make_checks=lambda: checks, **mocks | parts)
