"""Builds the parts of a rollout from a run. Each gets only what it needs."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from gevent import sleep

from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.engine.steps.changes import change, required
from roles.lb import steps as lb
from roles.lb.backends import Backend
from session_cluster.adoption import state as adoption
from session_cluster.adoption.actions import act
from session_cluster.adoption.runner import AdoptingRunner
from session_cluster.adoption.switch import OldSite, Switch, stopping_first
from session_cluster.rollout.announcement import Announcer
from session_cluster.rollout.goals import Purpose, goal_for, rehearses
from session_cluster.rollout.load_balancers import LoadBalancers
from session_cluster.rollout.migrations.comparison import changes_of
from session_cluster.rollout.migrations.locations import desired_migrations
from session_cluster.rollout.model import Goal, Step
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.proof.asking import ask_site
from session_cluster.rollout.proof.start_pages import StartPages
from session_cluster.rollout.recovery import Recovery
from session_cluster.rollout.routing import Router
from session_cluster.rollout.runner import Runner
from session_cluster.rollout.servers import Servers
from session_cluster.rollout.slot_actions import SlotActions
from session_cluster.rollout.slot_script import How, SlotScript
from session_cluster.rollout.visiting import VisitingRunner
from session_cluster.shared.reports.record import record_of
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.in_redis import clear_caches, fresh_caches

if TYPE_CHECKING:
    from session_cluster.adoption.comparison import Comparison
    from session_cluster.rollout.checks import Checks


def goal_of(run: Run) -> Goal:
    goal = goal_for(run.work, run.cluster, run.decision, run.lease.id)
    return replace(goal, migrates=changes_of(run).method) if run.work == "deploy" else goal


def runner_of(run: Run, goal: Goal, is_recovery: bool = False) -> Runner:
    purpose: Purpose = "recovery" if is_recovery else run.work
    observer, router = observer_of(run, purpose), router_of(run, is_recovery)
    progress, actions = _progress(run), slot_actions_of(run, purpose)
    lbs = LoadBalancers(run.cluster, run, progress)
    checks = partial(_checks, run, actions)
    servers = Servers(actions, checks, rehearses(run.settings, purpose), is_recovery, goal.migrates)
    parts = (goal, observer, router, lbs, servers, progress)
    if purpose == "deploy" and adoption.is_pending(run):
        return AdoptingRunner(*parts, switch_of(run), partial(_comparisons, run))
    if purpose == "deploy":
        return VisitingRunner(*parts, partial(start_pages_of, run))
    return Runner(*parts)


def start_pages_of(run: Run) -> list[StartPages]:
    def write_record(member: Member, text: str) -> None:
        required(run, member, "record_start_pages", {"start_pages": text}, seconds=60)

    ask = partial(ask_site, run)
    return [StartPages(run.settings, m, run.facts(m), ask, write_record) for m in run.cluster.lb]


def _comparisons(run: Run) -> list["Comparison"]:
    # Only one run in a site's life needs these.
    from session_cluster.adoption.comparison import Comparison
    from session_cluster.adoption.questions import questions_for

    settings, ask = run.settings, partial(ask_site, run)
    addresses = [each.url_address for each in run.cluster.members]
    return [
        Comparison(settings, each, questions_for(settings, run.facts(each), addresses), ask, sleep)
        for each in run.cluster.lb
    ]


def recovery_of(run: Run) -> Recovery:
    return Recovery(
        run.settings,
        changes_of(run),
        record_of(run),
        observer_of(run, run.work),
        partial(runner_of, run, is_recovery=True),
        partial(fresh_caches, run),
    )


def announcer_of(run: Run) -> Announcer:
    return Announcer(run.cluster, run.facts, run.decision, run.work, changes_of(run))


def observer_of(run: Run, purpose: Purpose) -> Observer:
    old_site = partial(_old_site, run)
    return Observer(
        run.cluster, run.facts, run.refresh, run.inspect_sessions, run.decision, purpose, old_site
    )


def router_of(run: Run, is_recovery: bool = False) -> Router:
    return Router(run.cluster, run.facts, run.decision, is_recovery)


def slot_actions_of(run: Run, purpose: Purpose) -> SlotActions:
    def under_lock(
        member: Member, script: str, variables: Mapping[str, str], timeout: int
    ) -> ScriptResult:
        return change(run, run.host(member), script, variables, timeout)

    hows: dict[Purpose, How] = {"deploy": "deploy", "recovery": "restore"}
    how, migrations = hows.get(purpose, "rollback"), desired_migrations(run)
    script = SlotScript(run.cluster, run.decision, how, migrations, under_lock)
    return SlotActions(run.cluster, run.facts, script, _progress(run))


def switch_of(run: Run) -> Switch:
    def route(member: Member, backends: Sequence[Backend]) -> None:
        lb.load(run, member, router_of(run).routing(Step("route"), backends))

    backends = adoption.old_backends(run, "active")
    return Switch(run.cluster, run.lease.id, backends, partial(act, run), route)


def _progress(run: Run) -> Progress:
    return Progress(record_of(run), run.inventory.get_host)


def _old_site(run: Run) -> OldSite:
    apps = {each: adoption.name_of(run, each) for each in adoption.running_apps(run)}
    backends = adoption.old_backends(run) if adoption.keeps_visitors(run) else []
    stopping = stopping_first(run.cluster, run.facts, apps)
    return OldSite(apps, backends, stopping, adoption.is_done(run))


def _checks(run: Run, actions: SlotActions) -> "Checks":
    # Most runs start nothing, and the HTTP client takes long to load.
    from session_cluster.rollout.checks import Checks
    from session_cluster.rollout.rehearsal.steps import rehearse
    from session_cluster.rollout.visitors import Visitors
    from session_cluster.rollout.watch.watching import Watch
    from session_cluster.shared.visits.journeys import journeys_of

    cluster, progress = run.cluster, _progress(run)
    visitors = Visitors(
        cluster,
        run.facts,
        run.decision.profile,
        lambda instance: instance.visits(run),
        partial(clear_caches, run),
        progress,
        journeys_of(run),
    )
    rehearsal, watch = partial(rehearse, run), partial(Watch, run)
    return Checks(cluster, visitors, rehearsal, watch, actions.log, progress)
