"""Builds the parts of a rollout from a run. Each gets only what it needs."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from roles.agent.steps import record_start_pages
from roles.engine.agent import call_of
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.engine.steps.changes import change, required
from session_cluster.adoption import state as adoption
from session_cluster.adoption.runner import AdoptingRunner
from session_cluster.adoption.wiring import comparisons_of, old_site_of, switch_of
from session_cluster.commands.deploy.redis_listing import list_sessions
from session_cluster.rollout.announcement import Announcer
from session_cluster.rollout.goals import goal_for, rehearses
from session_cluster.rollout.load_balancers import LoadBalancers, Router
from session_cluster.rollout.migrations.comparison import changes_of
from session_cluster.rollout.migrations.locations import desired_migrations
from session_cluster.rollout.model import Goal
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.proof.asking import ask_site
from session_cluster.rollout.proof.start_pages import StartPages
from session_cluster.rollout.recovery import Recovery
from session_cluster.rollout.runner import Runner
from session_cluster.rollout.slots import How, Slots
from session_cluster.rollout.start_page_check import StartPageCheck
from session_cluster.shared.reports.record import record_of
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.in_redis import clear_caches, fresh_caches

if TYPE_CHECKING:
    from session_cluster.rollout.checks import Checks
    from session_cluster.rollout.returning.visitors import ReturningVisitors


def goal_of(run: Run) -> Goal:
    goal = goal_for(run.command, run.cluster, run.decision, run.lease.id)
    return replace(goal, migrates=changes_of(run).method) if run.command.installs_jar else goal


def runner_of(run: Run, goal: Goal, is_recovery: bool = False) -> Runner:
    observer, progress = observer_of(run, is_recovery), _progress(run)
    slots = slots_of(run, is_recovery)
    is_deploy = run.command.installs_jar and not is_recovery
    make: Callable[..., Runner]
    if is_deploy and adoption.is_pending(run):
        make = partial(
            AdoptingRunner,
            switch=switch_of(run),
            read_old_site=partial(old_site_of, run),
            make_comparisons=partial(comparisons_of, run),
        )
    else:
        start_pages = StartPageCheck(partial(start_pages_of, run), observer, progress)
        make = partial(
            Runner,
            start_pages=start_pages if is_deploy else None,
            read_old_apps=partial(adoption.backends_with_visitors, run),
        )
    return make(
        goal=goal,
        observer=observer,
        slots=slots,
        router=router_of(run, is_recovery),
        lbs=LoadBalancers(run.cluster, run, progress),
        progress=progress,
        make_checks=partial(checks_of, run, slots),
        list_sessions=partial(list_sessions, run),
        rehearses=rehearses(run.settings, run.command) and not is_recovery,
        is_recovery=is_recovery,
    )


def recovery_of(run: Run) -> Recovery:
    return Recovery(
        run.settings,
        changes_of(run),
        record_of(run),
        observer_of(run),
        partial(runner_of, run, is_recovery=True),
        partial(fresh_caches, run),
    )


def announcer_of(run: Run) -> Announcer:
    return Announcer(run.cluster, run.facts, run.decision, run.command, changes_of(run))


def observer_of(run: Run, is_recovery: bool = False) -> Observer:
    return Observer(
        run.cluster,
        run.facts,
        run.refresh,
        run.inspect_sessions,
        run.decision,
        run.command,
        is_recovery,
    )


def router_of(run: Run, is_recovery: bool = False) -> Router:
    return Router(run.cluster, run.facts, run.decision, is_recovery, record_of(run).cookies)


def slots_of(run: Run, is_recovery: bool = False) -> Slots:
    def under_lock(
        member: Member, script: str, variables: Mapping[str, str], timeout: int
    ) -> ScriptResult:
        return change(run, run.host(member), script, variables, timeout)

    how: How = "deploy" if run.command.installs_jar else "rollback"
    return Slots(
        run.cluster,
        run.facts,
        run.decision,
        desired_migrations(run),
        "restore" if is_recovery else how,
        run.lease.id,
        under_lock,
        _progress(run),
    )


def start_pages_of(run: Run) -> list[StartPages]:
    def write_record(member: Member, text: str) -> None:
        record = record_start_pages.StartPageRecord(run.paths.state, text)
        required(run, member, *call_of(record_start_pages.main, record), seconds=60)

    ask = partial(ask_site, run)
    return [StartPages(run.settings, m, run.facts(m), ask, write_record) for m in run.cluster.lb]


def checks_of(run: Run, slots: Slots) -> "Checks":
    # Most runs start nothing, and the HTTP client takes long to load.
    from session_cluster.rollout.checks import Checks, Visitors
    from session_cluster.rollout.rehearsal.steps import rehearse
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
    return Checks(cluster, visitors, returning_of(run), rehearsal, watch, slots.log, progress)


def returning_of(run: Run) -> "ReturningVisitors":
    # A run with nothing to do needs no HTTP client, which takes long to load.
    from session_cluster.rollout.returning.visitors import returning_visitors_of

    return returning_visitors_of(run)


def _progress(run: Run) -> Progress:
    return Progress(record_of(run), run.inventory.get_host)
