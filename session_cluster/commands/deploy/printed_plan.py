"""Prints a run's plan, which lists the rollout's changes and all others."""

from collections.abc import Sequence

from pyinfra import logger

from roles.engine.errors import RefusedError
from roles.engine.steps.run import PLAN
from roles.redis.password_rotation import rotation_messages
from roles.redis.steps import announced_restart, mixed_version_warnings
from session_cluster.commands.deploy.app_user import announced_app_user
from session_cluster.commands.deploy.differences import show_differences
from session_cluster.commands.deploy.hosts import announced_libraries
from session_cluster.commands.deploy.warnings import (
    announced_app_warnings,
    announced_edits,
    announced_old_revision,
    announced_warnings,
)
from session_cluster.features.firewall.rules import announced_firewall
from session_cluster.features.migrations.comparison import changes_of
from session_cluster.features.migrations.wording import planned
from session_cluster.rollout.announcement import Announcer
from session_cluster.rollout.rollout import Rollout
from session_cluster.shared.catalog import DRAIN
from session_cluster.shared.comparison.steps import announced_changes
from session_cluster.shared.hooks.steps import announced_command
from session_cluster.shared.output.plan import Section, Topic, plan_lines
from session_cluster.shared.run.run import Run


def print_plan(run: Run, rollout: Rollout) -> None:
    """Print the plan; raises RefusedError if it can't be carried out."""
    if rollout.plan.refusal:
        raise RefusedError(rollout.plan.refusal)
    assert rollout.plan.cutover is not None
    routing = rollout.routing(rollout.plan.cutover)
    others = [(Topic.SETTINGS, announced_changes(run, routing)), *_other_sections(run)]
    show_differences(run, routing)
    _print_sections(run, rollout, others)


def print_changed_plan(run: Run, rollout: Rollout, announced: Rollout) -> None:
    """Print the plan again if it has changed; raises RefusedError if that needs a confirmation."""
    has_new_waits = not rollout.current.announced_waits <= announced.current.announced_waits
    if run.lock.has_waited or (
        rollout.plan.outline == announced.plan.outline and not has_new_waits
    ):
        return
    logger.warning("The hosts have changed since the plan was made. The rollout's new plan:")
    _print_sections(run, rollout)
    has_new_losses = not rollout.plan.losses.keys() <= announced.plan.losses.keys()
    if (has_new_waits or has_new_losses) and run.inventory.state.should_check_for_changes():
        harm = "end sessions" if has_new_losses else "make visitors wait for a restart"
        raise RefusedError(
            f"This plan may {harm}, which you have not confirmed. No JVM was restarted. Run the "
            "command again."
        )


def _print_sections(run: Run, rollout: Rollout, others: Sequence[Section] = ()) -> None:
    database = Topic.DATABASE, planned(changes_of(run))
    old_site = Topic.OLD_SITE, rollout.old_site_lines()
    losses = [*rollout.current.outside_losses, *rollout.old_site_losses()]
    sections = Announcer(run).sections(rollout.site, rollout.goal, rollout.plan, losses)
    for line in plan_lines([database, old_site, *sections, *others]):
        logger.info(f"    {line}", extra={PLAN: True})


def _other_sections(run: Run) -> list[Section]:
    """Return the parts of the plan that aren't about the rollout."""
    if run.command is DRAIN:
        return [(Topic.WARNING, announced_edits(run))]
    is_deploy = run.command.installs_jar
    warnings = [
        *announced_app_warnings(run),
        *announced_warnings(run.cluster, run.facts),
        *(announced_old_revision(run) if run.decision.restores_revision else []),
        *announced_edits(run),
    ]
    hosts = [
        *announced_app_user(run),
        *announced_libraries(run),
        *(announced_restart(run.redis) if is_deploy else []),
        *mixed_version_warnings(run.redis),
        *rotation_messages(run.redis),
        *(announced_firewall(run) if is_deploy else []),
        *announced_command(run),
    ]
    return [(Topic.WARNING, warnings), (Topic.HOSTS, hosts)]
