"""An adoption's part in the preflight checks, the plan and the rollout."""

from collections.abc import Iterable, Iterator
from functools import partial
from typing import TYPE_CHECKING, cast

from roles.lb.old_files import adopted_files, remaining_files
from roles.lb.own_site import with_host_files
from session_cluster.features.adoption import state
from session_cluster.features.adoption.known_differences import (
    FORWARDED_HEADERS,
    actuator_difference,
    may_be_behind_proxy,
    replaced_directives,
)
from session_cluster.features.adoption.steps import (
    announced_old_apps,
    announced_open_ports,
    lost_with_old_apps,
)
from session_cluster.rollout.extensions import Extensions
from session_cluster.rollout.plan.model import Goal
from session_cluster.rollout.runner import Runner
from session_cluster.shared.output.plan import Section, ToDo, Topic
from session_cluster.shared.run.run import Run

if TYPE_CHECKING:
    from session_cluster.features.adoption.runner import AdoptingRunner


def nginx_warnings(run: Run) -> Iterator[str]:
    settings = run.settings
    for facts in map(run.facts, run.cluster.lb):
        if not (settings.own_site and adopted_files(settings, facts)):
            continue
        own = with_host_files(settings.own_site, remaining_files(settings, facts))
        yield from actuator_difference(run.decision.new_artifact, settings.public_endpoints)
        yield from replaced_directives(own)
        if may_be_behind_proxy(own) and not settings.trusted_proxies:
            yield ToDo(FORWARDED_HEADERS)


def runner_for(run: Run, goal: Goal, is_recovery: bool) -> Runner:
    if run.command.installs_jar and not is_recovery and state.is_pending(run):
        from session_cluster.features.adoption.runner import AdoptingRunner

        return AdoptingRunner(run, goal)
    return Runner(run, goal, partial(state.backends_with_visitors, run), is_recovery)


def rollout_sections(runner: Runner) -> Iterator[Section]:
    if type(runner) is Runner:
        yield Topic.OLD_SITE, [*announced_old_apps(runner.run), *announced_open_ports(runner.run)]
    else:
        yield Topic.OLD_SITE, cast("AdoptingRunner", runner).announced()


def losses(runner: Runner) -> Iterable[str]:
    if type(runner) is Runner:
        return lost_with_old_apps(runner.run)
    return cast("AdoptingRunner", runner).session_risks


EXTENSIONS = Extensions(
    state.adoption_errors,
    warnings=nginx_warnings,
    rollout_sections=rollout_sections,
    losses=losses,
    runner=runner_for,
)
