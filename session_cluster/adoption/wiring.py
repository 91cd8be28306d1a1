"""Builds the parts of an adoption from a run."""

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING

from gevent import sleep

from roles.engine.member import Member
from roles.lb import steps as lb
from roles.lb.backends import Backend
from session_cluster.adoption import state
from session_cluster.adoption.actions import act
from session_cluster.adoption.switch import OldApps, Switch, stopping_first
from session_cluster.rollout.load_balancers import Router
from session_cluster.rollout.model import Step
from session_cluster.rollout.proof.asking import ask_site
from session_cluster.shared.run.run import Run

if TYPE_CHECKING:
    from session_cluster.adoption.comparison import Comparison


def old_site_of(run: Run) -> OldApps:
    apps = {each: state.name_of(run, each) for each in state.running_apps(run)}
    return OldApps(
        apps, state.backends_with_visitors(run), stopping_first(run.cluster, run.facts, apps)
    )


def switch_of(run: Run) -> Switch:
    def route(member: Member, backends: Sequence[Backend]) -> None:
        lb.load(
            run,
            member,
            Router(run.cluster, run.facts, run.decision).routing(Step("route"), backends),
        )

    backends = state.old_backends(run, "active")
    return Switch(run.cluster, run.lease.id, backends, partial(act, run), route)


def comparisons_of(run: Run) -> list["Comparison"]:
    # Only one run in a site's life needs these.
    from session_cluster.adoption.comparison import Comparison
    from session_cluster.adoption.questions import questions_for

    settings, ask = run.settings, partial(ask_site, run)
    addresses = [each.url_address for each in run.cluster.members]
    return [
        Comparison(settings, each, questions_for(settings, run.facts(each), addresses), ask, sleep)
        for each in run.cluster.lb
    ]
