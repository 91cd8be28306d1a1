"""Turns a command and the settings into the planner's goal."""

from collections.abc import Mapping
from dataclasses import replace
from math import ceil, floor

from roles.app.facts import AppFacts
from roles.app.serializers import may_have_own_serializer
from roles.engine.command import Command
from roles.engine.shares import part_of
from roles.profile import Profile
from session_cluster.features.migrations.comparison import changes_of
from session_cluster.rollout.plan.model import Goal, Site
from session_cluster.shared.catalog import DRAIN, PATCH
from session_cluster.shared.cluster.journey import may_prove_login, proves_sessions
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.run.run import Run

WEAK_JOURNEY = (
    "the journey's last step checks no page content, so it can't show that the previous release "
    "works with the migrated database"
)
MIXED_PROFILES = "the servers had different profiles before, and sessions have moved since"


def batch_size_and_min_serving(settings: Settings, servers: int) -> tuple[int, int]:
    """Convert the settings `rolling_batch` and `rolling_keep` into numbers of servers.

    The first number is how many servers restart at once, rounded down. The second is how many must
    remain in rotation, rounded up.
    """
    batch, keep = part_of(settings.rolling_batch, servers), part_of(settings.rolling_keep, servers)
    return max(1, floor(batch)), ceil(keep)


def may_end_sessions(settings: Settings, command: Command) -> bool:
    """A rollback needs no permission, because it ends a worse harm."""
    return settings.allow_session_loss or command.rolls_back


def goal_of(run: Run) -> Goal:
    command, cluster, decision, settings = run.command, run.cluster, run.decision, run.settings
    ports = (
        (settings.app_port,)
        if settings.restarts == "in_place"
        else (settings.app_port, settings.second_port)
    )
    batch, keep = batch_size_and_min_serving(settings, len(cluster.app))
    goal = Goal(run.lease.id, ports, batch=batch, keep=keep, lingers=settings.linger is not None)
    may_end = may_end_sessions(settings, command)
    goal = replace(goal, hands_over=settings.handover, may_end_sessions=may_end)
    goal = replace(goal, tries_logins=may_prove_login(settings.journey))
    if command is PATCH:
        return goal
    if command is DRAIN:
        return replace(goal, draining="stop" if settings.allow_session_loss else "move")
    revisions = {each.name: (decision.revision_of(each), decision.profile) for each in cluster.app}
    if command.installs_jar:
        watches, migrates = bool(settings.watch_seconds), changes_of(run).method
        return replace(goal, revisions=revisions, watches=watches, migrates=migrates)
    goal = replace(goal, revisions=revisions, draining="move")
    if not command.rolls_back:
        return goal
    on_servers = (
        withdrawn_by_rollback(run.facts(each), decision.revision_of(each)) for each in cluster.app
    )
    return replace(goal, withdrawn=frozenset().union(*on_servers))


def withdrawn_by_rollback(facts: AppFacts, restored: str) -> set[str]:
    """Return a server's running revisions, except for `restored` and those deployed before it."""
    earlier = facts.history[: facts.history.index(restored)] if restored in facts.history else ()
    return {slot.revision for slot in facts.slots} - {"", restored, *earlier}


def with_serializer_known(goal: Goal, run: Run) -> Goal:
    """Add what the control machine knows about the release in a swap to `clustered`."""
    if artifact := run.decision.artifact:
        return replace(goal, may_have_own_serializer=may_have_own_serializer(artifact.path))
    # A rollback's JAR exists only on the servers.
    is_same = all(run.facts(each).release == run.decision.release for each in run.cluster.app)
    return replace(goal, may_have_own_serializer=True, restores_same_release=is_same)


def recovery_goal(failed: Goal, revisions: Mapping[str, tuple[str, Profile]]) -> Goal:
    """Return the goal for the recovery from a failed rollout.

    `revisions` has an entry for each server that must be rolled back. All other servers keep their
    current revision.
    """
    goal = replace(failed, keep=1, watches=False, migrates="", revisions=revisions)
    withdrawn = frozenset(new for name, (new, _) in failed.revisions.items() if name in revisions)
    goal = replace(goal, may_end_sessions=True, withdrawn=withdrawn)
    return replace(goal, draining="move" if revisions else "keep", restores_same_release=False)


def mixes_profiles(site: Site, revisions: Mapping[str, tuple[str, Profile]]) -> bool:
    """Return whether the servers would have different profiles with these revisions.

    After a move, nginx would then send visitors to servers that no longer have their sessions.
    """
    profiles = {slot.server: slot.profile for slot in site.slots if slot.state == "active"}
    profiles |= {server: profile for server, (_, profile) in revisions.items()}
    return len(set(profiles.values())) > 1


def sessions_to_rehearse(settings: Settings, command: Command) -> int:
    return settings.rehearsal_sessions if command.changes_revision else 0


def reason_to_stay(settings: Settings, goal: Goal) -> str | None:
    """Return a reason to keep a failed release that already serves visitors, or None.

    After a breaking migration, the previous release may no longer work with the database. A
    rollback relies on the journey to detect such a failure.
    So the kit rolls back only if the journey's last step checks the page's content.
    """
    if goal.migrates == "breaking" and not proves_sessions(settings.journey):
        return WEAK_JOURNEY
    return None
