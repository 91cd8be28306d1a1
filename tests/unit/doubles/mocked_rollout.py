"""A real rollout with mocked parts, whose steps succeed unless a test says otherwise."""

from unittest.mock import Mock, patch

from roles.engine.member import Member
from session_cluster.rollout.checks import Checks
from session_cluster.rollout.into_redis import IntoRedis
from session_cluster.rollout.plan.model import SessionList
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.rollout import Rollout
from session_cluster.rollout.slots import SlotController
from session_cluster.shared.run.record import RunRecord

CHECKS = ("check", "check_shared_session", "check_old_releases", "watch", "watch_moved")


def checks_for(run):
    return Checks(run, Progress(run), SlotController(run).log)


def rollout_for(goal, read_site, checks=None, is_recovery=False, **parts):
    observer = parts.pop("observer", Mock(site=read_site, has_crashed=lambda slot: False))
    slots = parts.pop("slots", Mock(**{"act.return_value": None}))
    progress = parts.pop("progress", Mock(record=RunRecord()))
    list_sessions = parts.pop("list_sessions", SessionList)
    history = parts.pop("history", Mock(losses=[]))

    def into_redis(run, slots, _):
        mover = IntoRedis(run, slots, history)
        mover.observe = lambda started: None
        return mover

    with (
        patch.multiple(
            "session_cluster.rollout.rollout",
            Observer=lambda *_: observer,
            SlotController=lambda *_: slots,
            IntoRedis=into_redis,
            Progress=lambda *_: progress,
            Router=lambda *_: Mock(
                timed=lambda slot: slot, **{"reports.of_revision.return_value.actuator": None}
            ),
            LoadBalancers=lambda *_: Mock(
                **{"load.return_value": [], "unreached.return_value": []}
            ),
            capacity_refusal=lambda *_: "",
            list_sessions=lambda run: list_sessions(),
        ),
        patch.multiple(
            "session_cluster.rollout.current_plan",
            with_serializer_known=lambda goal, run: goal,
        ),
    ):
        run = Mock(
            record=RunRecord(),
            first_facts={},
            **{
                "command.installs_jar": False,
                "command.rolls_back": False,
                "settings.rehearsal_sessions": 0,
                "settings.adopt_apps": [],
                "settings.accepted_differences": [],
                "command.work": "deploy",
                "decision.profile": "",
                "cluster.app": [Member("app1", "192.0.2.11")],
            },
        )
        rollout = Rollout(run, goal, is_recovery=is_recovery)
    rollout.start_pages = None
    rollout.checks = checks or Mock(
        **{f"{name}.return_value": [] for name in CHECKS},
        try_handover=lambda giver, receiver, offer: offer(),
        check_moved_session=lambda giver, receivers, try_move: try_move(),
    )
    for name, part in parts.items():
        setattr(rollout, name, part)
    rollout.check_policy._prepare_for_unreadable = lambda step: []
    return rollout
