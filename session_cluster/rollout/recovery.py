"""Restores a working site after a failed rollout, and describes the resulting state to the user."""

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import nullcontext, suppress
from dataclasses import replace

from roles.engine.errors import RefusedError
from session_cluster.features.migrations.wording import recovery_advice
from session_cluster.rollout.goals import (
    MIXED_PROFILES,
    WEAK_JOURNEY,
    mixes_profiles,
    reason_to_stay,
    recovery_goal,
)
from session_cluster.rollout.migration_log import FAILED, MOST_NAMES, RAN, UNFINISHED
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.model import Goal, StepError
from session_cluster.rollout.rollout import Rollout
from session_cluster.shared.cluster.journey import proves_sessions
from session_cluster.shared.run.revision_files import running_files
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.in_redis import fresh_caches


def _migrations(found: Mapping[tuple[str, str], str]) -> Iterator[str]:
    for (host, name), outcome in found.items():
        if outcome != RAN:
            yield f"Migration {name} on {host}: {outcome}."
    if not found:
        yield "The log shows no migration; Flyway and Liquibase report them at level INFO."
    if completed := list(dict.fromkeys(name for (_, name), each in found.items() if each == RAN)):
        which = ", ".join(completed) if len(completed) <= MOST_NAMES else len(completed)
        yield f"The database keeps the completed migrations ({which}): no rollback undoes them."
    if {FAILED, UNFINISHED} & set(found.values()):
        yield "Check the database: its history table or its lock may need a repair."


class Recovery:
    """Recovers from a failed rollout.

    A recovery is itself a rollout. `rollout_for` takes the desired state of the servers (a Goal),
    and returns the Rollout that brings the servers into that state.
    """

    def __init__(self, run: Run, rollout_for: Callable[[Goal], Rollout]) -> None:
        self.run, self.settings, self.rollout_for = run, run.settings, rollout_for
        self.record, self.observer = run.record, Observer(run)

    def recover(self, failed: Rollout, error: StepError) -> Iterator[str]:
        """Restore a state that serves visitors, and yield sentences that describe the state.

        The caller must have read the hosts again after the failure.
        """
        goal = replace(failed.goal, migrates=failed.planned_migration)
        yield from self._recover_slots(goal, error)
        if failed.start_pages:
            yield from failed.start_pages.restore_nginx_site(error, failed.routing, failed.lbs)

    def _recover_slots(self, failed: Goal, error: StepError) -> Iterator[str]:
        action, stays = error.step.action, error.problems[0].stays
        if stays and any(each.name == error.problems[0].host for each in self.run.disconnected):
            # Without a connection, both releases seem to fail.
            stays = "the run could not check it"
        has_had_visitors = action.has(Trait.AFTER_CUTOVER)
        rolls_back = has_had_visitors or (
            action is not Action.ROUTE and self.settings.rollback_on_failure == "fleet"
        )
        has_cut_over = bool(self.record.releases)
        if has_cut_over:
            stays = stays or reason_to_stay(self.settings, failed)
        elif (
            has_had_visitors
            and self._has_migrated_earlier
            and not proves_sessions(self.settings.journey)
        ):
            stays = stays or WEAK_JOURNEY
        try:
            with (
                fresh_caches(self.run) if self.record.started or has_had_visitors else nullcontext()
            ):
                yield self._restore(failed, rolls_back, stays)
            if self._has_migrated(failed):
                yield from _migrations(self.record.migrations)
                yield from self._test_active_releases(failed)
            else:
                yield from recovery_advice(self.run)
        except StepError as again:
            problem = again.problems[0]
            yield f"The recovery stopped at {problem.host} ({problem.reason}): see the status."
        if names := self._unreplaced_secrets():
            yield (
                f"The app still has the earlier value of {', '.join(names)}. If that has leaked, "
                "deploy the new value with a release that works."
            )
        for member in self.run.unreadable:
            yield f"The state of {member.name} is unknown. When it is back, repeat the command."

    def _unreplaced_secrets(self) -> list[str]:
        """A recovery restores the earlier secrets too, because a new one may be the fault."""
        desired, names = self.run.decision.secrets, set[str]()
        for server in self.run.cluster.app if desired else ():
            if server in self.run.unreadable:
                continue
            # The run fails anyway, and a server that is gone by now must not hide why.
            with suppress(RefusedError):
                running = running_files(self.run, server).environment.variables
                names |= {name for name, new in desired.items() if running.get(name, new) != new}
        return sorted(names)

    def _has_migrated(self, failed: Goal) -> bool:
        """Return whether this rollout may have migrated the database."""
        return bool(self.record.started and (failed.migrates or self.record.migrations))

    @property
    def _has_migrated_earlier(self) -> bool:
        """Whether the servers' stored state suggests that a breaking migration has run.

        Unlike `_has_migrated`, this property also covers an earlier deploy that was interrupted.
        A server reports only that an unfinished deploy has changed the app's list of migrations.
        So any change counts as breaking, unless the operator has set `migrations` to "compatible".
        """
        return self.settings.migrations != "compatible" and self.observer.has_unfinished_migration()

    def _restore(self, failed: Goal, rolls_back: bool, stays: str | None) -> str:
        """Carry out a recovery, and describe its result; raises StepError.

        `rolls_back` requests a rollback of the servers that the deploy has updated. `stays` is a
        reason to keep the new release, or None. If a reason is given, no server is rolled back.
        """
        revisions = self.observer.previous_revisions() if rolls_back and not stays else {}
        goal = recovery_goal(failed, revisions)
        has_migrated = self._has_migrated(failed) or self._has_migrated_earlier
        if stays and failed.migrates == "breaking":
            goal = replace(goal, draining="force")
        rollout = self.rollout_for(goal)
        if revisions and self.record.moved_sessions and mixes_profiles(rollout.site, revisions):
            return self._restore(failed, False, MIXED_PROFILES)
        # A restart in place ends the sessions that Redis doesn't keep.
        is_moving = revisions and any(slot.takes_saved for slot in rollout.plan.slots(Action.START))
        if is_moving and (danger := rollout.into_redis.danger()):
            return self._restore(failed, False, f"a rollback would need Redis, and {danger}")
        try:
            rollout.execute()
        except StepError as error:
            if not (
                revisions and has_migrated and error.step.action in (Action.START, Action.CHECK)
            ):
                raise
            cause = error.problems[0].reason
            reason = f"the previous one fails with the migrated database ({cause})"
            self.observer.read_again()
            return self._restore(failed, False, reason)
        if revisions:
            return f"Rolled back: {', '.join(revisions)}.{self._close_added(failed, revisions)}"
        if stays and (self.record.releases or self.observer.previous_revisions()):
            return f"The release stays, because {stays}."
        active = (f"{name}: {each or 'none'}" for name, each in self.observer.releases().items())
        return f"Active releases: {', '.join(active)}."

    def _close_added(self, failed: Goal, restored: Collection[str]) -> str:
        """Take the servers out of rotation that the deploy has added: they can't go back."""
        added = frozenset(
            each.name
            for each in self.run.cluster.app
            if each.name not in restored and each not in self.run.unreadable
            if (facts := self.observer.facts(each)).revision == self.run.decision.revision
            if not facts.previous
        )
        return f" {self._take_out(failed, added)}" if added else ""

    def _take_out(self, failed: Goal, servers: frozenset[str]) -> str:
        self.observer.read_again()
        self.rollout_for(replace(recovery_goal(failed, {}), failing=servers)).execute()
        return f"No new visitors go to {', '.join(sorted(servers))} until the next run."

    def _test_active_releases(self, failed: Goal) -> Iterator[str]:
        """Run the journey on each server; yield the results.

        Servers that fail are taken out of rotation, provided that at least one server passes.
        """
        self.observer.read_again()
        rollout, releases = self.rollout_for(recovery_goal(failed, {})), self.observer.releases()
        active = [s for s in rollout.site.slots if s.state == "active"]
        errors = {s.server: rollout.checks.tester.find_journey_error(s) for s in active}
        caveat = (
            "" if proves_sessions(self.settings.journey) else ", which may not use the database"
        )
        for server, error in errors.items():
            result = f"fails the journey now: {error}" if error else f"passes the journey{caveat}"
            yield f"Release {releases[server]} on {server} {result}."
        failing = frozenset(server for server, error in errors.items() if error)
        if failing and failing < errors.keys():
            yield self._take_out(failed, failing)
        has_run = RAN in self.record.migrations.values()
        unchanged = ", with the migrations that ran unchanged" if has_run else ""
        if failing:
            yield (
                f"Visitors get errors. Deploy a release that works with this database{unchanged}, "
                "or restore the database from your backup."
            )
        elif has_run:
            yield "The next release must have the completed migrations unchanged."
