"""A real runner with mocked parts, whose steps succeed unless a test says otherwise."""

from unittest.mock import Mock

from session_cluster.rollout.model import SessionList
from session_cluster.rollout.runner import Runner


def runner_for(goal, read_site, checks=None, **parts):
    checks = checks or Mock(
        **{f"{name}.return_value": [] for name in ("check", "check_shared_session", "watch")},
        try_handover=lambda giver, receiver, offer: offer(),
        check_moved_session=lambda giver, receivers, try_move: try_move(),
    )
    mocks = {
        "observer": Mock(site=read_site),
        "slots": Mock(**{"act.return_value": None}),
        "router": Mock(timed=lambda slot: slot),
        "lbs": Mock(**{"load.return_value": [], "unreached.return_value": []}),
        "list_sessions": SessionList,
        "progress": Mock(**{"record.moved_sessions": {}}),
    }
    return Runner(goal=goal, make_checks=lambda: checks, **mocks | parts)
